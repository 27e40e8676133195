#include "replication/client_forwarder.h"

#include <string>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

// Leaves room for the other fields in a message of the transport.
constexpr std::size_t kMaxForwardedBytes = 1000 << 10;

}  // namespace

// One response that the server owes. It fails if it is destroyed unanswered.
class ClientForwarder::Debt {
 public:
  Debt(std::shared_ptr<Owed> owed, const Transport::Answer& response) : owed_(std::move(owed)) {
    MutexLock lock(&owed_->mutex);
    number_ = ++owed_->last;
    if (!owed_->is_stopped) owed_->responses[number_] = response;
  }
  ~Debt() { Pay(absl::UnavailableError("")); }
  Debt(const Debt&) = delete;
  Debt& operator=(const Debt&) = delete;

  void Pay(absl::StatusOr<std::string> frame) {
    const bool is_good = frame.ok() && frame->size() <= kMaxForwardedBytes;
    MutexLock lock(&owed_->mutex);
    const auto response = owed_->responses.extract(number_);
    if (response.empty()) return;
    response.mapped()(Encode(is_good ? RequestResult{.bytes = *std::move(frame)}
                                     : RequestResult{absl::StatusCode::kUnavailable}));
  }

 private:
  const std::shared_ptr<Owed> owed_;
  uint64_t number_ = 0;
};

void ClientForwarder::SetServer(ReplicaServer server) {
  MutexLock lock(&state_.mutex);
  state_.kafka_addresses = std::move(server.addresses);
  handle_ = std::move(server.handle);
  state_.Announce();
}

void ClientForwarder::Forward(const ForwardedRequest& request, ForwardedAnswer answer) {
  std::string leader;
  if (const MutexLock lock(&state_.mutex); !state_.protocol->is_leader()) leader = state_.leader;
  if (leader.empty() || request.frame.size() > kMaxForwardedBytes) return answer(NotLeaderError());
  state_.options.transport->Call(
      leader, Encode(request),
      [answer = std::move(answer)](const absl::StatusOr<std::string>& response) {
        auto result = response.ok() ? DecodeRequestResult(*response) : response.status();
        if (!result.ok() || result->code != absl::StatusCode::kOk) return answer(NotLeaderError());
        answer(std::move(result->bytes));
      });
}

void ClientForwarder::OnRequest(ForwardedRequest request, const Transport::Answer& response) {
  const auto debt = std::make_shared<Debt>(owed_, response);
  decltype(handle_) handle;
  if (const MutexLock lock(&state_.mutex); state_.takes_changes) handle = handle_;
  if (handle == nullptr) return;
  handle(std::move(request),
         [debt](absl::StatusOr<std::string> frame) { debt->Pay(std::move(frame)); });
}

void ClientForwarder::Stop() {
  MutexLock lock(&owed_->mutex);
  owed_->is_stopped = true;
  owed_->responses.clear();
}

}  // namespace eventlog::inline v1::internal
