// A guest's request connections ("lines") to the owner, and its view of the owner's state.
// All waiting for the owner, and all timeouts, are implemented here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/gate.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "multiprocess/guest/line_pool.h"
#include "multiprocess/protocol/times.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal::multiprocess {

// The outcome of a request.
struct Reply {
  std::optional<Response> response = {};  // nullopt if the owner exited before responding
  bool has_begun = false;                 // false if the owner never started the request
  std::vector<ReceiptPart> parts = {};
};

// Thread-safe.
class OwnerLink {
 public:
  class Wait;
  struct Owner {
    int64_t id = 0;         // 0 if there is none
    std::string name = {};  // "process 4711"
    bool is_this_process = false;
  };

  // Setting the event wakes the monitor thread, which watches the owner. The pointers must outlive
  // this object.
  OwnerLink(Engine* engine, const SocketEndpoint* place, int64_t guest, const Times& times,
            Event* monitor)
      : engine_(engine), place_(place), guest_(guest), times_(times), monitor_(monitor) {}

  // --- For callers
  // Waits until there is an owner and sends it the request, without retrying. `parts` is the
  // maximum number of partitions that the request appends to. Fails like Wait::Tick and
  // OwnerClient::CheckWritable; the error message states whether the change may have been applied.
  // `prepare` runs right before the request is sent, when this guest has registered its consumers
  // with the owner. If it returns an error, the request is not sent.
  using Prepare = absl::FunctionRef<absl::Status()>;
  static absl::Status SendAsIs() { return absl::OkStatus(); }
  absl::StatusOr<Reply> Ask(const Request& request, std::size_t parts, Wait* wait,
                            Prepare prepare = SendAsIs) EVENTLOG_LOCKS(mutex_);
  // Returns whether there is an owner that has not failed a recent liveness probe.
  bool has_owner() const;
  // Returns why no process can become the owner, or OK if no such failure is known.
  absl::Status failure() const;
  // Implements OwnerClient::CheckWritable.
  absl::Status CheckWritable() const;
  // Implements OwnerClient::OwnerLimits.
  WriteLimits limits() const;

  // --- For the monitor thread
  void SetLimits(const WriteLimits& limits);
  // Routes calls to this owner from now on. Without one, calls wait for the next owner.
  void SetOwner(Owner owner);
  void SetFailure(const absl::Status& failure);
  // Sets whether this process may still write to the log's directory. If not, requests fail.
  void SetAccess(const absl::Status& access);
  // Calls do not time out while this process recovers the log to become its owner.
  void SetRecovering(bool is_recovering);
  // Records that a message has arrived from the process with this ID.
  void NoteMessage(int64_t owner);
  // See LinePool::Trim.
  void CloseIdleLines(absl::Duration age);
  // Stores the health status that the owner has reported for the log. Returns whether the previous
  // status was OK.
  bool SetHealth(const absl::Status& health);
  // Returns whether a call has waited long enough to warrant a liveness probe.
  bool needs_probe() const;
  // Sets how long the owner has been unresponsive; zero if it responds. `why` is the error message.
  void SetSilence(absl::Duration silence, std::string why);

  // --- For closing the log
  // Limits all further waits for the owner to the short timeout of WaitPolicy::kForDestructor.
  void Hurry();
  // Rejects new calls, and aborts the calls that have not finished after `timeout`.
  void Close(absl::Duration timeout);

 private:
  using Line = LinePool::Line;

  // Sends the request on the line and waits for the reply.
  absl::StatusOr<Reply> Exchange(const Request& request, GuestLine* line, Wait* wait)
      EVENTLOG_LOCKS(mutex_);
  // Waits for a line. If lines are limited, calls get them in the order in which they began to
  // wait.
  absl::StatusOr<Line> TakeLine(std::size_t parts, Wait* wait) EVENTLOG_LOCKS(mutex_);
  // Returns an idle line. Or returns null, and then either sets *connect_to to the owner to which
  // the caller must open a line, or has waited for a while.
  absl::StatusOr<Line> TakeIdleLine(std::size_t parts, Wait* wait, Owner* connect_to)
      EVENTLOG_LOCKS(mutex_);
  // Opens a line. Returns null if the caller should try again.
  absl::StatusOr<Line> AddLine(const Owner& owner, std::size_t parts, Wait* wait)
      EVENTLOG_LOCKS(mutex_);
  // Fails with Unavailable or NotFound if this owner has exited.
  absl::StatusOr<Line> Connect(const Owner& owner, std::size_t parts, Wait* wait)
      EVENTLOG_LOCKS(mutex_);
  // Waits for the next message. Returns nullopt if the owner has exited. `page` is the receipt of
  // the request that the message responds to, or null.
  absl::StatusOr<std::optional<std::string_view>> Await(Channel* channel, int64_t owner,
                                                        const ReceiptPage* page, Wait* wait)
      EVENTLOG_LOCKS(mutex_);
  void LeaveQueue(Wait* wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Wakes the first call that waits for a line, or all.
  void WakeQueue(bool all) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Engine* const engine_;
  const SocketEndpoint* const place_;
  const int64_t guest_;
  const Times times_;
  Event* const monitor_;

  mutable Mutex mutex_;
  CondVar all_left_;
  Owner owner_ ABSL_GUARDED_BY(mutex_);
  WriteLimits limits_ ABSL_GUARDED_BY(mutex_);
  // When the last message from owner_ arrived.
  int64_t message_ns_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_recovering_ ABSL_GUARDED_BY(mutex_) = false;
  LinePool lines_ ABSL_GUARDED_BY(mutex_);
  absl::Duration told_to_wait_at_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  std::list<Wait*> queue_ ABSL_GUARDED_BY(mutex_);  // the calls that wait for a line
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
  absl::Status access_ ABSL_GUARDED_BY(mutex_);
  absl::Status health_ ABSL_GUARDED_BY(mutex_);
  bool needs_probe_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Duration silence_ ABSL_GUARDED_BY(mutex_);
  std::string why_silent_ ABSL_GUARDED_BY(mutex_);
  enum class Phase { kOpen, kHurried, kClosing, kClosed };
  Phase phase_ ABSL_GUARDED_BY(mutex_) = Phase::kOpen;
  int waits_ ABSL_GUARDED_BY(mutex_) = 0;
};

// Tracks one API call that waits for the owner. Construct it while holding a Call. It leaves the
// log's gate until it is destroyed, so that the waiting call does not block a failover.
class OwnerLink::Wait {
 public:
  // Maximum time to sleep between two calls to Tick.
  static constexpr absl::Duration kTick = absl::Milliseconds(50);

  Wait(OwnerLink* link, WaitPolicy wait_policy);
  ~Wait();
  Wait(const Wait&) = delete;
  Wait& operator=(const Wait&) = delete;

  // Returns OK if the caller should keep waiting. `has_begun` tells whether the owner has begun the
  // call's current request. Must be called without a lock. Fails with DeadlineExceeded (kTimedOut)
  // if the call makes no progress or the wait was interrupted, and with FailedPrecondition
  // (kClosed).
  absl::Status Tick(bool has_begun = false);
  // Records that an owner exited after it had started the request but before it had stored any of
  // it. Fails with Internal after three such exits, because the request itself may be crashing the
  // owners.
  absl::Status NoteOwnerEnded();

 private:
  friend class OwnerLink;

  // Returns whether the owner has shown since the last Tick that it works on this call.
  bool HasProgressed(bool has_begun) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(link_->mutex_);
  absl::Status CheckTimeout() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(link_->mutex_);

  OwnerLink* const link_;
  const WaitPolicy wait_policy_;
  const int64_t begun_ns_;
  int64_t last_tick_ns_ = begun_ns_;
  absl::Duration stalled_;       // time without progress
  int64_t without_line_ns_ = 0;  // since when a lack of descriptors has left the guest no line
  CondVar turn_;
  std::optional<std::list<Wait*>::iterator> queued_;  // guarded by the link's lock
  bool is_refused_ = false;
  bool has_begun_ = false;  // some owner has started a request of this call
  int owners_ended_ = 0;
  std::optional<Gate::Outside> outside_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
