// The owner's state for one guest: its group members, its share consumers with their jobs, and the
// partitions that its consumers read. The state is destroyed when the guest's session connection
// closes, so the partitions and jobs of a dead process are released immediately.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "engine/engine.h"
#include "multiprocess/owner/job_dispatcher.h"
#include "multiprocess/owner/lent_jobs.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// The parts of the server that a ServedGuest uses. They must outlive it.
struct GuestEnvironment {
  Engine* engine = nullptr;
  Event* wake = nullptr;  // set when a notification may be ready to send
  JobDispatcher* jobs = nullptr;
  std::function<void()> on_jobs = {};  // called instead of setting `wake` if there are jobs
};

// Guarded by the GuestServer's lock.
class ServedGuest {
 public:
  // `keeps_partitions` is true if the guest's group members may keep their partitions, because no
  // other consumer can have been assigned them since the previous owner exited.
  ServedGuest(GuestEnvironment environment, Hello hello, bool keeps_partitions);
  ~ServedGuest();
  ServedGuest(const ServedGuest&) = delete;
  ServedGuest& operator=(const ServedGuest&) = delete;

  void Take(Report report);
  // Returns the next notification, or nullopt if nothing has changed or the guest has not sent a
  // report since the previous one.
  std::optional<Notification> TakeNotification();
  bool is_listening() const { return is_listening_; }
  // Whether a new consumer waits for a change of its topic or group, which wakes nothing when it
  // ends. TakeNotification retries.
  bool has_blocked_join() const { return has_blocked_join_; }
  // Returns the share consumer that polls on behalf of the guest's, or null if there is none. It
  // stays valid until the next report.
  LocalShareConsumer* FindWorker(int64_t consumer) const;
  // Takes over the jobs that a poll of that share consumer has returned with `status`.
  Response DeliverJobs(const TakeJobs& request, absl::Status status,
                       const ConsumerRecords& records);

 private:
  struct Registration {
    RegistrationState state;
    bool has_joined = false;    // also true if the join was rejected
    bool is_join_sent = false;  // the guest was sent the result of the join
    absl::Status refusal;
    std::unique_ptr<Membership> member;
    int64_t changes = 0;  // number of assignment changes sent
    // Whether the guest has reported this consumer's state since ChangeOf last examined it.
    bool has_reported = false;
    std::unique_ptr<JobDispatcher::Worker> worker;
    bool has_jobs = false;  // the worker has not been told yet
  };
  struct Watched {
    std::shared_ptr<Partition> partition;
    int64_t sent_end = -1;
  };

  void UpdateConsumers(std::vector<RegistrationState> states, const std::vector<int64_t>& removed);
  // Adds newly registered consumers to their groups. After a failover, consumers that the previous
  // owner did not know are deferred until its guests have reconnected, because those have priority.
  void JoinAll();
  // Whether a join would wait for another call, and so stall the server.
  bool IsJoinBlocked(const RegistrationState& state) const;
  absl::Status JoinGroup(const MemberState& state, Registration* consumer);
  absl::Status JoinAsWorker(Registration* consumer);
  void FindWatched();
  void Listen();
  std::optional<ConsumerUpdate> UpdateFor(Registration* consumer);
  static std::optional<GroupChange> ChangeOf(Registration* consumer);

  Engine* const engine_;
  const GuestEnvironment server_;
  const bool keeps_partitions_;
  WorkerProcess process_;
  std::map<int64_t, Registration> consumers_;
  std::map<const Partition*, Watched> watched_;
  LentJobs jobs_{engine_};

  bool is_closing_ = false;
  bool is_listening_ = false;
  bool has_blocked_join_ = false;
  int64_t report_ = 0;           // number of the last numbered report
  Notification last_sent_ = {};  // the last notification, without its per-consumer updates
  int64_t sent_topic_changes_ = 0;
  // Set while the guest is waiting for a notification.
  std::optional<WaitRegistration> registration_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
