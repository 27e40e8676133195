// A guest's pool of request connections ("lines") to the owner, and its view of the owner's state.
// All waiting for the owner, and all timeouts, are implemented here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/gate.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "multiprocess/channel.h"
#include "multiprocess/open_shared.h"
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

  // Setting the event wakes the monitor thread, which watches the owner. The pointers must outlive
  // this object.
  OwnerLink(Engine* engine, const SocketEndpoint* place, int64_t guest, const Times& times,
            Event* monitor)
      : engine_(engine), place_(place), guest_(guest), times_(times), monitor_(monitor) {}

  // --- For callers
  // Waits until there is an owner and sends it the request, without retrying. `parts` is the
  // maximum number of partitions that the request appends to. Fails like Wait::Tick and
  // OwnerClient::CheckWritable; the error message states whether the change may have been applied.
  absl::StatusOr<Reply> Ask(const Request& request, std::size_t parts, Wait* wait);
  // Returns whether there is an owner that has not failed a recent liveness probe.
  bool has_owner() const;
  // Returns why no process can become the owner, or OK if no such failure is known.
  absl::Status failure() const;
  absl::Status health() const;

  // --- For the monitor thread
  // Routes calls to this owner from now on. With 0, calls wait for the next owner.
  void SetOwner(int64_t owner);
  void SetFailure(const absl::Status& failure);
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
  struct Line {
    std::unique_ptr<Channel> channel;
    ReceiptPage page;
    int64_t owner = 0;
  };

  absl::StatusOr<Line> TakeLine(std::size_t parts, Wait* wait);
  // Opens a request connection. Fails with Unavailable or NotFound if this owner has exited.
  absl::StatusOr<Line> NewLine(int64_t owner, std::size_t parts, Wait* wait);
  // Waits for the next message. Returns nullopt if the owner has exited.
  absl::StatusOr<std::optional<std::string_view>> Await(Channel* channel, int64_t owner,
                                                        Wait* wait);

  Engine* const engine_;
  const SocketEndpoint* const place_;
  const int64_t guest_;
  const Times times_;
  Event* const monitor_;

  mutable Mutex mutex_;
  CondVar changed_;
  int64_t owner_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<Line> idle_ ABSL_GUARDED_BY(mutex_);  // idle connections to owner_
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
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

  // Returns OK if the caller should keep waiting. Must be called without a lock. Fails with
  // DeadlineExceeded (kTimedOut) if the owner is unresponsive or the wait was interrupted, and with
  // FailedPrecondition (kClosed).
  absl::Status Tick();
  // Records that an owner exited after it had started the request but before it had stored any of
  // it. Fails with Internal after three such exits, because the request itself may be crashing the
  // owners.
  absl::Status NoteOwnerEnded();

 private:
  friend class OwnerLink;

  OwnerLink* const link_;
  const WaitPolicy wait_policy_;
  const absl::Duration begun_;
  bool is_refused_ = false;
  bool has_begun_ = false;  // some owner has started a request of this call
  int owners_ended_ = 0;
  std::optional<Gate::Outside> outside_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
