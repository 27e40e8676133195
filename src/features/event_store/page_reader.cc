#include "event_store/page_reader.h"

#include <algorithm>

#include "event_store/event_format.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::size_t kPageBytes = 16 << 20;
constexpr int64_t kMaxChunkRecords = 4096;

}  // namespace

void PageReader::Clear(EventPage* page) {
  page->events_.clear();
  page->records_.resize(1);
  page->records_.front().Clear();
  page->caught_up_ = false;
}

absl::Status PageReader::Read(const EventRange& range) {
  absl::Status status = ReadCurrent(range);
  if (status.ok()) return status;
  Clear(page_);
  page_->checkpoint_ = range.after;
  page_->next_ = range;
  return status;
}

absl::Status PageReader::ReadCurrent(const EventRange& range) {
  EVENTLOG_ASSIGN_OR_RETURN(StoreView view, store_->View());
  EVENTLOG_RETURN_IF_ERROR(mode_ == Mode::kPoll ? view.CheckPosition("the checkpoint", range.after)
                                                : view.CheckKept("after", range.after));
  EVENTLOG_RETURN_IF_ERROR(ReadAt(view, range));
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(StoreView now, store_->View());
    if (now.last_erasure == view.last_erasure) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_valid, Update(view, now, range));
    if (is_valid) return absl::OkStatus();
    view = std::move(now);
  }
}

// Reading the whole page again would never succeed while erasures keep beginning. So this drops the
// erased events and adds the newer ones, whose short range usually shows that nothing was removed.
absl::StatusOr<bool> PageReader::Update(const StoreView& view, const StoreView& now,
                                        const EventRange& range) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto erased, ErasuresBetween(store_->topic(), view, now));
  const std::size_t dropped = std::erase_if(page_->events_, [&erased](const EventView& event) {
    return IsEvent(*event.record_) && erased.Include(event);
  });
  const bool is_truncated = now.head <= view.head;  // by a repair
  if (is_truncated || (dropped > 0 && !page_->caught_up_)) {
    EVENTLOG_RETURN_IF_ERROR(ReadAt(now, range));
    return false;
  }
  const bool reaches_head = (range.backwards || page_->caught_up_) && range.before > view.head + 1;
  if (!reaches_head) return true;
  EventRange newer = range;
  newer.after = std::max(range.after, view.head);
  EVENTLOG_RETURN_IF_ERROR(range.backwards ? PrependNewer(now, newer) : AppendNewer(now, newer));
  page_->next_.limit = range.limit;
  if (range.backwards) page_->next_.after = range.after;
  return HasAllRecords(store_->topic(), view.head + 1, now.head + 1);
}

absl::Status PageReader::AppendNewer(const StoreView& view, EventRange newer) {
  const std::vector<EventView> older = std::exchange(page_->events_, {});
  newer.limit = std::max<int64_t>(newer.limit - std::ssize(older), 0);
  bytes_ = 0;
  for (const EventView& event : older) bytes_ += event.data().size();
  EVENTLOG_RETURN_IF_ERROR(Fill(view, newer));
  page_->events_.insert(page_->events_.begin(), older.begin(), older.end());
  return absl::OkStatus();
}

absl::Status PageReader::PrependNewer(const StoreView& view, const EventRange& newer) {
  std::vector<EventView>& events = page_->events_;
  const std::vector<EventView> older = std::exchange(events, {});
  const bool had_caught_up = page_->caught_up_;
  const int64_t older_next = page_->next_.before;
  bytes_ = 0;
  EVENTLOG_RETURN_IF_ERROR(Fill(view, newer));
  if (!page_->caught_up_) return absl::OkStatus();  // the newer events fill the page
  const int64_t kept = std::min<int64_t>(newer.limit - std::ssize(events), std::ssize(older));
  events.insert(events.end(), older.begin(), older.begin() + kept);
  const bool keeps_all = kept == std::ssize(older);
  page_->caught_up_ = keeps_all && had_caught_up;
  page_->next_.before = keeps_all ? older_next : events.back().position();
  return absl::OkStatus();
}

absl::Status PageReader::ReadAt(const StoreView& view, const EventRange& range) {
  Clear(page_);
  chunks_ = bytes_ = 0;
  return Fill(view, range);
}

absl::Status PageReader::Fill(const StoreView& view, const EventRange& range) {
  std::vector<EventView>& events = page_->events_;
  const int64_t end = std::min(range.before, view.head + 1);
  ManagedRead read = {.any = any_,
                      .begin = std::min(range.after, end - 1) + 1,
                      .end = end,
                      .max_records = std::min(range.limit, kMaxChunkRecords),
                      .backwards = range.backwards};
  view.SkipGaps(&read);
  while (read.begin < read.end && std::ssize(events) < range.limit && bytes_ < kPageBytes) {
    EVENTLOG_RETURN_IF_ERROR(ReadChunk(view, &read));
    view.SkipGaps(&read);
    // Doubling bounds the number of searches if few of the candidates match.
    read.max_records = std::min(2 * read.max_records, kMaxChunkRecords);
  }
  if (std::ssize(events) > range.limit) {
    events.erase(events.begin() + range.limit, events.end());
    if (range.backwards) {
      read.end = events.back().position();
    } else {
      read.begin = events.back().position() + 1;
    }
  }
  while (mode_ == Mode::kPoll && !events.empty()) {
    ManagedRead rest = {any_, read.begin, std::min(events.back().commit_position() + 1, read.end)};
    if (rest.begin >= rest.end) break;
    EVENTLOG_RETURN_IF_ERROR(ReadChunk(view, &rest));
    if (std::exchange(read.begin, rest.begin) == rest.begin) break;  // a repair has truncated it
  }
  page_->caught_up_ = read.begin >= read.end;
  page_->checkpoint_ = std::max(range.after, (range.backwards ? end : read.begin) - 1);
  if (const RestoreGap* const gap = view.GapAt(page_->checkpoint_)) {
    page_->checkpoint_ = gap->last_kept;  // `before` is in the gap
  }
  page_->next_ = range;
  if (range.backwards) {
    page_->next_.before = read.end;
  } else {
    page_->next_.after = page_->checkpoint_;
  }
  return absl::OkStatus();
}

absl::Status PageReader::ReadChunk(const StoreView& view, ManagedRead* read) {
  if (chunks_ == page_->records_.size()) page_->records_.emplace_back();
  ConsumerRecords& records = page_->records_[chunks_];
  EVENTLOG_RETURN_IF_ERROR(store_->topic().Read(read, &records));
  std::vector<EventView>& events = page_->events_;
  const std::ptrdiff_t before = std::ssize(events);
  for (const RecordView& record : records) {
    const bool is_returned = IsEvent(record)
                                 ? !view.unfinished.Include(EventView(&record))
                                 : mode_ == Mode::kPoll && ErasureIn(record).has_value();
    if (!is_returned) continue;
    events.push_back(EventView(&record));
    bytes_ += record.value().size();
  }
  if (read->backwards) std::reverse(events.begin() + before, events.end());
  if (std::ssize(events) > before) ++chunks_;
  return absl::OkStatus();
}

absl::StatusOr<int64_t> LastPosition(Store* store, const StoreView& view,
                                     absl::Span<const RecordSelector> any, int64_t after) {
  EventPage page;
  EVENTLOG_RETURN_IF_ERROR(
      PageReader(store, any, &page).ReadAt(view, {.after = after, .limit = 1, .backwards = true}));
  return page.empty() ? -1 : page[0].position();
}

}  // namespace eventlog::inline v1::event_store_internal
