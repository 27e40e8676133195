#include "group/share_partition.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

SharePartition::SharePartition() : untouched_{{kMaxOffset, 0}} {}

// --- delivery

std::optional<SharePartition::Offer> SharePartition::Next(const LogMoment& now, int64_t end) {
  for (const int64_t offset : std::exchange(dropped_, {})) {
    const auto found = in_flight_.find(offset);
    if (found == in_flight_.end() || found->second.phase != Phase::kDropped) continue;
    // Records without a backoff use due time 0, so that they are delivered in offset order.
    const int64_t wait_ms = found->second.due_ms;
    Wait(offset, found->second.deliveries, wait_ms == 0 ? 0 : now.log_ms + wait_ms);
  }
  for (const auto& [queue, now_ms] :
       {std::pair(&retries_, now.log_ms), std::pair(&delayed_, now.wall_ms)}) {
    if (queue->empty() || queue->begin()->first > now_ms) continue;
    const int64_t offset = queue->begin()->second;
    return Offer{offset, offset + 1, in_flight_.at(offset).deliveries, false, retries_.size()};
  }
  if (!HasUntouched(end)) return std::nullopt;
  const auto& [range_end, begin] = *untouched_.begin();
  return Offer{begin, std::min(range_end, end), 0, true};
}

bool SharePartition::HasNext(const LogMoment& now, int64_t end) const {
  return HasUntouched(end) || UntilDue(now) == absl::ZeroDuration();
}

absl::Duration SharePartition::UntilDue(const LogMoment& now) const {
  if (!dropped_.empty()) return absl::ZeroDuration();
  absl::Duration until = absl::InfiniteDuration();
  if (!retries_.empty()) until = absl::Milliseconds(retries_.begin()->first - now.log_ms);
  if (!delayed_.empty()) {
    until = std::min(until, absl::Milliseconds(delayed_.begin()->first - now.wall_ms));
  }
  return std::max(until, absl::ZeroDuration());
}

void SharePartition::Hold(int64_t offset, ShareHolder holder, int32_t deliveries) {
  *Take(offset) = {deliveries, Phase::kHeld, holder, 0};
}

void SharePartition::Claim(int64_t offset, ShareHolder holder, int32_t deliveries) {
  const Record* const record = Find(offset);
  if (record == nullptr || record->phase != Phase::kWaits || record->deliveries != deliveries)
    return;
  Hold(offset, holder, deliveries);
}

void SharePartition::Delay(int64_t offset, int64_t timestamp_ms) { Wait(offset, 0, timestamp_ms); }

void SharePartition::Skip(int64_t begin, int64_t end) {
  if (begin >= end) return;
  Touch(begin, end);
  for (auto record = in_flight_.lower_bound(begin);
       record != in_flight_.end() && record->first < end;) {
    record = IsTaken(record->second) ? std::next(record) : Erase(record);
  }
}

void SharePartition::UndoHold(int64_t offset) {
  if (const Record* const record = Find(offset)) Wait(offset, record->deliveries - 1, 0);
}

void SharePartition::Postpone(int64_t offset, const LogMoment& now, const ShareRetries& retries) {
  const Record* const record = Find(offset);
  if (record == nullptr) return;
  const int64_t now_ms = record->deliveries > 0 ? now.log_ms : now.wall_ms;
  Wait(offset, record->deliveries, now_ms + retries.backoff_ms);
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
  if (record->holder == 0) Wait(offset, record->deliveries, 0);
}

bool SharePartition::Drop(int64_t offset, ShareHolder holder, const ShareRetries& retries) {
  const auto found = in_flight_.find(offset);
  if (found == in_flight_.end() || found->second.holder != holder) return false;
  Record& record = found->second;
  record.holder = 0;
  // The acknowledgement is being written. If that write fails, Unsettle releases the record.
  if (record.phase != Phase::kHeld) return false;
  record.phase = Phase::kDropped;
  record.due_ms = retries.WaitMs(record.deliveries);
  dropped_.push_back(offset);
  return true;
}

// --- the stored state

void SharePartition::Apply(const std::vector<ShareRange>& changes) {
  for (const ShareRange& change : changes) {
    if (change.deliveries > 0) ApplyDelivery(change);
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
    const Record& known = found->second;
    if (std::pair(known.deliveries, known.due_ms) >
        std::pair(delivery.deliveries, delivery.not_before_ms)) {
      return;
    }
  }
  Wait(offset, delivery.deliveries, delivery.not_before_ms);
}

int64_t SharePartition::CountUnfinished(int64_t begin, int64_t end) const {
  if (begin >= end) return 0;
  int64_t count = std::distance(in_flight_.lower_bound(begin), in_flight_.lower_bound(end));
  for (const auto& [range_end, range_begin] : untouched_) {
    count += std::max<int64_t>(std::min(range_end, end) - std::max(range_begin, begin), 0);
  }
  return count;
}

std::vector<ShareRange> SharePartition::Unfinished() const {
  std::vector<ShareRange> ranges;
  const auto add = [&ranges](int64_t begin, int64_t end) {
    const bool follows =
        !ranges.empty() && ranges.back().end == begin && ranges.back().deliveries == 0;
    if (follows) {
      ranges.back().end = end;
    } else {
      ranges.push_back({begin, end, 0, 0});
    }
  };
  auto range = untouched_.begin();
  for (const auto& [offset, record] : in_flight_) {
    for (; range != untouched_.end() && range->second < offset; ++range) {
      add(range->second, range->first);
    }
    if (record.deliveries == 0) {
      // Store a delayed record as untouched. When it is read again, its timestamp delays it again.
      add(offset, offset + 1);
      continue;
    }
    const int64_t not_before_ms = record.phase == Phase::kWaits ? record.due_ms : 0;
    ranges.push_back({offset, offset + 1, record.deliveries, not_before_ms});
  }
  for (; range != untouched_.end(); ++range) add(range->second, range->first);
  return ranges;
}

void SharePartition::Restore(const std::vector<ShareRange>& unfinished) {
  *this = SharePartition();
  untouched_.clear();
  for (const ShareRange& range : unfinished) {
    if (range.deliveries > 0) {
      Wait(range.begin, range.deliveries, range.not_before_ms);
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
    const auto range = untouched_.upper_bound(offset);
    const bool untouched = range != untouched_.end() && range->second <= offset;
    if (untouched || in_flight_.contains(offset)) Hold(offset, record.holder, record.deliveries);
  }
}

int64_t SharePartition::start() const {
  int64_t start = untouched_.empty() ? kMaxOffset : untouched_.begin()->second;
  if (!in_flight_.empty()) start = std::min(start, in_flight_.begin()->first);
  return start;
}

bool SharePartition::has_holders() const {
  return std::any_of(in_flight_.begin(), in_flight_.end(),
                     [](const auto& record) { return IsTaken(record.second); });
}

// --- the containers

SharePartition::Record* SharePartition::Find(int64_t offset) {
  const auto found = in_flight_.find(offset);
  return found == in_flight_.end() ? nullptr : &found->second;
}

bool SharePartition::Touch(int64_t begin, int64_t end) {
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
  if (record->second.phase != Phase::kWaits) return;
  QueueOf(record->second)->erase({record->second.due_ms, record->first});
}

void SharePartition::Wait(int64_t offset, int32_t deliveries, int64_t due_ms) {
  Record* const record = Take(offset);
  *record = {deliveries, Phase::kWaits, 0, due_ms};
  QueueOf(*record)->emplace(due_ms, offset);
}

SharePartition::Records::iterator SharePartition::Erase(Records::iterator record) {
  Leave(record);
  return in_flight_.erase(record);
}

int64_t ShareRetries::WaitMs(int32_t deliveries, absl::Duration at_least) const {
  constexpr int64_t kLongestBackoffMs = 3'600'000;
  constexpr absl::Duration kLongest = absl::Hours(24 * 365 * 100);  // prevents overflow
  if (deliveries >= delivery_count_limit) return 0;                 // it will be dead-lettered
  int64_t wait_ms = backoff_ms;
  for (int32_t i = 1; i < deliveries && wait_ms < kLongestBackoffMs; ++i) wait_ms *= 2;
  return std::max(std::min(wait_ms, kLongestBackoffMs),
                  absl::ToInt64Milliseconds(std::min(at_least, kLongest)));
}

std::size_t ShareRetries::MaxBatchSize(int32_t deliveries, std::size_t among) const {
  const int32_t first = std::max(2, delivery_count_limit / 2 + delivery_count_limit % 2);
  if (deliveries < first) return std::numeric_limits<std::size_t>::max();
  if (deliveries >= delivery_count_limit - 1) return 1;
  const int32_t halvings =
      std::min(deliveries - first + 1, std::numeric_limits<std::size_t>::digits - 1);
  return std::max<std::size_t>(among >> halvings, 1);
}

}  // namespace eventlog::inline v1::internal
