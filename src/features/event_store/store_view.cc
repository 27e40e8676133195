#include "event_store/store_view.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "event_store/event_format.h"
#include "event_store/validation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {

const RestoreGap* StoreView::GapAt(int64_t position) const {
  const auto gap = std::find_if(gaps.begin(), gaps.end(), [position](const RestoreGap& each) {
    return each.last_kept < position && position < each.marker;
  });
  return gap == gaps.end() ? nullptr : &*gap;
}

absl::Status StoreView::CheckKept(std::string_view what, int64_t position) const {
  const RestoreGap* const gap = GapAt(position);
  if (gap == nullptr) return absl::OkStatus();
  return internal::WithActualOffset(
      internal::MakeError(ErrorReason::kLogTruncated,
                          fmt::format("{} is {}, but a restore has discarded the events after "
                                      "position {}; rebuild what was derived from them",
                                      what, position, gap->last_kept)),
      gap->last_kept);
}

absl::Status StoreView::CheckPosition(std::string_view what, int64_t position) const {
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast(what, position, kStartPosition));
  if (position <= head) return CheckKept(what, position);
  return internal::WithActualOffset(
      internal::MakeError(ErrorReason::kBeyondHighWatermark,
                          fmt::format("{} is {}, but the store ends at position {}; it belongs to "
                                      "another store, or this one was restored",
                                      what, position, head)),
      head);
}

void StoreView::SkipGaps(ManagedRead* read) const {
  for (std::size_t i = 0; i < gaps.size(); ++i) {
    const RestoreGap& gap = gaps[read->backwards ? gaps.size() - 1 - i : i];
    const int64_t next = read->backwards ? read->end - 1 : read->begin;
    if (read->begin >= read->end || next <= gap.last_kept || next > gap.marker) continue;
    if (read->backwards) {
      read->end = std::max(gap.last_kept + 1, read->begin);
    } else {
      read->begin = std::min(gap.marker + 1, read->end);
    }
  }
}

absl::StatusOr<ErasureNotices> ErasuresBetween(const ManagedTopic& topic, const StoreView& earlier,
                                               const StoreView& later) {
  const RecordSelector started = {kErasureStarted};
  ErasureNotices found;
  const auto add = [&found](const RecordView& notice) {
    if (const auto erasure = ErasureIn(notice)) found.Add(*erasure, {notice.offset()});
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(
      ForEachRecord(topic, {{&started, 1}, earlier.head + 1, later.head + 1}, add));
  return found;
}

absl::StatusOr<bool> HasAllRecords(const ManagedTopic& topic, int64_t begin, int64_t end) {
  const RecordSelector all;
  int64_t missing = end - begin;
  EVENTLOG_RETURN_IF_ERROR(ForEachRecord(topic, {{&all, 1}, begin, end}, [&](const RecordView&) {
    --missing;
    return absl::OkStatus();
  }));
  return missing <= 0;
}

absl::StatusOr<StoreView> ViewTracker::Current(int64_t commit_end) {
  StoreView view;
  {
    const internal::MutexLock lock(&mutex_);
    view = newest_;
  }
  // The writer publishes a commit as a whole. Other processes can find its first records in a
  // segment before they find the rest in the journal.
  const bool was_owner = log_.is_owner();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, topic_.EndOffset());
  int64_t head = end - 1;
  if (head == view.head) return view;
  const bool is_truncated = head < view.head;  // by a repair in another process
  if (is_truncated) view = {};
  if (end > commit_end && !(was_owner && log_.is_owner())) {
    EVENTLOG_ASSIGN_OR_RETURN(head, LastCompleteCommit(head));
    head = std::max({head, view.head, commit_end - 1});
  }
  EVENTLOG_RETURN_IF_ERROR(Advance(head, &view));
  const internal::MutexLock lock(&mutex_);
  if (is_truncated || view.head > newest_.head) newest_ = view;
  return view;
}

absl::StatusOr<int64_t> ViewTracker::LastCompleteCommit(int64_t position) const {
  const RecordSelector all;
  ManagedRead read = {.any = {&all, 1}, .begin = position, .end = position + 1};
  ConsumerRecords last;
  EVENTLOG_RETURN_IF_ERROR(topic_.Read(&read, &last));
  if (last.empty()) return position;
  const CommitBounds commit = CommitOf(last[0]);
  return commit.last == position ? position : commit.first - 1;
}

absl::Status ViewTracker::Advance(int64_t head, StoreView* view) const {
  const RecordSelector own[] = {{kErasureStarted}, {kErasureFinished}, {kRestoredHeader}};
  const int64_t known = std::exchange(view->head, head);
  ErasureNotices added;
  const auto apply = [&](const RecordView& record) {
    const std::optional<int64_t> position = NumberIn(record.headers(), kPositionHeader);
    if (const std::optional<Erasure> erasure = ErasureIn(record)) {
      view->last_erasure = record.offset();
      const absl::Time deadline = DeadlineIn(record);
      added.Add(*erasure, {record.offset(), deadline, RemovalStart(record.timestamp(), deadline)});
    } else if (record.headers().Last(kRestoredHeader.key).has_value()) {
      view->gaps.push_back({position.value_or(kStartPosition), record.offset()});
    } else if (position.has_value()) {
      if (*position == view->last_erasure) {
        view->tombstones_end = NumberIn(record.headers(), kTombstonesHeader).value_or(INT64_MAX);
      }
      view->unfinished.Add(std::exchange(added, {}));
      view->unfinished.Finish(*position);
    }
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(ForEachRecord(topic_, {own, known + 1, head + 1}, apply));
  view->unfinished.Add(std::move(added));
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
