// The state shared by all handles from one OpenKafka call.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/call_mark.h"
#include "base/fork_guard.h"
#include "base/gate.h"
#include "base/mutex.h"
#include "base/no_cancellation.h"
#include "eventlog/kafka_client.h"
#include "eventlog/options.h"
#include "kafka_client/client.h"
#include "kafka_client/group_client.h"
#include "kafka_client/sender.h"
#include "kafka_client/writer.h"

namespace eventlog::inline v1::kafka_client {

// Thread-safe.
class Session {
 public:
  // Connects to the cluster. Fails with the same errors as OpenKafka.
  static absl::StatusOr<std::shared_ptr<Session>> Open(const KafkaClientOptions& options,
                                                       std::string_view name);
  ~Session();

  const KafkaClientOptions& options() const { return options_; }
  const std::string& name() const { return name_; }
  const std::string& cluster_id() const { return cluster_id_; }
  const Client& client() const { return client_; }             // for admin and metadata requests
  GroupClient* group_client() { return group_client_.get(); }  // for requests to a coordinator
  // Returns the sender for topics with this batch size limit. It lives as long as the session.
  absl::StatusOr<Sender*> SenderFor(int64_t max_message_bytes);
  Writer* writer() { return writer_.get(); }
  bool is_open() const { return gate_.is_open(); }
  bool Forked() const { return fork_guard_.Forked(); }
  // Marks a call as in progress, so that Close waits for it. If it returns OK, the caller must call
  // Leave. Fails with FailedPrecondition (kClosed, kForked).
  absl::Status Enter();
  void Leave() { gate_.Leave(); }
  // Implements Log::Reopen.
  absl::Status Reopen() EVENTLOG_LOCKS(senders_mutex_);
  // Implements Log::Close.
  absl::Status Close(absl::Duration timeout) EVENTLOG_LOCKS(senders_mutex_);

  // Returns the group.instance.id for a new member of `group`. A restarted process gets the same
  // IDs as before, so the group need not wait for the old members to time out. Fails with
  // FailedPrecondition (kGroupActive) if an exclusive consumer is already open.
  absl::StatusOr<std::string> Join(const std::string& group, Assignor assignor);
  void LeaveGroup(const std::string& group, const std::string& instance);

 private:
  Session() = default;
  // Returns a copy of the list of senders, so that the caller can wait for them without holding
  // senders_mutex_. Waiting under that lock could deadlock, because a delivery callback may open a
  // topic.
  std::vector<Sender*> Senders() EVENTLOG_LOCKS(senders_mutex_);

  const internal::ForkGuard fork_guard_;
  internal::Gate gate_;
  KafkaClientOptions options_;
  std::string name_;
  std::string cluster_id_;
  Client client_;
  std::unique_ptr<GroupClient> group_client_;
  std::unique_ptr<Writer> writer_;
  internal::Mutex senders_mutex_;
  // One sender per batch size limit. Kafka has a limit for each topic, but a librdkafka client has
  // a single batch size for all topics.
  std::map<int64_t, std::unique_ptr<Sender>> senders_ ABSL_GUARDED_BY(senders_mutex_);
  internal::Mutex members_mutex_;
  std::set<std::pair<std::string, std::string>> members_ ABSL_GUARDED_BY(members_mutex_);
};

// Marks an API call as in progress for the lifetime of this object, so that Close waits for the
// call.
class SessionCall {
 public:
  explicit SessionCall(Session* session) : session_(session), status_(session->Enter()) {}
  ~SessionCall() {
    if (status_.ok()) session_->Leave();
  }
  SessionCall(const SessionCall&) = delete;
  SessionCall& operator=(const SessionCall&) = delete;
  const absl::Status& status() const { return status_; }

 private:
  const internal::CallMark mark_{&internal::CallMark::kCluster};
  const internal::NoCancellation no_cancellation_;
  Session* const session_;
  const absl::Status status_;
};

}  // namespace eventlog::inline v1::kafka_client
