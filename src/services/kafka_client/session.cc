#include "kafka_client/session.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "base/no_cancellation.h"
#include "engine/call.h"
#include "eventlog/clock.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka_client {

absl::StatusOr<std::shared_ptr<Session>> Session::Open(const KafkaClientOptions& options,
                                                       std::string_view name) {
  const std::pair<std::string, std::string> by_cluster = {"group.protocol", "consumer"};
  if (std::count(options.configs.begin(), options.configs.end(), by_cluster) > 0) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "group.protocol=consumer is not supported: a restarted process "
                               "would have to wait for its previous group members to time out");
  }
  std::shared_ptr<Session> session(new Session());
  session->options_ = options;
  session->name_ = name;
  // Send admin and metadata requests through a consumer without a group, because a producer's
  // metadata requests can create topics automatically.
  EVENTLOG_ASSIGN_OR_RETURN(session->client_, Client::Open(RD_KAFKA_CONSUMER, options, {}));
  EVENTLOG_ASSIGN_OR_RETURN(session->cluster_id_, session->client_.AwaitClusterId());
  session->group_client_ = std::make_unique<GroupClient>(options);
  // Open the transactional writer now rather than at the first Write, because opening it ends any
  // transaction that a killed process with the same name left open. Such a transaction would
  // otherwise make group offsets unreadable for a minute.
  EVENTLOG_ASSIGN_OR_RETURN(session->writer_, Writer::Open(options, session->name_));
  return session;
}

Session::~Session() {
  if (!Forked()) {
    static_cast<void>(Close(absl::InfiniteDuration()));
    return;
  }
  // Leak the clients: their threads belong to the parent process and cannot be joined.
  new auto(std::move(senders_));
  static_cast<void>(writer_.release());
  static_cast<void>(group_client_.release());
  new Client(std::move(client_));
}

absl::Status Session::Enter() {
  if (Forked()) {
    return internal::MakeError(
        ErrorReason::kForked,
        "the Kafka connection was opened by the parent process and cannot be used after fork");
  }
  return gate_.Enter();
}

absl::StatusOr<Sender*> Session::SenderFor(int64_t max_message_bytes) {
  // Round the limit down to a power of two, so that topics share a few senders. Each sender has its
  // own threads and connections.
  const auto floor = static_cast<int64_t>(
      std::bit_floor(static_cast<uint64_t>(std::max<int64_t>(max_message_bytes, 1))));
  const int64_t usual = client_.ConfigOf("batch.size");
  const int64_t bytes = max_message_bytes >= usual ? usual : floor;
  internal::MutexLock lock(&senders_mutex_);
  const auto known = senders_.find(bytes);
  if (known != senders_.end()) return known->second.get();
  EVENTLOG_ASSIGN_OR_RETURN(auto sender, Sender::Open(options_, bytes));
  return senders_.emplace(bytes, std::move(sender)).first->second.get();
}

absl::Status Session::Reopen() {
  EVENTLOG_RETURN_IF_ERROR(internal::CheckNotInCallback("Log::Reopen"));
  for (Sender* const sender : Senders()) EVENTLOG_RETURN_IF_ERROR(sender->Reopen());
  return writer_->Reopen();
}

std::vector<Sender*> Session::Senders() {
  internal::MutexLock lock(&senders_mutex_);
  std::vector<Sender*> senders;
  for (const auto& [bytes, sender] : senders_) senders.push_back(sender.get());
  return senders;
}

absl::StatusOr<std::string> Session::Join(const std::string& group, Assignor assignor) {
  internal::MutexLock lock(&members_mutex_);
  if (assignor == Assignor::kExclusive) {
    // Every process uses the same instance ID, so the cluster fences all but the newest consumer.
    const std::string instance = "eventlog";
    if (members_.emplace(group, instance).second) return instance;
    return internal::MakeError(ErrorReason::kGroupActive,
                               fmt::format("group {} has an open consumer", group));
  }
  for (int i = 0;; ++i) {
    std::string instance = fmt::format("{}-{}", name_, i);
    if (members_.emplace(group, instance).second) return instance;
  }
}

void Session::LeaveGroup(const std::string& group, const std::string& instance) {
  internal::MutexLock lock(&members_mutex_);
  members_.erase({group, instance});
}

absl::Status Session::Close(absl::Duration timeout) {
  if (Forked()) return Enter();
  const internal::NoCancellation no_cancellation;
  if (!gate_.Shut(internal::ClosedError("the log"), timeout)) {
    return internal::MakeError(ErrorReason::kTimedOut, "timed out waiting for calls in progress");
  }
  const absl::Duration deadline = Clock::System()->Monotonic() + timeout;
  for (Sender* const sender : Senders()) {
    EVENTLOG_RETURN_IF_ERROR(sender->Flush(deadline - Clock::System()->Monotonic()));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka_client
