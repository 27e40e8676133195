// The methods of SharePartition that no delivery needs: cancellation, listing and the stored state.
#include <algorithm>
#include <cstdint>

#include "format/record_batch.h"
#include "group/due_times.h"
#include "group/share_partition.h"

namespace eventlog::inline v1::internal {
namespace {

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
  Wait(previous.begin, previous.deliveries, DueOf(previous), is_lost);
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
        std::pair(delivery.deliveries, DueOf(delivery))) {
      return;
    }
  }
  PutBack(delivery);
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
  if (record.deliveries > 0 && !IsTaken(record)) {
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
  }
}

bool SharePartition::IsUnread(int64_t offset) const {
  bool is_unread = false;
  VisitUnfinished(offset, offset + 1, 1,
                  [&](int64_t, int64_t, const Record* record) { is_unread = record == nullptr; });
  return is_unread;
}

}  // namespace eventlog::inline v1::internal
