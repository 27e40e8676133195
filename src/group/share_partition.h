// A share group's progress in one partition. Each record is finished (accepted, rejected or
// deleted), held by a worker, pending (waiting for a retry or a delay), or untouched (not read
// yet). This is like Kafka's SharePartition, except that a record that is never finished does not
// block the others.
//
// There is one entry for each in-flight record (held or pending), and one for each range of
// untouched records. All other records are finished. Memory and time are therefore proportional to
// the number of in-flight records, not of finished ones.
//
//   | finished | untouched | finished | held | finished | pending | finished | untouched ...
//
// The caller supplies the time and the records. Uses no locks or I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/log_time.h"
#include "format/share_state.h"
#include "group/delayed_ranges.h"
#include "group/share_retries.h"
#include "group/worker_time.h"

namespace eventlog::inline v1::internal {

// Identifies the worker that holds a set of records. Each poll uses new ids. Positive, and never
// reused while the log is open.
using ShareHolder = uint64_t;

// Identifies the process of a holder (see WorkerProcess). 0: none, as for a Kafka client.
using WorkerProcessId = uint32_t;

// The records that a poll may deliver. A record is *lost* if its last holder's process has ended.
enum class ShareScope : uint8_t { kAll, kNotLost, kLost };

// Unfinished offsets in the same state. Only those that were never delivered form longer ranges.
struct JobRange {
  int64_t begin = 0;
  int64_t end = 0;
  int32_t deliveries = 0;
  bool is_held = false;
  // The time until a delivered record may be retried. -1: it is lost, and its backoff has not
  // started.
  int64_t wait_ms = 0;
  friend bool operator==(const JobRange&, const JobRange&) = default;
};

struct HeldOffset {
  int64_t offset = 0;
  ShareHolder holder = 0;
  int32_t deliveries = 0;
};

// Not thread-safe.
class SharePartition {
 public:
  // Maximum number of held records and records awaiting a retry. While this limit is reached, no
  // new records are delivered. Each record uses about 150 bytes.
  static constexpr std::size_t kMaxInFlight = 1'000'000;
  // Maximum number of delayed records with an entry of their own. Others are in DelayedRanges.
  static constexpr std::size_t kMaxDelayed = 100'000;

  SharePartition();  // all records are untouched

  // --- delivery
  // A range of offsets that can be delivered now: either one retried or delayed record that is due,
  // or a range of records that were not read yet (`is_untouched`).
  struct Offer {
    int64_t begin = 0;
    int64_t end = 0;
    int32_t deliveries = 0;  // number of previous deliveries
    bool is_untouched = false;
    std::size_t waiting = 0;  // number of records awaiting a retry, including this one
  };
  // Returns the next deliverable records, or nullopt. `end` is the partition's end offset. The
  // caller reads them in order and reports the outcome with Hold, Delay and Skip. Lost records come
  // first. Retries and first attempts share the workers (see WorkerTime).
  std::optional<Offer> Next(const LogMoment& now, int64_t end, ShareScope scope = ShareScope::kAll);
  // Returns a lost record whose backoff has elapsed, or nullopt.
  std::optional<Offer> NextLost(const LogMoment& now) const;
  // Whether Next or ScheduleLost has something to do.
  bool HasNext(const LogMoment& now, int64_t end, ShareScope scope = ShareScope::kAll) const;
  // Returns the time until a pending record becomes deliverable. The scope kNotLost includes lost
  // records until they are due, so that a worker notices them.
  absl::Duration UntilDue(const LogMoment& now, ShareScope scope = ShareScope::kAll) const;
  bool has_unscheduled() const { return !lost_.empty() && lost_.begin()->first == 0; }
  // Starts the backoff of the records that were lost since the last call, and returns the changes
  // to persist. Call it before Next.
  std::vector<ShareRange> ScheduleLost(const LogMoment& now, const ShareRetries& retries);
  // Marks the record as held. `deliveries` includes this delivery.
  void Hold(int64_t offset, ShareHolder holder, int32_t deliveries, WorkerProcessId process = 0);
  // After an owner failover, marks the record as held again by the worker that held it before. Does
  // nothing if the record is finished or was delivered again.
  void Claim(int64_t offset, ShareHolder holder, int32_t deliveries, WorkerProcessId process);
  // Delays the record until the wall clock reaches its timestamp.
  void Delay(int64_t offset, int64_t timestamp_ms);
  // Marks a range of offsets as finished because their records no longer exist. Records in it that
  // a worker holds stay held, and can still be acknowledged.
  void Skip(int64_t begin, int64_t end);
  // Undoes a Hold, including the increase of the delivery count.
  void UndoHold(int64_t offset);
  // Defers a pending or held record by one backoff interval.
  void Postpone(int64_t offset, const LogMoment& now, const ShareRetries& retries);

  // --- acknowledgements
  // Returns the record's delivery count. Returns nullopt if `holder` does not hold the record, or
  // if its acknowledgement is already being written (see Settle).
  std::optional<int32_t> Held(int64_t offset, ShareHolder holder) const;
  // Marks a held record while its acknowledgement is being written, so that no other caller can
  // acknowledge it. Must be followed by Finish or Release if the write succeeds, or else by
  // Unsettle.
  void Settle(int64_t offset);
  void Finish(int64_t offset);
  void Release(int64_t offset, int64_t not_before_ms);  // not_before_ms is in log time
  void Unsettle(int64_t offset);                        // the write failed
  // Releases a record that its holder has abandoned without acknowledging it. The retry backoff
  // starts at the next call of Next, because this function does not know the current time. Returns
  // whether `holder` held the record.
  bool Drop(int64_t offset, ShareHolder holder, const ShareRetries& retries);
  // Returns the records that the process holds, in offset order.
  std::vector<HeldOffset> HeldBy(WorkerProcessId process) const;
  // Makes a held record an ordinary retry if it is lost during this delivery.
  void Exempt(int64_t offset);
  // Like Drop, but the holder's process has ended.
  void Lose(int64_t offset, ShareHolder holder);

  // --- cancellation
  // Marks a pending or untouched record as held without counting a delivery, and returns its
  // previous state. Returns nullopt if it is held or finished.
  std::optional<ShareRange> Withdraw(int64_t offset, ShareHolder holder);
  // Undoes Withdraw.
  void PutBack(const ShareRange& previous);

  // --- the stored state
  // Applies the changes from one record of __share_group_state. They may be applied more than
  // once; format/share_state.h has the rules.
  void Apply(const std::vector<ShareRange>& changes);
  // Returns all unfinished ranges, in offset order.
  std::vector<ShareRange> Unfinished() const;
  // Returns the first `most` unfinished ranges within [`begin`, `end`), in offset order.
  std::vector<JobRange> List(int64_t begin, int64_t end, std::size_t most, int64_t now_ms) const;
  // Returns the number of unfinished offsets in [`begin`, `end`).
  int64_t CountUnfinished(int64_t begin, int64_t end) const;
  // Replaces the state with a result of Unfinished().
  void Restore(const std::vector<ShareRange>& unfinished);
  // Discards the state of records from `end` on, because the log was truncated at that offset.
  // Returns whether there was any.
  bool CutTo(int64_t end);
  // Marks the records that were held in the state `before` as held again, except those that are now
  // finished.
  void KeepHolders(const SharePartition& before);
  // The first offset that is not finished.
  int64_t start() const;
  bool untouched() const;
  bool has_holders() const { return !held_by_.empty(); }
  bool has_holders(WorkerProcessId process) const;

 private:
  enum class Phase : uint8_t { kWaits, kDropped, kHeld, kSettling };
  struct Record {
    int32_t deliveries = 0;
    Phase phase = Phase::kWaits;
    bool is_lost = false;  // stays set while it is held again
    WorkerProcessId process = 0;
    // The worker that holds the record. Reset to 0 if it abandons the record during kSettling.
    ShareHolder holder = 0;
    // kWaits: the due time, which is 0 for a lost record until ScheduleLost. kDropped: the length
    // of the backoff.
    int64_t due_ms = 0;
    bool is_exempt = false;  // from Exempt until its backoff starts
    bool is_postponed = false;
    bool is_retry = false;  // while it is held: it was delivered or postponed before
  };
  using Records = std::map<int64_t, Record>;
  using Queue = std::set<std::pair<int64_t, int64_t>>;  // due_ms and offset

  static bool IsTaken(const Record& record) {
    return record.phase == Phase::kHeld || record.phase == Phase::kSettling;
  }
  // Returns the queue in which the record waits. Retries and postponed records are scheduled in
  // log time (see log_time.h), which wall clock changes do not affect. Records that are delayed
  // until their timestamp are scheduled by the wall clock.
  Queue* QueueOf(const Record& record) {
    if (record.is_lost) return &lost_;
    return record.deliveries > 0 || record.is_postponed ? &retries_ : &delayed_;
  }
  bool HasUntouched(int64_t end) const {
    return in_flight_.size() - delayed_.size() < kMaxInFlight && !untouched_.empty() &&
           untouched_.begin()->second < end;
  }
  bool IsUnread(int64_t offset) const;  // untouched, or in a delayed range
  // Calls `visit` with the bounds of the unfinished parts of [`begin`, `end`), and the entry of an
  // in-flight record or null. The order is arbitrary, but includes the first `most` parts.
  template <typename Visit>
  void VisitUnfinished(int64_t begin, int64_t end, std::size_t most, Visit visit) const;
  static ShareRange Stored(int64_t offset, const Record& record);
  // Removes the range from untouched_. Returns whether any part of it was untouched.
  bool Touch(int64_t begin, int64_t end);
  // Returns the entry of an in-flight record, or null. Even a record that the caller holds may have
  // no entry, because a replicated change may have finished it.
  Record* Find(int64_t offset);
  // Returns the record's entry in in_flight_, creating it if necessary. Removes the record from
  // untouched_ and from the queue in which it waits.
  Record* Take(int64_t offset);
  void Leave(Records::iterator record);
  void Wait(int64_t offset, int32_t deliveries, int64_t due_ms, bool is_lost = false);
  void Wait(int64_t offset, const Record& waiting);
  // Marks a held record as abandoned. Returns null if `holder` does not hold it.
  Record* Abandon(int64_t offset, ShareHolder holder);
  Records::iterator Erase(Records::iterator record);
  void ApplyDelivery(const ShareRange& delivery);
  void ApplyGiveBack(const ShareRange& change);

  std::map<int64_t, int64_t> untouched_;  // maps the end of each range to its begin
  Records in_flight_;
  Queue retries_;
  Queue lost_;
  Queue delayed_;
  DelayedRanges delayed_ranges_;
  std::vector<int64_t> dropped_;
  WorkerTime worker_time_;
  std::vector<std::pair<WorkerProcessId, int64_t>> held_by_;  // positive numbers of held records
};

}  // namespace eventlog::inline v1::internal
