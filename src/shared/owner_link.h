// The lines on which the threads of a guest call the owner, and what the guest knows of it. Here
// all their waiting happens, and ends.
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
#include "partition/receipt.h"
#include "shared/channel.h"
#include "shared/open_shared.h"

namespace eventlog::inline v1::internal::shared {

// What has become of a request.
struct Reply {
  std::optional<Answer> answer = {};  // nullopt: the owner has ended first
  bool has_begun = false;             // false: nothing was done for it
  std::vector<ReceiptPart> parts = {};
};

// Thread-safe.
class OwnerLink {
 public:
  class Wait;

  // `keeper` wakes the thread that watches the owner. The pointers must outlive this object.
  OwnerLink(Engine* engine, const SocketPlace* place, int64_t guest, const Times& times,
            Event* keeper)
      : engine_(engine), place_(place), guest_(guest), times_(times), keeper_(keeper) {}

  // --- for callers
  // Waits for an owner, and asks it once. `parts`: in how many partitions the request may append.
  // Errors as Wait::Tick and Owner::CheckWritable; their message says whether the change may have
  // been made.
  absl::StatusOr<Reply> Ask(const Request& request, std::size_t parts, Wait* wait);
  // Whether there is an owner that has given a sign of life lately, if it was asked for one.
  bool has_owner() const;
  // Why no process can be the owner. OK: one can, as far as is known.
  absl::Status failure() const;
  absl::Status health() const;

  // --- for the keeper
  // Calls go to this owner from now on. 0: they wait for the next one.
  void SetOwner(int64_t owner);
  void SetFailure(const absl::Status& failure);
  // Of the owner's log. Returns whether it was healthy before.
  bool SetHealth(const absl::Status& health);
  // Whether a call waits so long that somebody should look for a sign of life.
  bool is_doubted() const;
  // There was none for so long. `why` says from whom. Zero: there is one.
  void SetSilence(absl::Duration silence, std::string why);

  // --- when the log closes
  // From now on no call has more patience than a destructor.
  void Hurry();
  // Refuses new calls, and ends those that are not done after `timeout`.
  void Close(absl::Duration timeout);

 private:
  struct Line {
    std::unique_ptr<Channel> channel;
    ReceiptPage page;
    int64_t owner = 0;
  };

  absl::StatusOr<Line> TakeLine(std::size_t parts, Wait* wait);
  // Unavailable, NotFound: this owner has gone.
  absl::StatusOr<Line> NewLine(int64_t owner, std::size_t parts, Wait* wait);
  // nullopt: the owner has gone.
  absl::StatusOr<std::optional<std::string_view>> Await(Channel* channel, int64_t owner,
                                                        Wait* wait);

  Engine* const engine_;
  const SocketPlace* const place_;
  const int64_t guest_;
  const Times times_;
  Event* const keeper_;

  mutable Mutex mutex_;
  CondVar changed_;
  int64_t owner_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<Line> idle_ ABSL_GUARDED_BY(mutex_);  // to this owner
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
  absl::Status health_ ABSL_GUARDED_BY(mutex_);
  bool is_doubted_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Duration silence_ ABSL_GUARDED_BY(mutex_);
  std::string why_silent_ ABSL_GUARDED_BY(mutex_);
  enum class Phase { kOpen, kHurried, kClosing, kClosed };
  Phase phase_ ABSL_GUARDED_BY(mutex_) = Phase::kOpen;
  int waits_ ABSL_GUARDED_BY(mutex_) = 0;
};

// One call that waits for the owner. Make it inside the gate, which it leaves as long as it exists.
class OwnerLink::Wait {
 public:
  // How long to sleep between two calls of Tick, at most.
  static constexpr absl::Duration kTick = absl::Milliseconds(50);

  Wait(OwnerLink* link, Patience patience);
  ~Wait();
  Wait(const Wait&) = delete;
  Wait& operator=(const Wait&) = delete;

  // Whether to go on waiting. Call it without a lock. DeadlineExceeded (kTimedOut): the owner
  // stands still, or the caller gives up. FailedPrecondition (kClosed).
  absl::Status Tick();
  // Call it when an owner has ended that had begun the request, and had stored none of it.
  // Internal: that has happened so often that the request itself may be the cause.
  absl::Status NoteOwnerEnded();

 private:
  friend class OwnerLink;

  OwnerLink* const link_;
  const Patience patience_;
  const absl::Duration begun_;
  bool is_refused_ = false;
  bool has_begun_ = false;  // any owner, any request of this call
  int owners_ended_ = 0;
  std::optional<Gate::Outside> outside_;
};

}  // namespace eventlog::inline v1::internal::shared
