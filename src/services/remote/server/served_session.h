// What a server holds for one session: the stand-ins of the client's consumers, and its jobs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "remote/server/group_notes.h"
#include "remote/server/served_consumer.h"
#include "remote/server/served_jobs.h"

namespace eventlog::inline v1::remote {

// The parts of the server that its sessions use. They must outlive them.
struct SessionEnvironment {
  Log* log = nullptr;
  Dispatcher* dispatcher = nullptr;
  // Tells a client that its consumer should poll. It uses no lock of the log.
  std::function<void(SessionId, HandleId)> on_ready = {};
};

enum class Ending {
  kClosed,     // by the client
  kExpired,    // its jobs are lost
  kSuspended,  // the client may continue in another session
};

// Thread-safe.
class ServedSession {
 public:
  static constexpr std::size_t kMaxHandles = 10'000;

  // Does not use the log.
  ServedSession(const SessionEnvironment& environment, SessionId id, const Open& open);

  Log& log() const { return *environment_.log; }
  const std::shared_ptr<internal::Engine>& engine() const { return engine_; }
  ServedJobs& jobs() { return jobs_; }
  // Fails with NotFound (kUnknownTopic) and PermissionDenied (kReservedTopic).
  absl::StatusOr<Topic> TopicOf(const TopicRef& topic) const;

  absl::StatusOr<Failures> Resume(const ClientImage& image);
  absl::StatusOr<ConsumerReply> NewConsumer(const ConsumerImage& image);
  absl::Status NewWorker(HandleId id, const ShareConsumerOptions& options);
  // Fails with FailedPrecondition (kGroupActive) if the consumer was not resumed.
  absl::StatusOr<std::shared_ptr<ServedConsumer>> FindConsumer(HandleId id);
  // Returns what identifies the stand-in of the client's member here. Fails with FailedPrecondition
  // (kGroupActive) if that member has lost its group.
  absl::StatusOr<ConsumerGroupMetadata> Translate(const ConsumerGroupMetadata& member);
  void Release(const Releases& releases);
  // Call it before the destructor, when no other call is running.
  void End(Ending ending);

 private:
  using MemberKey = std::tuple<std::string, int32_t, std::string>;

  static MemberKey KeyOf(const ConsumerGroupMetadata& member);
  absl::Status CheckNewHandle(HandleId id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(changes_mutex_);
  absl::Status ResumeConsumer(const ConsumerImage& image)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(changes_mutex_);
  absl::Status AddWorker(HandleId id, const ShareConsumerOptions& options)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(changes_mutex_);
  std::shared_ptr<ServedConsumer> AddConsumer(const ConsumerImage& image, Consumer consumer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(changes_mutex_);
  std::function<void()> ReadyCallback(HandleId handle) const;

  const SessionEnvironment& environment_;
  const SessionId id_;
  const std::shared_ptr<internal::Engine> engine_;
  ServedJobs jobs_;

  internal::Mutex changes_mutex_;  // held while a handle is added or removed; acquired first
  GroupNotes notes_ ABSL_GUARDED_BY(changes_mutex_);
  std::set<HandleId> handles_ ABSL_GUARDED_BY(changes_mutex_);
  bool has_resumed_ ABSL_GUARDED_BY(changes_mutex_) = false;

  internal::Mutex mutex_;
  std::map<HandleId, std::shared_ptr<ServedConsumer>> consumers_ ABSL_GUARDED_BY(mutex_);
  // The members from earlier sessions, with their stand-ins, or nullopt if they were revoked.
  std::map<MemberKey, std::optional<ConsumerGroupMetadata>> members_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
