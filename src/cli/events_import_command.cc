// `events import`: fills an empty event store from an export.
#include <errno.h>
#include <stdio.h>

#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "backup/closed_topic.h"
#include "base/error.h"
#include "cli/commands.h"
#include "cli/event_json.h"
#include "cli/events_command.h"
#include "cli/open_log.h"
#include "cli/record_splitter.h"
#include "cli/result.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::cli {
namespace {

using event_store_internal::ArchiveBegin;
using event_store_internal::ArchivedCommand;
using event_store_internal::ArchivedEvent;
using event_store_internal::ArchivedRestore;
using event_store_internal::ArchivedVersion;
using event_store_internal::ArchiveEnd;

class EventImport {
 public:
  explicit EventImport(const EventsImportCommand& command) : command_(command) {}

  absl::Status Add(std::string_view line) {
    if (has_ended_) return absl::InvalidArgumentError("it follows the last line of the export");
    EVENTLOG_ASSIGN_OR_RETURN(ArchiveEntry entry, EntryFromJson(line));
    const auto* const begin = std::get_if<ArchiveBegin>(&entry.content);
    if (!importer_.has_value()) {
      needs_end_ = begin != nullptr;
      if (begin != nullptr) store_id_ = begin->store_id;
      EVENTLOG_RETURN_IF_ERROR(
          Start(begin != nullptr && begin->has_restores && !command_.renumber));
    }
    has_ended_ = std::holds_alternative<ArchiveEnd>(entry.content);
    const bool is_restore = std::holds_alternative<ArchivedRestore>(entry.content);
    const bool is_version = std::holds_alternative<ArchivedVersion>(entry.content);
    if (command_.renumber && (is_restore || is_version)) return absl::OkStatus();
    if (command_.renumber) Renumber(&entry);
    EVENTLOG_RETURN_IF_ERROR(importer_->Add(entry));
    events_ += std::holds_alternative<ArchivedEvent>(entry.content) ? 1 : 0;
    return is_restore ? SkipTo(entry.position.value_or(0)) : absl::OkStatus();
  }

  // Returns the number of events.
  absl::StatusOr<int64_t> Finish() {
    if (!importer_.has_value()) return absl::InvalidArgumentError("the input is empty");
    if (needs_end_ && !has_ended_) {
      return absl::DataLossError("the export is incomplete: it lacks the last line, with \"head\"");
    }
    EVENTLOG_RETURN_IF_ERROR(importer_->Finish());
    if (!command_.renumber) EVENTLOG_RETURN_IF_ERROR(importer_->KeepViewsOf(store_id_));
    EVENTLOG_RETURN_IF_ERROR(store_.FinishErasures());
    EVENTLOG_RETURN_IF_ERROR(log_.Close());
    return events_;
  }

  bool has_started() const { return importer_.has_value(); }

 private:
  static void Renumber(ArchiveEntry* entry) {
    entry->position.reset();
    if (auto* const event = std::get_if<ArchivedEvent>(&entry->content)) {
      event->commit_position.reset();
    } else if (auto* const command = std::get_if<ArchivedCommand>(&entry->content)) {
      command->result.reset();
    }
  }

  absl::Status Open() {
    EventStoreOptions options;
    EVENTLOG_RETURN_IF_ERROR(SetConfigs(command_.configs, &options.topic));
    EVENTLOG_ASSIGN_OR_RETURN(log_, OpenForCopies(command_.directory, OpenMode::kCreateIfMissing));
    EVENTLOG_ASSIGN_OR_RETURN(store_, EventStore::Open(log_, command_.store, options));
    return absl::OkStatus();
  }

  absl::Status Start(bool needs_lock) {
    EVENTLOG_RETURN_IF_ERROR(Open());
    if (needs_lock) {  // fail before the first event
      EVENTLOG_RETURN_IF_ERROR(CloseAndLock());
      EVENTLOG_RETURN_IF_ERROR(Open());
    }
    EVENTLOG_ASSIGN_OR_RETURN(const EventStoreDescription description, store_.Describe());
    if (description.head != kStartPosition) {
      return absl::FailedPreconditionError(
          fmt::format("the event store {} is not empty", command_.store));
    }
    importer_.emplace(store_, 0);
    return absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<File>> CloseAndLock() {
    EVENTLOG_RETURN_IF_ERROR(log_.Close());
    auto lock = FileSystem::Posix()->LockDirectory(command_.directory);
    if (lock.ok()) return lock;
    return absl::FailedPreconditionError(
        "the exported store was once restored, and its positions can only be imported while no "
        "other process has the log open; stop them, or pass --renumber");
  }

  // Reproduces the gap of a restore, which only a closed log can receive.
  absl::Status SkipTo(int64_t marker) {
    const int64_t offsets = marker - importer_->end();
    if (offsets < 1 || offsets >= INT32_MAX) {
      return absl::InvalidArgumentError("its position does not fit \"restored_after\"");
    }
    EVENTLOG_RETURN_IF_ERROR(importer_->Finish());
    EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<File> lock, CloseAndLock());
    EVENTLOG_ASSIGN_OR_RETURN(auto files,
                              internal::ReadMetadataFiles(FileSystem::Posix(), command_.directory));
    const internal::CatalogTopic* const topic =
        FindCatalogTopicNamed(files.catalog, command_.store);
    if (topic == nullptr) return absl::NotFoundError("the event store has been deleted");
    EVENTLOG_RETURN_IF_ERROR(AddRestoreGap(
        FileSystem::Posix(), command_.directory, *topic, static_cast<int32_t>(offsets),
        absl::ToUnixMillis(Clock::System()->Now()), &files.checkpoint));
    lock.reset();
    EVENTLOG_RETURN_IF_ERROR(Open());
    importer_.emplace(store_, marker + 1);
    return absl::OkStatus();
  }

  const EventsImportCommand& command_;
  Log log_;
  EventStore store_;
  std::optional<event_store_internal::StoreImporter> importer_;
  std::string store_id_;
  bool needs_end_ = false;
  bool has_ended_ = false;
  int64_t events_ = 0;
};

absl::StatusOr<int64_t> ImportLines(FILE* file, EventImport* import) {
  constexpr std::size_t kBytesPerRead = 256 << 10;
  text::TextDecoder decoder;
  RecordSplitter splitter(/*json=*/true);
  std::string input;
  for (bool is_all = false; !is_all;) {
    const std::size_t kept = input.size();
    input.resize(kept + kBytesPerRead);
    input.resize(kept + fread(input.data() + kept, 1, kBytesPerRead, file));
    if (ferror(file) != 0) {
      return absl::InternalError("cannot read the input: " +
                                 std::generic_category().message(errno));
    }
    is_all = input.size() == kept;
    EVENTLOG_RETURN_IF_ERROR(decoder.Decode(is_all, kept, &input));
    std::string_view left = input;
    for (;;) {
      const auto line = splitter.Next(is_all, &left);
      if (line.ok() && !line->has_value()) break;
      const absl::Status added = line.ok() ? import->Add(**line) : line.status();
      if (!added.ok()) return internal::Annotate(added, fmt::format("line {}", splitter.line()));
    }
    input.erase(0, input.size() - left.size());
  }
  return import->Finish();
}

}  // namespace

absl::StatusOr<int> RunEventsImport(const EventsImportCommand& command, Output* output) {
  const auto close = [](FILE* file) { fclose(file); };
  const std::unique_ptr<FILE, decltype(close)> opened(
      command.file.empty() ? nullptr : fopen(command.file.c_str(), "rbe"));
  if (!command.file.empty() && opened == nullptr) {
    return absl::NotFoundError(
        fmt::format("cannot open {}: {}", command.file, std::generic_category().message(errno)));
  }
  EventImport import(command);
  const absl::StatusOr<int64_t> events = ImportLines(opened ? opened.get() : stdin, &import);
  if (!events.ok()) {
    Note(Describe(events.status()));
    if (import.has_started()) {
      Note(fmt::format("the store is incomplete; before you retry, run eventlog topic delete {} {}",
                       command.directory, command.store));
    }
    return kExitFailed;
  }
  return PrintReport(fmt::format("{} events imported\n", *events), output);
}

}  // namespace eventlog::inline v1::cli
