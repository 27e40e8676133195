// The list of a guest's consumers, of which the owner keeps a copy. Consumers only record their
// changes here. The guest's monitor thread sends the changes to the owner and applies the owner's
// notifications, so a poll never waits for the owner. After a failover, the whole list is sent to
// the new owner. The owner lists its own consumers too, because it may become a guest.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "io/presence.h"
#include "multiprocess/guest/held_jobs.h"
#include "multiprocess/guest/owner_link.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Thread-safe. Lock order: mutex_, then the group locks.
class ConsumerRegistry {
 public:
  // The registration of one consumer. The destructor notifies the owner and briefly waits for
  // confirmation, because the application may next start another consumer in the same group.
  class Registration final : public ConsumerRegistration {
   public:
    ~Registration() override;

    int64_t id() const { return id_; }
    absl::Status Check() const override;
    void SetPartitions(std::vector<TopicPartition> partitions) override;
    void NoteFollowed() override;
    // For a share consumer, returns whether the owner has announced available jobs.
    bool has_jobs() const { return has_jobs_.load(); }
    void SetHasJobs(bool has_jobs);
    WaitSet* waiters() { return &waiters_; }

   private:
    friend class ConsumerRegistry;
    Registration(ConsumerRegistry* consumers, RegistrationState state, Membership* member)
        : consumers_(consumers), id_(state.id), member_(member), state_(std::move(state)) {}

    ConsumerRegistry* const consumers_;
    const int64_t id_;
    Membership* const member_;
    RegistrationState state_;  // guarded by the registry's mutex
    absl::Status refusal_;     // guarded by the registry's mutex
    std::atomic<bool> is_refused_{false};
    std::atomic<bool> has_jobs_{false};
    Mutex waiters_mutex_;
    WaitSet waiters_{&waiters_mutex_};
  };

  // The pointers must outlive this object, which must outlive its registrations.
  ConsumerRegistry(Engine* engine, OwnerLink* link, int64_t guest, Event* monitor)
      : engine_(engine), link_(link), guest_(guest), monitor_(monitor) {}

  // --- For consumers
  // Registers a consumer. The caller must hold a Call (see call.h). If the consumer has a group,
  // a guest waits for the owner to confirm it, and fails like OwnerClient::Join.
  absl::StatusOr<std::unique_ptr<Registration>> Add(RegistrationState state, Membership* member)
      EVENTLOG_LOCKS(mutex_);
  HeldJobs* jobs() { return &jobs_; }
  // Tells the owner that the holder's unacknowledged jobs have failed and must be retried.
  // Implements Sharing::ReleaseHolder.
  void ReleaseHolder(ShareHolder holder);
  int64_t NewTakeNumber() { return ++last_number_; }
  // Tells the owner that the jobs that it returned for this TakeJobs request never reached a
  // worker.
  void Abandon(int64_t number);
  // Tells the owner that the jobs that are still held have not crashed this process.
  void NoteClosing();

  // --- For the monitor thread
  // Returns whether this guest has a consumer other than a share consumer. Such consumers read the
  // log's files, so the guest must check the files for new records.
  bool has_readers() const;
  bool has_members() const;
  // Starts a session and returns its first message.
  Hello NewHello(uint64_t generation);
  // Returns the changes since the last report, or nullopt if there are none. With `with_polls`, a
  // member's new last-poll time counts as a change.
  std::optional<Report> TakeReport(bool with_polls);
  // Applies a notification from the owner. `looked` is the result of loading the committed offsets
  // that its assignment changes depend on. If it is an error, the affected consumers fail with it.
  void Apply(const Notification& notification, const absl::Status& looked);
  // Called when this guest has missed a failover. Its consumers lose their groups, because other
  // consumers may have had their partitions in the meantime. They rejoin with new member IDs.
  void NoteMissedFailover();
  void EndSession();
  // Called when the log closes, so that a new owner does not wait for this guest.
  void Leave();
  // Called when this guest has recovered the log and becomes the owner. `keeps_partitions` is true
  // if no other process was the owner since this guest's last session. Only then do its group
  // members keep their partitions.
  void BecomeOwner(bool keeps_partitions);
  // Called when this owner steps down, before the next one can start.
  void BecomeGuest();

 private:
  static const RegistrationState& CurrentState(Registration* consumer);
  std::vector<RegistrationState> States() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ShowPresence() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteChange(int64_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Asks the monitor thread to send the pending changes, and waits briefly for the owner to confirm
  // them. Does not wait for an owner that is known to be unresponsive.
  void AwaitReported() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ExpireMembers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Refuse(Registration* consumer, const absl::Status& why)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status AwaitConfirmed(const Registration& consumer) EVENTLOG_LOCKS(mutex_);

  Engine* const engine_;
  OwnerLink* const link_;
  const int64_t guest_;
  Event* const monitor_;
  HeldJobs jobs_;
  // The last id that was given to a registration or a TakeJobs request. Both use this counter.
  std::atomic<int64_t> last_number_{0};

  mutable Mutex mutex_;
  CondVar confirmed_;
  std::map<int64_t, Registration*> consumers_ ABSL_GUARDED_BY(mutex_);
  bool has_session_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<int64_t> changed_ ABSL_GUARDED_BY(mutex_);  // IDs to report, also of removed consumers
  Report next_ ABSL_GUARDED_BY(mutex_);  // The next report, without its list of registrations.
  // The number of the last report for which the owner's confirmation was requested.
  int64_t last_report_ ABSL_GUARDED_BY(mutex_) = 0;
  // The number of the last report that the owner has confirmed.
  int64_t taken_report_ ABSL_GUARDED_BY(mutex_) = 0;
  // The number of a report whose confirmation timed out. AwaitReported does not wait again until
  // the owner has confirmed that report.
  int64_t overdue_report_ ABSL_GUARDED_BY(mutex_) = 0;
  // Announces this guest to the next owner, which then waits for it to reconnect after a failover.
  // Set once the guest has a consumer with a group.
  std::optional<Presence> presence_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal::multiprocess
