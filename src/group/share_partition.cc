#include "group/share_partition.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "format/record_batch.h"
#include "group/due_times.h"

namespace eventlog::inline v1::internal {
namespace {

// The earliest end of a backoff. An earlier one would be stored like ShareRange::kExempt.
constexpr int64_t kFirstRetryMs = 1 - ShareRange::kExempt;

int64_t DueOf(const ShareRange& range) {
  return range.not_before_ms >= 0 ? range.not_before_ms
                                  : -std::max(range.not_before_ms, -kMaxOffset);
}

template <typename Range>
void SortByBegin(std::vector<Range>* ranges) {
  std::sort(ranges->begin(), ranges->end(),
            [](const Range& a, const Range& b) { return a.begin < b.begin; });
}

// Merges adjacent ranges of records that were never delivered.
template <typename Range>
void JoinUndelivered(std::vector<Range>* ranges) {
  std::size_t kept = 0;
  for (const Range& range : *ranges) {
    Range* const last = kept == 0 ? nullptr : &(*ranges)[kept - 1];
    if (last != nullptr && last->end == range.begin && last->deliveries == 0 &&
        range.deliveries == 0) {
      last->end = range.end;
    } else {
      (*ranges)[kept++] = range;
    }
  }
  ranges->resize(kept);
}

}  // namespace

SharePartition::SharePartition() : untouched_{{kMaxOffset, 0}} {}

// --- delivery

std::optional<SharePartition::Offer> SharePartition::Next(const LogMoment& now, int64_t end,
                                                          ShareScope scope) {
  if (scope != ShareScope::kNotLost) {
    const std::optional<Offer> lost = NextLost(now);
    if (lost.has_value() || scope == ShareScope::kLost) return lost;
  }
  for (const int64_t offset : std::exchange(dropped_, {})) {
    const auto found = in_flight_.find(offset);
    if (found == in_flight_.end() || found->second.phase != Phase::kDropped) continue;
    // Records without a backoff have the same due time, so that they are delivered in offset order.
    const int64_t wait_ms = found->second.due_ms;
    Wait(offset, found->second.deliveries, wait_ms == 0 ? kDueNow : now.log_ms + wait_ms);
  }
  while (const auto due = delayed_ranges_.TakeDue(now.wall_ms)) {
    untouched_.emplace(due->second, due->first);
  }
  const bool has_retry = !retries_.empty() && retries_.begin()->first <= RetryTime(now.log_ms);
  const bool has_delayed = !delayed_.empty() && delayed_.begin()->first <= now.wall_ms;
  const bool retries =
      worker_time_.ChoosesRetry(now.log_ms, has_retry, has_delayed || HasUntouched(end));
  if (retries || has_delayed) {
    const int64_t offset = (retries ? retries_ : delayed_).begin()->second;
    return Offer{offset, offset + 1, in_flight_.at(offset).deliveries, false, retries_.size()};
  }
  if (!HasUntouched(end)) return std::nullopt;
  const auto& [range_end, begin] = *untouched_.begin();
  return Offer{begin, std::min(range_end, end), 0, true};
}

std::optional<SharePartition::Offer> SharePartition::NextLost(const LogMoment& now) const {
  if (lost_.empty()) return std::nullopt;
  const auto first = lost_.lower_bound({kDueNow, 0});
  if (first == lost_.end() || first->first > RetryTime(now.log_ms)) return std::nullopt;
  const int64_t offset = first->second;
  return Offer{offset, offset + 1, in_flight_.at(offset).deliveries, false, lost_.size()};
}

bool SharePartition::HasNext(const LogMoment& now, int64_t end, ShareScope scope) const {
  return HasUntouched(end) || UntilDue(now, scope) == absl::ZeroDuration();
}

absl::Duration SharePartition::UntilDue(const LogMoment& now, ShareScope scope) const {
  if (!dropped_.empty()) return absl::ZeroDuration();
  absl::Duration until = absl::InfiniteDuration();
  if (!lost_.empty()) {
    until = UntilTime(lost_.begin()->first, RetryTime(now.log_ms));
    if (scope == ShareScope::kNotLost && !has_unscheduled() && until == absl::ZeroDuration()) {
      until = absl::InfiniteDuration();
    }
  }
  if (!retries_.empty()) {
    until = std::min(until, UntilTime(retries_.begin()->first, RetryTime(now.log_ms)));
  }
  if (!delayed_.empty()) until = std::min(until, UntilTime(delayed_.begin()->first, now.wall_ms));
  if (delayed_ranges_.empty()) return until;
  return std::min(until, UntilTime(delayed_ranges_.earliest_due_ms(), now.wall_ms));
}

std::vector<ShareRange> SharePartition::ScheduleLost(const LogMoment& now,
                                                     const ShareRetries& retries) {
  std::vector<ShareRange> changes;
  while (has_unscheduled()) {
    const int64_t offset = lost_.begin()->second;
    const int32_t deliveries = in_flight_.at(offset).deliveries;
    const int64_t wait_ms = retries.WaitMs(deliveries);
    if (wait_ms == 0) {  // it is dead-lettered next, or the policy has no backoff
      Wait(offset, deliveries, kDueNow);
      continue;
    }
    const bool is_lost = !in_flight_.at(offset).is_exempt;
    Wait(offset, deliveries, std::max(now.log_ms + wait_ms, kFirstRetryMs), is_lost);
    changes.push_back(Stored(offset, in_flight_.at(offset)));
  }
  return changes;
}

void SharePartition::Hold(int64_t offset, ShareHolder holder, int32_t deliveries,
                          WorkerProcessId process) {
  Record* const record = Take(offset);
  const bool is_retry = deliveries > 1 || record->is_postponed;
  *record = {deliveries, Phase::kHeld, record->is_lost, process, holder, 0};
  record->is_retry = is_retry;
  worker_time_.NoteHold(is_retry);
  for (auto& [its_process, count] : held_by_) {
    if (its_process != process) continue;
    ++count;
    return;
  }
  held_by_.emplace_back(process, 1);
}

void SharePartition::Claim(int64_t offset, ShareHolder holder, int32_t deliveries,
                           WorkerProcessId process) {
  Record* const record = Find(offset);
  if (record == nullptr || record->phase != Phase::kWaits || record->deliveries != deliveries)
    return;
  const bool is_exempt = record->is_exempt;
  Hold(offset, holder, deliveries, process);
  record->is_lost = false;
  record->is_exempt = is_exempt;
}

void SharePartition::Delay(int64_t offset, int64_t timestamp_ms) {
  if (delayed_.size() < kMaxDelayed || in_flight_.contains(offset)) {
    return Wait(offset, 0, timestamp_ms);
  }
  Touch(offset, offset + 1);
  delayed_ranges_.Add(offset, timestamp_ms);
}

void SharePartition::Skip(int64_t begin, int64_t end) {
  if (begin >= end) return;
  Touch(begin, end);
  for (auto record = in_flight_.lower_bound(begin);
       record != in_flight_.end() && record->first < end;) {
    record = IsTaken(record->second) ? std::next(record) : Erase(record);
  }
}

void SharePartition::UndoHold(int64_t offset) {
  if (const Record* const record = Find(offset)) {
    const int32_t deliveries = record->deliveries - 1;
    Wait(offset, deliveries, deliveries == 0 ? 0 : kDueNow, record->is_lost);
  }
}

void SharePartition::Postpone(int64_t offset, const LogMoment& now, const ShareRetries& retries) {
  const Record* const record = Find(offset);
  if (record == nullptr) return;
  Wait(offset, {.deliveries = record->deliveries,
                .is_lost = record->is_lost,
                .due_ms = now.log_ms + retries.backoff_ms,
                .is_postponed = true});
}

// --- acknowledgements

std::optional<int32_t> SharePartition::Held(int64_t offset, ShareHolder holder) const {
  const auto found = in_flight_.find(offset);
  if (found == in_flight_.end()) return std::nullopt;
  const Record& record = found->second;
  if (record.phase != Phase::kHeld || record.holder != holder) return std::nullopt;
  return record.deliveries;
}

void SharePartition::Settle(int64_t offset) { in_flight_.at(offset).phase = Phase::kSettling; }

void SharePartition::Finish(int64_t offset) {
  if (const auto record = in_flight_.find(offset); record != in_flight_.end()) Erase(record);
}

void SharePartition::Release(int64_t offset, int64_t not_before_ms) {
  if (const Record* const record = Find(offset)) Wait(offset, record->deliveries, not_before_ms);
}

void SharePartition::Unsettle(int64_t offset) {
  Record* const record = Find(offset);
  if (record == nullptr || record->phase != Phase::kSettling) return;
  record->phase = Phase::kHeld;
  if (record->holder == 0) Wait(offset, record->deliveries, kDueNow);
}

SharePartition::Record* SharePartition::Abandon(int64_t offset, ShareHolder holder) {
  Record* const record = Find(offset);
  if (record == nullptr || record->holder != holder) return nullptr;
  record->holder = 0;
  // The acknowledgement is being written. If that write fails, Unsettle releases the record.
  return record->phase == Phase::kHeld ? record : nullptr;
}

bool SharePartition::Drop(int64_t offset, ShareHolder holder, const ShareRetries& retries) {
  const Record* const record = Abandon(offset, holder);
  if (record == nullptr) return false;
  const int32_t deliveries = record->deliveries;
  *Take(offset) = {deliveries, Phase::kDropped, false, 0, 0, retries.WaitMs(deliveries)};
  dropped_.push_back(offset);
  return true;
}

std::vector<HeldOffset> SharePartition::HeldBy(WorkerProcessId process) const {
  std::vector<HeldOffset> held;
  if (!has_holders(process)) return held;
  for (const auto& [offset, record] : in_flight_) {
    if (IsTaken(record) && record.process == process) {
      held.push_back({offset, record.holder, record.deliveries});
    }
  }
  return held;
}

void SharePartition::Exempt(int64_t offset) {
  if (Record* const record = Find(offset)) record->is_exempt = true;
}

void SharePartition::Lose(int64_t offset, ShareHolder holder) {
  if (const Record* const record = Abandon(offset, holder)) PutBack(Stored(offset, *record));
}

// --- queries

int64_t SharePartition::start() const {
  int64_t start = untouched_.empty() ? kMaxOffset : untouched_.begin()->second;
  if (!in_flight_.empty()) start = std::min(start, in_flight_.begin()->first);
  if (delayed_ranges_.empty()) return start;
  return std::min(start, delayed_ranges_.ranges().begin()->second.begin);
}

bool SharePartition::untouched() const {
  return in_flight_.empty() && delayed_ranges_.empty() && untouched_.size() == 1 && start() == 0;
}

bool SharePartition::has_holders(WorkerProcessId process) const {
  return std::any_of(held_by_.begin(), held_by_.end(),
                     [process](const auto& held) { return held.first == process; });
}

// --- the containers

SharePartition::Record* SharePartition::Find(int64_t offset) {
  const auto found = in_flight_.find(offset);
  return found == in_flight_.end() ? nullptr : &found->second;
}

bool SharePartition::Touch(int64_t begin, int64_t end) {
  while (!delayed_ranges_.empty()) {
    const auto delayed = delayed_ranges_.TakeOverlapping(begin, end);
    if (!delayed.has_value()) break;
    untouched_.emplace(delayed->second, delayed->first);
  }
  bool any = false;
  auto range = untouched_.upper_bound(begin);  // the first range that ends after `begin`
  while (range != untouched_.end() && range->second < end) {
    any = true;
    if (range->second < begin) untouched_.emplace_hint(range, begin, range->second);
    if (range->first > end) {
      range->second = end;
      break;
    }
    range = untouched_.erase(range);
  }
  return any;
}

SharePartition::Record* SharePartition::Take(int64_t offset) {
  Touch(offset, offset + 1);
  const auto [record, is_new] = in_flight_.try_emplace(offset);
  if (!is_new) Leave(record);
  return &record->second;
}

void SharePartition::Leave(Records::iterator record) {
  const Record& state = record->second;
  if (state.phase == Phase::kWaits) QueueOf(state)->erase({state.due_ms, record->first});
  if (!IsTaken(state)) return;
  worker_time_.NoteEndOfHold(state.is_retry);
  const auto held = std::find_if(held_by_.begin(), held_by_.end(),
                                 [&](const auto& each) { return each.first == state.process; });
  if (--held->second == 0) held_by_.erase(held);
}

void SharePartition::Wait(int64_t offset, int32_t deliveries, int64_t due_ms, bool is_lost) {
  Wait(offset, {.deliveries = deliveries, .is_lost = is_lost, .due_ms = due_ms});
}

void SharePartition::Wait(int64_t offset, const Record& waiting) {
  *Take(offset) = waiting;
  QueueOf(waiting)->emplace(waiting.due_ms, offset);
}

SharePartition::Records::iterator SharePartition::Erase(Records::iterator record) {
  Leave(record);
  return in_flight_.erase(record);
}

// --- cancellation

std::optional<ShareRange> SharePartition::Withdraw(int64_t offset, ShareHolder holder) {
  const Record* const record = Find(offset);
  if (record == nullptr ? !IsUnread(offset) : IsTaken(*record)) return std::nullopt;
  const ShareRange previous = Stored(offset, record == nullptr ? Record() : *record);
  Hold(offset, holder, previous.deliveries);
  return previous;
}

void SharePartition::PutBack(const ShareRange& previous) {
  const bool is_lost = previous.deliveries > 0 && previous.not_before_ms <= 0;
  const bool is_exempt = previous.not_before_ms == ShareRange::kExempt;
  Wait(previous.begin, previous.deliveries, is_exempt ? 0 : DueOf(previous), is_lost);
  in_flight_.at(previous.begin).is_exempt = is_exempt;
}

// --- the stored state

void SharePartition::Apply(const std::vector<ShareRange>& changes) {
  for (const ShareRange& change : changes) {
    if (change.deliveries > 0) ApplyDelivery(change);
    if (change.deliveries == 0) ApplyGiveBack(change);
    if (change.deliveries != ShareRange::kFinished) continue;
    Touch(change.begin, change.end);
    for (auto record = in_flight_.lower_bound(change.begin);
         record != in_flight_.end() && record->first < change.end;) {
      record = Erase(record);
    }
  }
}

void SharePartition::ApplyDelivery(const ShareRange& delivery) {
  const int64_t offset = delivery.begin;
  if (!Touch(offset, offset + 1)) {
    const auto found = in_flight_.find(offset);
    if (found == in_flight_.end() || found->second.phase != Phase::kWaits) return;
    const ShareRange known = Stored(offset, found->second);
    if (std::pair(known.deliveries, DueOf(known)) >
        std::pair(delivery.deliveries, DueOf(delivery))) {
      return;
    }
  }
  PutBack(delivery);
}

void SharePartition::ApplyGiveBack(const ShareRange& change) {
  Record* const record = Find(change.begin);
  if (record == nullptr || record->phase != Phase::kWaits || record->deliveries == 0 ||
      record->deliveries != change.not_before_ms) {
    return;
  }
  Wait(change.begin, record->deliveries - 1, record->deliveries == 1 ? 0 : kDueNow);
}

template <typename Visit>
void SharePartition::VisitUnfinished(int64_t begin, int64_t end, std::size_t most,
                                     Visit visit) const {
  if (begin >= end) return;
  const auto visit_ranges = [&](const auto& ranges, auto begin_of) {
    std::size_t left = most;
    for (auto range = ranges.upper_bound(begin);
         left > 0 && range != ranges.end() && begin_of(range->second) < end; ++range, --left) {
      visit(std::max(begin_of(range->second), begin), std::min(range->first, end), nullptr);
    }
  };
  visit_ranges(untouched_, [](int64_t range_begin) { return range_begin; });
  visit_ranges(delayed_ranges_.ranges(), [](const auto& range) { return range.begin; });
  for (auto record = in_flight_.lower_bound(begin);
       most > 0 && record != in_flight_.end() && record->first < end; ++record, --most) {
    visit(record->first, record->first + 1, &record->second);
  }
}

int64_t SharePartition::CountUnfinished(int64_t begin, int64_t end) const {
  int64_t count = 0;
  VisitUnfinished(begin, end, SIZE_MAX,
                  [&count](int64_t from, int64_t to, const Record*) { count += to - from; });
  return count;
}

std::vector<JobRange> SharePartition::List(int64_t begin, int64_t end, std::size_t most,
                                           int64_t now_ms) const {
  std::vector<JobRange> ranges;
  VisitUnfinished(begin, end, most, [&](int64_t from, int64_t to, const Record* record) {
    JobRange& range = ranges.emplace_back(JobRange{from, to});
    if (record == nullptr || record->deliveries == 0) return;
    range.deliveries = record->deliveries;
    range.is_held = IsTaken(*record);
    if (record->phase == Phase::kDropped) range.wait_ms = record->due_ms;
    if (record->phase != Phase::kWaits) return;
    const bool is_scheduled = !record->is_lost || record->due_ms != 0;
    range.wait_ms =
        is_scheduled ? absl::ToInt64Milliseconds(UntilTime(record->due_ms, RetryTime(now_ms))) : -1;
  });
  SortByBegin(&ranges);
  ranges.resize(std::min(ranges.size(), most));
  JoinUndelivered(&ranges);
  return ranges;
}

// A delayed record is stored as untouched. When it is read again, its timestamp delays it again.
ShareRange SharePartition::Stored(int64_t offset, const Record& record) {
  int64_t not_before_ms = 0;
  if (record.is_exempt) {
    not_before_ms = ShareRange::kExempt;
  } else if (record.deliveries > 0 && !IsTaken(record)) {
    const int64_t due_ms = record.phase == Phase::kWaits ? record.due_ms : 0;
    not_before_ms = record.is_lost ? -due_ms : std::max(due_ms, kDueNow);
  }
  return {offset, offset + 1, record.deliveries, not_before_ms};
}

std::vector<ShareRange> SharePartition::Unfinished() const {
  std::vector<ShareRange> ranges;
  VisitUnfinished(0, kMaxOffset, SIZE_MAX, [&](int64_t from, int64_t to, const Record* record) {
    ranges.push_back(record == nullptr ? ShareRange{from, to} : Stored(from, *record));
  });
  SortByBegin(&ranges);
  JoinUndelivered(&ranges);
  return ranges;
}

void SharePartition::Restore(const std::vector<ShareRange>& unfinished) {
  *this = SharePartition();
  untouched_.clear();
  for (const ShareRange& range : unfinished) {
    if (range.deliveries > 0) {
      PutBack(range);
    } else {
      untouched_.emplace(range.end, range.begin);
    }
  }
}

bool SharePartition::CutTo(int64_t end) {
  const auto known = in_flight_.lower_bound(end);
  const auto last = untouched_.find(kMaxOffset);
  if (known == in_flight_.end() && last != untouched_.end() && last->second <= end) return false;
  for (auto record = known; record != in_flight_.end();) record = Erase(record);
  Touch(end, kMaxOffset);
  int64_t begin = end;
  if (const auto before = untouched_.find(end); before != untouched_.end()) {
    begin = before->second;
    untouched_.erase(before);
  }
  untouched_.emplace(kMaxOffset, begin);
  return true;
}

void SharePartition::KeepHolders(const SharePartition& before) {
  for (const auto& [offset, record] : before.in_flight_) {
    if (!IsTaken(record)) continue;
    if (!IsUnread(offset) && !in_flight_.contains(offset)) continue;
    Hold(offset, record.holder, record.deliveries, record.process);
    in_flight_.at(offset).is_lost = record.is_lost;
    in_flight_.at(offset).is_exempt = record.is_exempt;
  }
}

bool SharePartition::IsUnread(int64_t offset) const {
  bool is_unread = false;
  VisitUnfinished(offset, offset + 1, 1,
                  [&](int64_t, int64_t, const Record* record) { is_unread = record == nullptr; });
  return is_unread;
}

}  // namespace eventlog::inline v1::internal
