#include "event_store/store_view.h"

#include <algorithm>
#include <utility>

#include "event_store/event_format.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {

void ErasureNotices::Add(const Erasure& erasure, int64_t position) {
  (erasure.tag.empty() ? streams[erasure.stream] : tags[erasure.tag]) = position;
}

bool ErasureNotices::Include(const EventView& event) const {
  const auto erases = [&event](const Notices& notices, std::string_view name) {
    const auto notice = notices.find(name);
    return notice != notices.end() && notice->second > event.position();
  };
  bool includes = erases(streams, event.stream());
  for (const std::string_view tag : event.tags()) includes = includes || erases(tags, tag);
  return includes;
}

std::vector<Erasure> ErasureNotices::List() const {
  std::vector<Erasure> list;
  list.reserve(streams.size() + tags.size());
  for (const auto& [stream, notice] : streams) list.push_back({.stream = stream});
  for (const auto& [tag, notice] : tags) list.push_back({.tag = tag});
  return list;
}

absl::StatusOr<ErasureNotices> ErasuresBetween(const ManagedTopic& topic, const StoreView& earlier,
                                               const StoreView& later) {
  const RecordSelector started = {kErasureStarted};
  ErasureNotices found;
  const auto add = [&found](const RecordView& notice) {
    if (const auto erasure = ErasureIn(notice)) found.Add(*erasure, notice.offset());
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(
      ForEachRecord(topic, {{&started, 1}, earlier.head + 1, later.head + 1}, add));
  return found;
}

absl::StatusOr<StoreView> ViewTracker::Current(int64_t commit_end) {
  StoreView view;
  {
    const internal::MutexLock lock(&mutex_);
    view = newest_;
  }
  // The writer publishes a commit as a whole. Other processes can find its first records in a
  // segment before they find the rest in the journal.
  const bool sees_whole_commits = log_.is_owner();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, topic_.EndOffset());
  int64_t head = end - 1;
  if (head == view.head) return view;
  const bool is_truncated = head < view.head;  // by a repair in another process
  if (is_truncated) view = {};
  if (!sees_whole_commits && end > commit_end) {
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
  const RecordSelector erasures[] = {{kErasureStarted}, {kErasureFinished}};
  const int64_t known = std::exchange(view->head, head);
  std::shared_ptr<ErasureNotices> changed;
  const auto apply = [&](const RecordView& record) {
    if (changed == nullptr) {
      changed = std::make_shared<ErasureNotices>();
      if (view->unfinished != nullptr) *changed = *view->unfinished;
    }
    if (const std::optional<Erasure> erasure = ErasureIn(record)) {
      view->last_erasure = record.offset();
      changed->Add(*erasure, record.offset());
    } else if (const auto finished = NumberIn(record.headers(), kPositionHeader)) {
      if (*finished == view->last_erasure) {
        view->tombstones_end = NumberIn(record.headers(), kTombstonesHeader).value_or(INT64_MAX);
      }
      for (auto* const notices : {&changed->streams, &changed->tags}) {
        std::erase_if(*notices, [&](const auto& notice) { return notice.second <= *finished; });
      }
    }
    view->unfinished = changed->streams.empty() && changed->tags.empty() ? nullptr : changed;
    return absl::OkStatus();
  };
  return ForEachRecord(topic_, {erasures, known + 1, head + 1}, apply);
}

}  // namespace eventlog::inline v1::event_store_internal
