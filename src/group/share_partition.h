// What a share group has done of one partition: which records are finished, which somebody has, and
// which wait. As Kafka's SharePartition, except that a record which never gets done does not stop
// the others.
//
// There is an entry for each record that was looked at and is not finished, and one for each range
// that nobody has looked at. Everything else is finished. So memory and time follow what is under
// way, not what was done.
//
//   | finished | untouched | finished | held | finished | waits | finished | untouched ...
//
// The caller brings the time and the records. No locks, no input or output.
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

namespace eventlog::inline v1::internal {

// The holder of the records of one poll. A number above 0 that is never used again while the log is
// open.
using ShareHolder = uint64_t;

// When a record that has failed is handed out again, and how often.
struct ShareRetries {
  int64_t backoff_ms = 1000;
  int32_t delivery_count_limit = 20;

  // How long a record waits after so many deliveries: `backoff_ms`, and twice as long after each
  // further one, up to an hour; at least `at_least`, if it will be handed out again.
  int64_t WaitMs(int32_t deliveries, absl::Duration at_least = absl::ZeroDuration()) const;
  // The most records that a worker gets at once if one of them was handed out so often before. From
  // half of the limit on it is half of `among`, and half as many after each further delivery; the
  // last time the record comes alone. As in Kafka.
  std::size_t MostTogether(int32_t deliveries, std::size_t among) const;
};

// Not thread-safe.
class SharePartition {
 public:
  // The most records that are held or wait, also for their timestamp. When there are more, only
  // these are handed out. Each takes about 150 bytes.
  static constexpr std::size_t kMaxUnderWay = 1'000'000;

  SharePartition();  // nobody has looked at any record

  // --- handing out
  // Offsets of records that can be handed out: one that has waited long enough, or untouched ones.
  struct Offer {
    int64_t begin = 0;
    int64_t end = 0;
    int32_t deliveries = 0;  // how often it was handed out before
    bool is_untouched = false;
    std::size_t waiting = 0;  // records that were handed out before, with this one
  };
  // `end`: where the partition ends. nullopt: there are none. The caller looks at the records from
  // the first one on, and tells the result by the next three functions.
  std::optional<Offer> Next(const LogMoment& now, int64_t end);
  // Whether Next would return something.
  bool HasNext(const LogMoment& now, int64_t end) const;
  // The time until a record that waits can be handed out.
  absl::Duration UntilDue(const LogMoment& now) const;
  // `deliveries`: with this one.
  void Hold(int64_t offset, ShareHolder holder, int32_t deliveries);
  // Gives a record back to its holder in another process, after a recovery. Does nothing if it is
  // finished, or was handed out again.
  void Claim(int64_t offset, ShareHolder holder, int32_t deliveries);
  // It waits until its timestamp has come, by the wall clock.
  void Delay(int64_t offset, int64_t timestamp_ms);
  // Records of this range are not there any more. Who holds one can still acknowledge it.
  void Skip(int64_t begin, int64_t end);
  // Undoes a Hold, because the record could not be handed out.
  void TakeBack(int64_t offset);
  // A record that has waited, or is held, can be handed out neither now nor soon.
  void Postpone(int64_t offset, const LogMoment& now, const ShareRetries& retries);

  // --- acknowledging
  // How often the record was handed out. nullopt: the holder does not have it, or is settling it.
  std::optional<int32_t> Held(int64_t offset, ShareHolder holder) const;
  // Begins to settle a record that is held: its holder writes down what becomes of it, and nobody
  // else can do that. Ends with one of the next three functions.
  void Settle(int64_t offset);
  void Finish(int64_t offset);
  void Release(int64_t offset, int64_t not_before_ms);  // in the log's time
  void Unsettle(int64_t offset);                        // it could not be written
  // The holder has gone. The record begins to wait at the next call of Next, because this one knows
  // no time. Returns whether the holder had it.
  bool Drop(int64_t offset, ShareHolder holder, const ShareRetries& retries);

  // --- the stored state
  // Applies a record of __share_group_state. They may come in any order and more than once: what is
  // finished stays finished, and otherwise the highest number of deliveries counts.
  void Apply(const std::vector<ShareRange>& changes);
  // Everything that is not finished, in order.
  std::vector<ShareRange> Unfinished() const;
  // How many offsets from `begin` to before `end` are not finished.
  int64_t CountUnfinished(int64_t begin, int64_t end) const;
  // Replaces everything by the result of Unfinished().
  void Restore(const std::vector<ShareRange>& unfinished);
  // Forgets what it knows of records from `end` on, because the log was cut there. Returns whether
  // it knew anything.
  bool CutTo(int64_t end);
  // The holders of records according to `before` keep them, unless they are finished by now.
  void KeepHolders(const SharePartition& before);
  // The first offset that is not finished.
  int64_t start() const;
  bool untouched() const { return under_way_.empty() && untouched_.size() == 1 && start() == 0; }
  bool has_holders() const;

 private:
  enum class Phase : uint8_t { kWaits, kDropped, kHeld, kSettling };
  struct Record {
    int32_t deliveries = 0;
    Phase phase = Phase::kWaits;
    ShareHolder holder = 0;  // 0 while it is settled: the holder has gone
    int64_t due_ms = 0;      // while it waits; how long it will wait when it was dropped
  };
  using Records = std::map<int64_t, Record>;
  using Queue = std::set<std::pair<int64_t, int64_t>>;  // due_ms and offset

  static bool IsTaken(const Record& record) {
    return record.phase == Phase::kHeld || record.phase == Phase::kSettling;
  }
  // Retries wait in the log's time, which no setting of the wall clock changes. Records that were
  // never handed out wait for a time of the wall clock.
  Queue* QueueOf(const Record& record) { return record.deliveries > 0 ? &retries_ : &delayed_; }
  bool HasUntouched(int64_t end) const {
    return under_way_.size() < kMaxUnderWay && !untouched_.empty() &&
           untouched_.begin()->second < end;
  }
  // Takes the range out of the untouched ones. Returns whether any of it was there.
  bool Touch(int64_t begin, int64_t end);
  // Null: it is untouched, or finished, as a change from another replica may have told meanwhile.
  Record* Find(int64_t offset);
  // The record, which is neither untouched nor in a queue afterwards.
  Record* Take(int64_t offset);
  void Leave(Records::iterator record);
  void Wait(int64_t offset, int32_t deliveries, int64_t due_ms);
  Records::iterator Erase(Records::iterator record);
  void ApplyDelivery(const ShareRange& delivery);

  std::map<int64_t, int64_t> untouched_;  // the begin of each range, by its end
  Records under_way_;
  Queue retries_;
  Queue delayed_;
  std::vector<int64_t> dropped_;
};

}  // namespace eventlog::inline v1::internal
