#include "event_store/stored_command.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/validation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

std::string SubjectOfNew(const NewEvent& event) {
  return SubjectOf(event.stream, {event.tags.begin(), event.tags.end()});
}

}  // namespace

absl::StatusOr<std::optional<StoredCommand>> StoredCommand::Find(const Store& store,
                                                                 std::string_view id) {
  if (id.empty()) return std::nullopt;
  const RecordSelector selector = {Header{kCommandHeader, id}};
  ManagedRead read = {.any = {&selector, 1}};
  ConsumerRecords found;
  // During the first pass, an erasure may move the ID from its event to the end of the topic.
  for (int pass = 0; pass < 2; ++pass, read.end = INT64_MAX) {
    EVENTLOG_RETURN_IF_ERROR(store.topic().Read(&read, &found));
    if (!found.empty()) return StoredCommand(store, id, found[0]);
  }
  return std::nullopt;
}

StoredCommand::StoredCommand(const Store& store, std::string_view id, const RecordView& record)
    : store_(&store),
      id_(id),
      position_(NumberIn(record.headers(), kPositionHeader).value_or(record.offset())),
      first_position_(std::min(CommitOf(record).first, position_)),
      digest_(SubjectDigestIn(record)),
      may_be_complete_(IsEvent(record) && !record.headers().Last(kImportedHeader).has_value()) {}

bool StoredCommand::has_events() const { return digest_ != kNoSubject; }

bool StoredCommand::EndsOutside(std::string_view stream) const {
  return has_events() && !digest_.empty() && digest_ != SubjectDigest(id_, SubjectOf(stream, {}));
}

absl::StatusOr<bool> StoredCommand::Covers(const std::vector<NewEvent>& events,
                                           Compare compare) const {
  if (events.empty() || digest_.empty()) return true;
  const auto key = [compare](std::string subject, std::string_view type) {
    return std::pair(std::move(subject), std::string(compare == Compare::kSubjects ? "" : type));
  };
  std::multiset<std::pair<std::string, std::string>> stored;
  const auto add = [&](const RecordView& record) {
    const EventView event = PageReader::ViewOf(record);
    if (IsEvent(record)) stored.insert(key(SubjectOf(event.stream(), event.tags()), event.type()));
    return absl::OkStatus();
  };
  if (may_be_complete_) {
    const RecordSelector all;
    EVENTLOG_RETURN_IF_ERROR(
        ForEachRecord(store_->topic(), {{&all, 1}, first_position_, position_ + 1}, add));
  }
  if (std::ssize(stored) <= position_ - first_position_) {
    return std::any_of(events.begin(), events.end(), [this](const NewEvent& event) {
      return SubjectDigest(id_, SubjectOfNew(event)) == digest_;
    });
  }
  return std::all_of(events.begin(), events.end(), [&](const NewEvent& event) {
    const auto take = [&, subject = SubjectOfNew(event)](const std::string& type) {
      const auto found = stored.find(key(subject, type));
      if (found == stored.end()) return false;
      // Without types, the number of events may differ too.
      if (compare == Compare::kSubjectsAndTypes) stored.erase(found);
      return true;
    };
    return take(event.type) ||
           std::any_of(event.former_types.begin(), event.former_types.end(), take);
  });
}

// It names no stored stream, which may be another user's, or hidden by an erasure.
absl::Status StoredCommand::ReuseError() const {
  return internal::WithActualOffset(
      Invalid(fmt::format(
          "cannot append to {}: the command ID {} belongs to the commit at position {}, whose "
          "events have other streams, types or tags; give each command its own ID, and repeat a "
          "command with the same stream names",
          store_->name(), Quoted(id_), position_)),
      position_);
}

}  // namespace eventlog::inline v1::event_store_internal
