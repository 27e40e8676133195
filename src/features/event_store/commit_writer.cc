#include "event_store/commit_writer.h"

#include <utility>

#include "base/error.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/stream_version.h"
#include "event_store/validation.h"
#include "eventlog/internal/typed_events.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

absl::Status Conflict(std::string_view message, int64_t actual) {
  return internal::WithActualOffset(internal::MakeError(ErrorReason::kConflict, message), actual);
}

std::string VersionText(int64_t version) {
  return version == kNoStream ? "no events" : fmt::format("version {}", version);
}

}  // namespace

absl::Status CheckStreamVersion(std::string_view stream, int64_t version, int64_t expected) {
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("expected_version", expected, kAnyVersion));
  if (expected == kAnyVersion || version == expected) return absl::OkStatus();
  return Conflict(fmt::format("stream {} has {}, but the append expected {}", Quoted(stream),
                              VersionText(version), VersionText(expected)),
                  version);
}

absl::StatusOr<CommitResult> CommitWriter::Write(StoreView view) {
  EVENTLOG_RETURN_IF_ERROR(Validate());
  const EncodedCommit commit(events_, options_.command_id);
  const std::vector<RecordSelector> dependencies = Dependencies();
  for (;;) {
    absl::Status status = CheckConditions(view);
    EVENTLOG_ASSIGN_OR_RETURN(auto earlier, StoredCommand::Find(*store_, options_.command_id));
    if (earlier.has_value()) return Repeat(*earlier);
    EVENTLOG_RETURN_IF_ERROR(status);
    const absl::StatusOr<int64_t> written =
        store_->topic().Write({commit.records(), dependencies, view.head + 1, options_.with});
    if (written.ok()) return CommitResult{std::max(*written, view.head)};
    status = written.status();
    if (ReasonOf(status) != ErrorReason::kConflict || FailedIndex(status) != with_size()) {
      // A concurrent repetition of the command may have invalidated `with`.
      if (FailedIndex(status).value_or(SIZE_MAX) < with_size()) {
        EVENTLOG_ASSIGN_OR_RETURN(earlier, StoredCommand::Find(*store_, options_.command_id));
        if (earlier.has_value()) return Repeat(*earlier);
      }
      return OfWrite(status);
    }
    EVENTLOG_ASSIGN_OR_RETURN(view, store_->View(ActualOffset(status).value_or(0)));
  }
}

absl::StatusOr<CommitResult> CommitWriter::Repeat(const StoredCommand& earlier) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_repetition,
                            earlier.Covers(events_, StoredCommand::Compare::kSubjectsAndTypes));
  if (is_repetition) return earlier.result();
  has_reused_id_ = true;
  return earlier.ReuseError();
}

bool CommitWriter::IsConditionConflict(const absl::Status& error) const {
  const std::size_t index = FailedIndex(error).value_or(SIZE_MAX);
  return ReasonOf(error) == ErrorReason::kConflict && index >= events_.size() &&
         index < events_.size() + options_.conditions.size();
}

absl::Status CommitWriter::Validate() const {
  for (std::size_t i = 0; i < events_.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(OfEvent(CheckEvent(events_[i]), i));
  }
  for (std::size_t i = 0; i < options_.conditions.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(
        OfCondition(CheckQuery(options_.conditions[i].fail_if_events_match), i));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the command ID", options_.command_id));
  // A follower would otherwise report conflicts, or the absence of them, from stale data.
  return store_->log().CheckWritable();
}

std::vector<RecordSelector> CommitWriter::Dependencies() const {
  std::vector<RecordSelector> all;
  for (const NewEvent& event : events_) {
    if (event.expected_version != kAnyVersion) all.push_back(SelectorOfStream(event.stream));
  }
  for (const EventCondition& condition : options_.conditions) {
    for (RecordSelector& selector : SelectorsOf(condition.fail_if_events_match)) {
      all.push_back(std::move(selector));
    }
  }
  if (!all.empty()) all.push_back({kErasureStarted});
  if (!options_.command_id.empty()) all.push_back({Header{kCommandHeader, options_.command_id}});
  return all;
}

absl::Status CommitWriter::CheckConditions(const StoreView& view) const {
  for (std::size_t i = 0; i < options_.conditions.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(OfCondition(CheckCondition(view, options_.conditions[i]), i));
  }
  for (std::size_t i = 0; i < events_.size(); ++i) {
    EVENTLOG_RETURN_IF_ERROR(OfEvent(CheckVersion(view, events_[i]), i));
  }
  return absl::OkStatus();
}

absl::Status CommitWriter::CheckCondition(const StoreView& view,
                                          const EventCondition& condition) const {
  EVENTLOG_RETURN_IF_ERROR(view.CheckPosition("after", condition.after));
  if (condition.after == view.head) return absl::OkStatus();
  if (condition.fail_if_erased && view.last_erasure > condition.after) {
    return Conflict(fmt::format("an erasure began at position {}, after {}", view.last_erasure,
                                condition.after),
                    view.last_erasure);
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      const int64_t match,
      LastPosition(store_, view, SelectorsOf(condition.fail_if_events_match), condition.after));
  if (match < 0) return absl::OkStatus();
  return Conflict(
      fmt::format("the event at position {} matches, and is after {}", match, condition.after),
      match);
}

absl::Status CommitWriter::CheckVersion(const StoreView& view, const NewEvent& event) const {
  if (event.expected_version == kAnyVersion) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t last, LastPositionOf(store_, view, event.stream));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t version, VersionOf(*store_, view, event.stream, last));
  return CheckStreamVersion(event.stream, version, event.expected_version);
}

absl::Status CommitWriter::OfEvent(const absl::Status& error, std::size_t index) const {
  if (error.ok()) return error;
  return internal::WithFailedIndex(
      internal::Annotate(error,
                         fmt::format("cannot append to {}: event {}", store_->name(), index)),
      index);
}

absl::Status CommitWriter::OfCondition(const absl::Status& error, std::size_t index) const {
  if (error.ok()) return error;
  return internal::WithFailedIndex(
      internal::Annotate(error,
                         fmt::format("cannot append to {}: condition {}", store_->name(), index)),
      events_.size() + index);
}

absl::Status CommitWriter::OfWrite(const absl::Status& error) const {
  const std::optional<std::size_t> index = FailedIndex(error);
  if (!index.has_value()) return error;
  if (*index > with_size()) return OfEvent(error, *index - with_size() - 1);
  return internal::WithFailedIndex(error, events_.size() + options_.conditions.size() + *index);
}

}  // namespace eventlog::inline v1::event_store_internal
