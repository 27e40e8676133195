#include "eventlog/kafka_server.h"

#include <utility>

#include "base/no_cancellation.h"
#include "base/own_log.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "kafka/service.h"

namespace eventlog::inline v1 {

struct KafkaServer::State {
  internal::Engine* engine = nullptr;  // kept alive by `service`
  std::unique_ptr<kafka::Service> service;
};

KafkaServer::KafkaServer() = default;
KafkaServer::KafkaServer(std::unique_ptr<State> state) : state_(std::move(state)) {}

KafkaServer::~KafkaServer() { Close(); }

void KafkaServer::Close() {
  const internal::NoCancellation no_cancellation;
  if (state_ != nullptr && internal::MustLeak(state_->engine)) static_cast<void>(state_.release());
  state_.reset();
}

KafkaServer::KafkaServer(KafkaServer&&) noexcept = default;

KafkaServer& KafkaServer::operator=(KafkaServer&& other) noexcept {
  const KafkaServer old(std::move(*this));
  state_ = std::move(other.state_);
  return *this;
}

absl::StatusOr<KafkaServer> KafkaServer::Start(Log& log, const KafkaServerOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "a KafkaServer"));
  const internal::NoCancellation no_cancellation;
  auto state = std::make_unique<State>();
  state->engine = internal::HandleAccess::State(log).get();
  EVENTLOG_ASSIGN_OR_RETURN(state->service,
                            kafka::Service::Start(internal::HandleAccess::State(log), options));
  return KafkaServer(std::move(state));
}

std::string KafkaServer::address() const {
  return state_ == nullptr ? "" : state_->service->address();
}

}  // namespace eventlog::inline v1
