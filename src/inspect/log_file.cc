#include "inspect/log_file.h"

#include <utility>

#include "absl/types/span.h"
#include "base/error.h"
#include "format/file_names.h"
#include "format/journal_group.h"
#include "inspect/stored_file.h"
#include "io/durable_file.h"
#include "io/file_cache.h"
#include "segment/key_summary.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::inspect {
namespace {

// Returns the directory `levels` levels above the file's directory.
std::string DirectoryAbove(const std::string& path, int levels) {
  std::string directory = internal::ParentDirectory(path);
  for (; levels > 0; --levels) {
    const bool named = directory != "." && !directory.ends_with("..");
    directory = named ? internal::ParentDirectory(directory) : directory + "/..";
  }
  return directory;
}

absl::StatusOr<uint32_t> ReadMagic(File* file) {
  char letters[5] = {};
  EVENTLOG_RETURN_IF_ERROR(file->ReadAt(0, absl::MakeSpan(letters, 4)));
  return internal::Magic(letters);
}

absl::StatusOr<LogFile> ReadJournalFile(FileSystem* file_system, const std::string& path) {
  const std::string checkpoint_path = internal::CheckpointPath(DirectoryAbove(path, 1));
  const auto checkpoint = ReadCheckpoint(file_system, checkpoint_path);
  if (!checkpoint.ok()) {
    return internal::Annotate(
        checkpoint.status(),
        path + ": reading a journal file requires its log's checkpoint, " + checkpoint_path);
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      std::string bytes,
      internal::ReadWholeFile(file_system, path, internal::kMaxJournalFileBytes));
  JournalFile journal = {.generation = checkpoint->generation,
                         .first_sequence = checkpoint->sequence,
                         .bytes = std::make_shared<const std::string>(std::move(bytes))};
  journal.groups = FindGroups(*journal.bytes, checkpoint->generation, checkpoint->log_id);
  return LogFile(std::move(journal));
}

absl::StatusOr<KeySummaryFile> ReadKeySummary(FileSystem* file_system, const std::string& path,
                                              uint64_t seed) {
  internal::FileCache files(file_system, 1, 1);
  EVENTLOG_ASSIGN_OR_RETURN(const auto summary, internal::KeySummary::Open(&files, path, seed));
  KeySummaryFile file = {summary->header()};
  uint64_t entry_pages = 0;
  for (uint64_t number = 0; number < file.header.page_count; ++number) {
    internal::KeySummaryPage page;
    EVENTLOG_RETURN_IF_ERROR(summary->ReadPages(number, {&page, 1}));
    if (number != file.header.EntryPage(entry_pages)) continue;
    ++entry_pages;
    file.header.ForEachSlot(page, [&file](const internal::SummarySlot&) {
      ++file.entries;
      return true;
    });
  }
  return file;
}

// The index's checksums are seeded with the partition identity, which is in the segment header.
absl::StatusOr<LogFile> ReadIndexFile(FileSystem* file_system, const std::string& path,
                                      const internal::HeaderFormat& format) {
  const std::string segment = path.substr(0, path.rfind('.')) + ".log";
  const std::string context = path + ": reading an index requires its segment, " + segment;
  const auto file = file_system->OpenFile(segment, FileSystem::Open::kReadOnly);
  if (!file.ok()) return internal::Annotate(file.status(), context);
  const auto header = internal::ReadSegmentHeader(file->get());
  if (!header.ok()) return internal::Annotate(header.status(), context);
  const uint64_t seed = header->identity.Seed();
  if (format.magic == internal::kKeySummaryFormat.magic) {
    const auto summary = ReadKeySummary(file_system, path, seed);
    if (!summary.ok()) return internal::Annotate(summary.status(), path);
    return LogFile(*summary);
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes,
                            internal::ReadWholeFile(file_system, path, kMaxListBytes));
  if (format.magic == internal::kKeyIndexFormat.magic) {
    auto keys = internal::DecodeKeyIndexFile(bytes, seed);
    if (!keys.ok()) return internal::Annotate(keys.status(), path);
    return LogFile(*std::move(keys));
  }
  auto index = internal::DecodeIndexFile(bytes, format, seed);
  if (!index.ok()) return internal::Annotate(index.status(), path);
  return LogFile(IndexFile{.kind = format.name,
                           .by_time = format.magic == internal::kTimeIndexFormat.magic,
                           .index = *std::move(index)});
}

}  // namespace

absl::StatusOr<LogFile> ReadLogFile(FileSystem* file_system, const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system->OpenFile(path, FileSystem::Open::kReadOnly));
  EVENTLOG_ASSIGN_OR_RETURN(const uint32_t magic, ReadMagic(file.get()));
  const std::string name = path.substr(path.rfind('/') + 1);
  // Journal files and segments are also recognized by name, because a journal file may begin with
  // zeros and a corrupt segment with any bytes.
  if (magic == internal::kSegmentFormat.magic || internal::ParseSegmentName(name).has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(
        SegmentWalk walk, SegmentWalk::Open(std::move(file), FindHolder(DirectoryAbove(path, 2))));
    return LogFile(std::move(walk));
  }
  if (magic == internal::kJournalGroupFormat.magic ||
      internal::ParseJournalName(name).has_value()) {
    return ReadJournalFile(file_system, path);
  }
  if (magic == internal::kCatalogFormat.magic) {
    return ReadCatalog(file_system, path);
  }
  if (magic == internal::kCheckpointFormat.magic) {
    return ReadCheckpoint(file_system, path);
  }
  for (const internal::HeaderFormat& format :
       {internal::kOffsetIndexFormat, internal::kTimeIndexFormat, internal::kKeyIndexFormat,
        internal::kKeySummaryFormat}) {
    if (magic == format.magic) return ReadIndexFile(file_system, path, format);
  }
  return absl::DataLossError(path + ": not an eventlog file (unknown magic number)");
}

}  // namespace eventlog::inline v1::inspect
