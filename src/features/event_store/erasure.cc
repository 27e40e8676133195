#include "event_store/erasure.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/stream_version.h"
#include "event_store/validation.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

// Limits memory, and the size of a guest's request.
constexpr std::size_t kEventsPerRemoval = 1 << 20;
// Below the minimum of max_write_bytes, because the owner's limit may differ from a guest's.
constexpr std::size_t kBytesPerWrite = 60 << 10;
constexpr std::size_t kOwnRecordOverheadBytes = 112;

// Performs steps 2 and 3.
class EventRemover {
 public:
  EventRemover(Store* store, const ConsumerGroupMetadata& lock) : store_(store), lock_(lock) {}

  absl::Status DeleteSnapshot(std::string_view stream) {
    if (stream.empty() || !streams_.emplace(stream).second) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(store_->snapshots().DeleteIn(&tombstones_, stream));
    return WriteIfAbove(kBytesPerWrite);
  }

  // Call it before Add, for each event that the notice of a tag erases.
  absl::Status ChangeVersion(const StoreView& view, std::string_view stream, int64_t notice) {
    if (stream.empty() || std::exchange(notices_[std::string(stream)], notice) == notice) {
      return absl::OkStatus();
    }
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t last, LastPositionOf(store_, view, stream));
    if (last == kNoStream || last > notice) return absl::OkStatus();
    records_.push_back(VersionRecord(last, notice));
    record_bytes_ += kOwnRecordOverheadBytes;
    return absl::OkStatus();
  }

  absl::Status Add(const RecordView& event) {
    EVENTLOG_RETURN_IF_ERROR(DeleteSnapshot(event.key()));
    if (const auto id = event.headers().Last(kCommandHeader)) {
      records_.push_back(CommandRecord(*id, event.offset(), SubjectDigestIn(event)));
      record_bytes_ += id->size() + kOwnRecordOverheadBytes;
    }
    positions_.push_back(event.offset());
    return positions_.size() < kEventsPerRemoval ? WriteIfAbove(kBytesPerWrite) : Flush();
  }

  absl::Status Flush() {
    streams_.clear();
    notices_.clear();
    std::sort(positions_.begin(), positions_.end());
    positions_.erase(std::unique(positions_.begin(), positions_.end()), positions_.end());
    EVENTLOG_RETURN_IF_ERROR(WriteIfAbove(0));
    EVENTLOG_RETURN_IF_ERROR(store_->snapshots().EraseDeleted());
    return store_->topic().Erase(std::exchange(positions_, {}));
  }

 private:
  absl::Status WriteIfAbove(std::size_t bytes) {
    if (record_bytes_ + tombstones_.bytes() <= bytes) return absl::OkStatus();
    const std::vector<ProducerRecord> views(records_.begin(), records_.end());
    tombstones_.ExpectMembership(lock_);
    EVENTLOG_RETURN_IF_ERROR(store_->topic().Write({.records = views, .with = &tombstones_}));
    tombstones_.Clear();
    records_.clear();
    record_bytes_ = 0;
    return absl::OkStatus();
  }

  Store* const store_;
  const ConsumerGroupMetadata& lock_;
  std::unordered_set<std::string> streams_;           // whose snapshots are deleted
  std::unordered_map<std::string, int64_t> notices_;  // the last of ChangeVersion, by stream
  WriteBatch tombstones_;
  std::vector<Record> records_;
  std::size_t record_bytes_ = 0;
  std::vector<int64_t> positions_;
};

absl::Status TryFinishErasures(Store* store, const ConsumerGroupMetadata& lock) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store->View());
  if (view.unfinished.empty()) return absl::OkStatus();
  const ErasureNotices notices = view.unfinished.All();
  EventRemover remover(store, lock);
  const auto remove = [&](const Erasure& erasure, int64_t notice) {
    const RecordSelector selector = SelectorOfErasure(erasure);
    return ForEachRecord(store->topic(), {{&selector, 1}, 0, notice}, [&](const RecordView& event) {
      if (!erasure.tag.empty()) {
        EVENTLOG_RETURN_IF_ERROR(remover.ChangeVersion(view, event.key(), notice));
      }
      return remover.Add(event);
    });
  };
  for (const auto& [stream, notice] : notices.streams) {
    // A repair may have removed all events of the stream, and left its snapshot.
    EVENTLOG_RETURN_IF_ERROR(remover.DeleteSnapshot(stream));
    EVENTLOG_RETURN_IF_ERROR(remove({.stream = stream}, notice.position));
  }
  for (const auto& [tag, notice] : notices.tags) {
    EVENTLOG_RETURN_IF_ERROR(remove({.tag = tag}, notice.position));
  }
  EVENTLOG_RETURN_IF_ERROR(remover.Flush());
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t tombstones_end, store->snapshots().EndOffset());
  const Record finished = {.headers =
                               Headers({kErasureFinished,
                                        {kPositionHeader, std::to_string(view.last_erasure)},
                                        {kTombstonesHeader, std::to_string(tombstones_end)}})};
  WriteBatch fence;
  return store->topic()
      .Write({.records = {finished}, .with = &fence.ExpectMembership(lock)})
      .status();
}

// Returns a lock that only avoids duplicate work. It is the membership of an exclusive group, which
// ends when its process exits. Fails with kGroupActive after `timeout`.
absl::StatusOr<Consumer> LockErasures(Store* store, absl::Duration timeout) {
  constexpr absl::Duration kPause = absl::Milliseconds(10);
  for (;; timeout -= kPause) {
    auto lock = store->log().NewConsumer({.group = store->name() + ".erasure"});
    if (ReasonOf(lock.status()) != ErrorReason::kGroupActive || timeout < kPause ||
        internal::IsInterrupted()) {
      return lock;
    }
    internal::UncancellableSleep(kPause);
  }
}

enum class IfLocked { kContinue, kReturn };

// Retries if the cache topic is deleted concurrently, or if the lock is lost in an owner failover.
absl::Status FinishErasures(Store* store, absl::Duration lock_timeout, IfLocked if_locked) {
  constexpr int kMaxAttempts = 5;
  for (int attempts = 1;; ++attempts) {
    const absl::StatusOr<Consumer> lock = LockErasures(store, lock_timeout);
    if (ReasonOf(lock.status()) == ErrorReason::kGroupActive && if_locked == IfLocked::kReturn) {
      return lock.status();
    }
    absl::Status status =
        TryFinishErasures(store, lock.ok() ? lock->GroupMetadata() : ConsumerGroupMetadata());
    const bool may_succeed = ReasonOf(status) == ErrorReason::kUnknownTopic ||
                             ReasonOf(status) == ErrorReason::kGroupActive;
    if (!may_succeed || attempts == kMaxAttempts) return status;
  }
}

absl::StatusOr<std::vector<Record>> NoticesOf(const std::vector<Erasure>& erasures) {
  std::vector<Record> notices;
  for (const Erasure& erasure : erasures) {
    absl::StatusOr<Record> notice = NoticeOf(erasure);
    if (!notice.ok()) return internal::WithFailedIndex(notice.status(), notices.size());
    notices.push_back(*std::move(notice));
  }
  return notices;
}

absl::StatusOr<int64_t> AppendNotices(Store* store, const std::vector<Record>& notices) {
  EVENTLOG_RETURN_IF_ERROR(store->topic().CheckErasable());
  store->reservations().AwaitAll();
  const std::vector<ProducerRecord> views(notices.begin(), notices.end());
  absl::StatusOr<int64_t> position = store->topic().Write({.records = views});
  if (ReasonOf(position.status()) != ErrorReason::kRecordTooLarge) return position;
  return internal::Annotate(
      position.status(),
      fmt::format("cannot erase {} names in one call; split the list", notices.size()));
}

// Counts the events in (after, view.head] that `view` shows and an erasure includes.
absl::StatusOr<int64_t> CountEvents(Store* store, const StoreView& view,
                                    const std::vector<Erasure>& erasures, int64_t after) {
  std::vector<RecordSelector> any;
  any.reserve(erasures.size());
  for (const Erasure& erasure : erasures) any.push_back(SelectorOfErasure(erasure));
  int64_t count = 0;
  EventPage page;
  for (EventRange range = {.after = after}; !page.caught_up(); range = page.next()) {
    EVENTLOG_RETURN_IF_ERROR(PageReader(store, any, &page).ReadAt(view, range));
    count += std::ssize(page);
  }
  return count;
}

}  // namespace

absl::StatusOr<int64_t> EraseEvents(Store* store, const std::vector<Erasure>& erasures) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Record> notices, NoticesOf(erasures));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t position, AppendNotices(store, notices));
  EVENTLOG_RETURN_IF_ERROR(RemoveHiddenEvents(store));
  return position;
}

absl::StatusOr<HiddenEvents> HideEvents(Store* store, const std::vector<Erasure>& erasures,
                                        absl::Duration remove_within) {
  if (remove_within < absl::ZeroDuration() || remove_within == absl::InfiniteDuration()) {
    return Invalid("remove_within must be finite, and 0 or more");
  }
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<Record> notices, NoticesOf(erasures));
  EVENTLOG_RETURN_IF_ERROR(store->topic().CheckErasable());
  const int64_t deadline_ms = absl::ToUnixMillis(store->clock()->Now() + remove_within);
  for (Record& notice : notices) notice.headers.Add(kDeadlineHeader, std::to_string(deadline_ms));
  // Count first, because any process may remove the events as soon as they are hidden.
  EVENTLOG_ASSIGN_OR_RETURN(StoreView view, store->View());
  HiddenEvents hidden;
  EVENTLOG_ASSIGN_OR_RETURN(hidden.events, CountEvents(store, view, erasures, kStartPosition));
  EVENTLOG_ASSIGN_OR_RETURN(hidden.position, AppendNotices(store, notices));
  const int64_t counted = std::exchange(view.head, hidden.position);
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t newer, CountEvents(store, view, erasures, counted));
  hidden.events += newer;
  return hidden;
}

absl::Status RemoveHiddenEvents(Store* store) {
  EVENTLOG_RETURN_IF_ERROR(store->topic().CheckErasable());
  // Continue without the lock eventually, because its holder may be suspended.
  const absl::Status finished = FinishErasures(store, absl::Seconds(5), IfLocked::kContinue);
  if (finished.ok()) return finished;
  return internal::Annotate(
      finished, fmt::format("the erased events of {} are hidden, but may remain on disk until a "
                            "retry succeeds",
                            store->name()));
}

absl::Status ResumeErasures(Store* store) {
  // The owner may need a moment to notice that the previous holder was killed.
  return FinishErasures(store, absl::Milliseconds(250), IfLocked::kReturn);
}

}  // namespace eventlog::inline v1::event_store_internal
