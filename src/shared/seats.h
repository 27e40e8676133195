// The consumers of a guest, as its owner has to know them. They only note here what has changed.
// The keeper reports that, and hands them the owner's news. So no poll waits for the owner, and the
// next owner learns all from the same list.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "io/presence.h"
#include "shared/held_jobs.h"
#include "shared/messages.h"
#include "shared/owner_link.h"

namespace eventlog::inline v1::internal::shared {

// Thread-safe. Lock order: mutex_, then the locks of groups.
class Seats {
 public:
  // One consumer. Its end tells the owner, and waits a moment for that: the program may give the
  // group to another consumer next.
  class Seat final : public ConsumerSeat {
   public:
    ~Seat() override;

    int64_t id() const { return id_; }
    absl::Status Check() const override;
    void SetPartitions(std::vector<TopicPartition> partitions) override;
    void NoteFollowed() override;
    // For a share consumer: whether the owner has said that there are jobs.
    bool has_jobs() const { return has_jobs_.load(); }
    void SetHasJobs(bool has_jobs);
    WaitSet* waiters() { return &waiters_; }

   private:
    friend class Seats;
    Seat(Seats* seats, SeatState state, Membership* member)
        : seats_(seats), id_(state.id), member_(member), state_(std::move(state)) {}

    Seats* const seats_;
    const int64_t id_;
    Membership* const member_;
    SeatState state_;       // under the lock of seats_
    absl::Status refusal_;  // likewise
    std::atomic<bool> is_refused_{false};
    std::atomic<bool> has_jobs_{false};
    Mutex waiters_mutex_;
    WaitSet waiters_{&waiters_mutex_};
  };

  // The pointers must outlive this object, and this object the seats.
  Seats(Engine* engine, OwnerLink* link, int64_t guest, Event* keeper)
      : engine_(engine), link_(link), guest_(guest), keeper_(keeper) {}

  // --- for consumers
  // Call it inside the gate. For one with a group it waits for the owner, with the errors of
  // Owner::Join.
  absl::StatusOr<std::unique_ptr<Seat>> Add(SeatState state, Membership* member);
  HeldJobs* jobs() { return &jobs_; }
  // As Sharing::LetGo.
  void LetGo(ShareHolder holder);
  int64_t NewTakeNumber() { return ++last_number_; }
  // Nobody gets the jobs of this TakeJobs.
  void Abandon(int64_t number);

  // --- for the keeper
  // Whether a consumer reads the files, so that new records have to be looked for.
  bool has_readers() const;
  bool has_members() const;
  // Begins a session.
  Hello NewHello(uint64_t generation);
  // nullopt: nothing has changed. `with_polls`: the time of a member's last poll counts too.
  std::optional<Report> TakeReport(bool with_polls);
  // `looked`: whether the engine has the commits that the changes rest on.
  void Apply(const News& news, const absl::Status& looked);
  void EndSession();
  // The log closes, so no owner has to wait for this guest any more.
  void Leave();
  // The engine has recovered the log. `keeps_partitions`: no other owner came in between.
  void BecomeOwner(bool keeps_partitions);

 private:
  std::vector<SeatState> States() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Has the changes so far reported, and waits until the owner has them. Not for long, and not for
  // an owner that is known to stand still.
  void AwaitReported() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Refuse(Seat* seat, const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status AwaitConfirmed(const Seat& seat);

  Engine* const engine_;
  OwnerLink* const link_;
  const int64_t guest_;
  Event* const keeper_;
  HeldJobs jobs_;
  std::atomic<int64_t> last_number_{0};  // of seats and takes

  mutable Mutex mutex_;
  CondVar answered_;
  std::map<int64_t, Seat*> seats_ ABSL_GUARDED_BY(mutex_);
  bool has_session_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_changed_ ABSL_GUARDED_BY(mutex_) = false;
  Report next_ ABSL_GUARDED_BY(mutex_);                 // but for its seats
  int64_t last_report_ ABSL_GUARDED_BY(mutex_) = 0;     // that somebody waits for
  int64_t taken_report_ ABSL_GUARDED_BY(mutex_) = 0;    // by the owner
  int64_t overdue_report_ ABSL_GUARDED_BY(mutex_) = 0;  // nobody waits until that is taken
  // Tells the next owner to wait for this guest, once it has a group.
  std::optional<Presence> presence_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal::shared
