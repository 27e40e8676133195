#include "event_store/archive.h"

#include <set>
#include <utility>

#include "base/error.h"
#include "event_store/command_attempt.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/store_identity.h"
#include "event_store/stored_command.h"
#include "event_store/stream_version.h"
#include "event_store/validation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::size_t kBytesPerImportWrite = 1 << 20;
constexpr std::size_t kRecordOverheadBytes = 64;
constexpr int64_t kMaxUnusedPositions = 1 << 29;  // less than a restore skips

std::optional<ArchiveEntry> VisibleEntry(const RecordView& record, const StoreView& view) {
  const EventView event = PageReader::ViewOf(record);
  if (IsEvent(record) && !view.unfinished.Include(event)) return EntryOf(event);
  ArchiveEntry entry = {record.offset(), record.timestamp()};
  const std::optional<int64_t> position = NumberIn(record.headers(), kPositionHeader);
  if (!event.command_id().empty()) {
    entry.content =
        ArchivedCommand{std::string(event.command_id()), position, SubjectDigestIn(record)};
  } else if (const auto last_event = NumberIn(record.headers(), kOutdatedHeader)) {
    entry.content = ArchivedVersion{*last_event, position.value_or(0)};
  } else if (std::optional<Erasure> erasure = ErasureIn(record)) {
    entry.content = *std::move(erasure);
  } else if (record.headers().Last(kRestoredHeader.key).has_value()) {
    entry.content = ArchivedRestore{position.value_or(kStartPosition)};
  } else {
    return std::nullopt;
  }
  return entry;
}

// Adds the streams of the hidden events to `hiding`.
absl::Status ExportFrom(int64_t begin, Store* store, const StoreView& view,
                        std::set<std::string>* hiding,
                        absl::FunctionRef<absl::Status(const ArchiveEntry&)> visit) {
  const RecordSelector all;
  const auto export_record = [&](const RecordView& record) {
    if (!record.key().empty() && view.unfinished.Include(PageReader::ViewOf(record))) {
      hiding->emplace(record.key());
    }
    const std::optional<ArchiveEntry> entry = VisibleEntry(record, view);
    return entry.has_value() ? visit(*entry) : absl::OkStatus();
  };
  for (const RestoreGap& gap : view.gaps) {
    if (gap.marker < begin) continue;
    EVENTLOG_RETURN_IF_ERROR(
        ForEachRecord(store->topic(), {{&all, 1}, begin, gap.last_kept + 1}, export_record));
    begin = gap.marker;
  }
  return ForEachRecord(store->topic(), {{&all, 1}, begin, view.head + 1}, export_record);
}

// The import lacks the hidden events, from which the versions of their streams are derived.
absl::Status ExportVersions(const std::set<std::string>& streams, Store* store,
                            const StoreView& view,
                            absl::FunctionRef<absl::Status(const ArchiveEntry&)> visit) {
  int64_t position = view.head;
  for (const std::string& stream : streams) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t last, LastPositionOf(store, view, stream));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t version, VersionOf(*store, view, stream, last));
    if (version == last) continue;
    EVENTLOG_RETURN_IF_ERROR(
        visit({++position, store->clock()->Now(), ArchivedVersion{last, version}}));
  }
  return absl::OkStatus();
}

}  // namespace

ArchiveEntry EntryOf(const EventView& event) {
  ArchivedEvent archived = {{.stream = std::string(event.stream()),
                             .type = std::string(event.type()),
                             .data = std::string(event.data()),
                             .schema_version = event.schema_version(),
                             .metadata = event.metadata()},
                            std::string(event.command_id()),
                            event.commit_position()};
  for (const std::string_view tag : event.tags()) archived.event.tags.emplace_back(tag);
  return {event.position(), event.timestamp(), std::move(archived)};
}

absl::Status ExportStore(const EventStore& store,
                         absl::FunctionRef<absl::Status(const ArchiveEntry&)> visit) {
  Store* const state = Store::Of(store).get();
  EVENTLOG_RETURN_IF_ERROR(CheckUsable(state));
  EVENTLOG_ASSIGN_OR_RETURN(StoreView view, state->View());
  EVENTLOG_ASSIGN_OR_RETURN(const StoreIdentity identity, IdentityOf(state));
  EVENTLOG_RETURN_IF_ERROR(visit({.content = ArchiveBegin{!view.gaps.empty(), identity.id}}));
  std::set<std::string> hiding;
  // An erasure moves the command IDs of its events to the end of the store. So the export continues
  // with the newer records until no record is removed from a range while it reads that range.
  for (int64_t begin = 0;;) {
    EVENTLOG_RETURN_IF_ERROR(ExportFrom(begin, state, view, &hiding, visit));
    EVENTLOG_ASSIGN_OR_RETURN(StoreView now, state->View());
    if (view.unfinished.empty() && now.last_erasure == view.last_erasure) break;
    if (begin > 0) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_all,
                                HasAllRecords(state->topic(), begin, view.head + 1));
      if (has_all) break;
    }
    begin = view.head + 1;
    view = std::move(now);
  }
  EVENTLOG_RETURN_IF_ERROR(ExportVersions(hiding, state, view, visit));
  return visit({.position = view.head, .content = ArchiveEnd()});
}

StoreImporter::StoreImporter(const EventStore& store, int64_t end)
    : store_(Store::Of(store)), written_(end) {}

absl::Status StoreImporter::Add(const ArchiveEntry& entry) {
  if (const auto* const begin = std::get_if<ArchiveBegin>(&entry.content)) {
    return CheckStoreId(begin->store_id);
  }
  if (std::holds_alternative<ArchiveEnd>(entry.content)) {
    exported_head_ = entry.position;
    return FillUpTo(std::max(entry.position.value_or(kStartPosition), end() - 1) + 1);
  }
  if (const auto* const restore = std::get_if<ArchivedRestore>(&entry.content)) {
    return FillUpTo(restore->last_kept + 1);
  }
  EVENTLOG_RETURN_IF_ERROR(FillUpTo(entry.position.value_or(end())));
  Record record;
  if (const auto* const archived = std::get_if<ArchivedEvent>(&entry.content)) {
    EVENTLOG_ASSIGN_OR_RETURN(record, RecordOf(*archived, end()));
  } else if (const auto* const command = std::get_if<ArchivedCommand>(&entry.content)) {
    EVENTLOG_RETURN_IF_ERROR(CheckName("the command ID", command->id));
    record = CommandRecord(command->id, command->result.value_or(end()), command->subject_digest);
  } else if (const auto* const changed = std::get_if<ArchivedVersion>(&entry.content)) {
    record = VersionRecord(changed->last_event, changed->version);
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(record, NoticeOf(std::get<Erasure>(entry.content)));
    // Otherwise, opening the store during the import would finish it, which appends records.
    const absl::Time deadline = store_->clock()->Now() + absl::Hours(24);
    record.headers.Add(kDeadlineHeader, std::to_string(absl::ToUnixMillis(deadline)));
  }
  if (entry.time.has_value()) record.timestamp = *entry.time;
  return Append(std::move(record));
}

absl::StatusOr<Record> StoreImporter::RecordOf(const ArchivedEvent& archived, int64_t position) {
  const NewEvent& event = archived.event;
  EVENTLOG_RETURN_IF_ERROR(CheckEvent(event));
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the command ID", archived.command_id));
  EVENTLOG_RETURN_IF_ERROR(CheckUnused(archived.command_id));
  const int64_t last = archived.commit_position.value_or(position);
  if (last < position || last - position > kMaxUnusedPositions) {
    return Invalid(fmt::format("its commit cannot end at position {}", last));
  }
  if (position <= commit_last_ && last != commit_last_) {
    return Invalid(fmt::format("it is inside the commit that ends at position {}", commit_last_));
  }
  if (std::exchange(commit_last_, last) != last) commit_first_ = position;
  Record record = {.value = event.data, .headers = HeadersOf(event)};
  if (!event.stream.empty()) record.key = event.stream;
  if (commit_first_ != last) {
    record.headers.Add(kCommitHeader, fmt::format("{}/{}", position - commit_first_ + 1,
                                                  last - commit_first_ + 1));
  }
  if (!archived.command_id.empty()) {
    record.headers.Add(kCommandHeader, archived.command_id);
    record.headers.Add(kImportedHeader, "");  // the input may lack events of the command
  }
  return record;
}

// An ArchivedCommand may repeat an ID, because an erasure copies the IDs of its events.
absl::Status StoreImporter::CheckUnused(const std::string& command_id) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto stored, StoredCommand::Find(*store_, command_id));
  if (!stored.has_value() && !pending_ids_.contains(command_id)) return absl::OkStatus();
  return Invalid(fmt::format(
      "an earlier entry has the command ID {}; only the last event of one command may have it",
      Quoted(command_id)));
}

absl::Status StoreImporter::FillUpTo(int64_t position) {
  if (position < end() || position - end() > kMaxUnusedPositions) {
    return Invalid(fmt::format(
        "position {} cannot follow position {}: positions must increase, by at most {} at a time",
        position, end() - 1, kMaxUnusedPositions));
  }
  while (end() < position) EVENTLOG_RETURN_IF_ERROR(Append({}));
  return absl::OkStatus();
}

absl::Status StoreImporter::Append(Record record) {
  std::size_t bytes = kRecordOverheadBytes + (record.key.has_value() ? record.key->size() : 0) +
                      (record.value.has_value() ? record.value->size() : 0);
  for (const Header& header : record.headers.view()) {
    bytes += header.key.size() + header.value.view().size();
  }
  if (pending_bytes_ + bytes > kBytesPerImportWrite) EVENTLOG_RETURN_IF_ERROR(Flush());
  if (const auto id = record.headers.view().Last(kCommandHeader)) pending_ids_.emplace(*id);
  pending_.push_back(std::move(record));
  pending_bytes_ += bytes;
  return absl::OkStatus();
}

absl::Status StoreImporter::Finish() {
  // Readers do not see the events of a commit before its last position is stored.
  EVENTLOG_RETURN_IF_ERROR(FillUpTo(std::max(end(), commit_last_ + 1)));
  return Flush();
}

absl::Status StoreImporter::KeepViewsOf(std::string_view store_id) {
  return RecordImport(store_.get(), store_id, exported_head_.value_or(end() - 1));
}

absl::Status StoreImporter::Flush() {
  if (pending_.empty()) return absl::OkStatus();
  const std::vector<ProducerRecord> views(pending_.begin(), pending_.end());
  const RecordSelector any;
  const absl::Status status =
      store_->topic().Write({.records = views, .unless = {&any, 1}, .from = written_}).status();
  if (ReasonOf(status) == ErrorReason::kConflict) {
    return internal::MakeError(ErrorReason::kConflict, "another writer has appended to the store");
  }
  if (const std::size_t index = FailedIndex(status).value_or(0); index > 0) {
    const int64_t position = written_ + static_cast<int64_t>(index) - 1;
    return internal::Annotate(status, fmt::format("the event at position {}", position));
  }
  EVENTLOG_RETURN_IF_ERROR(status);
  written_ = end();
  pending_.clear();
  pending_ids_.clear();
  pending_bytes_ = 0;
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::event_store_internal
