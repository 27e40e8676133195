#include "inspect/journal_verifier.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/journal_list.h"
#include "format/watermark_note.h"
#include "inspect/journal_scan.h"
#include "inspect/stored_file.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::inspect {
namespace {

using FileSizes = std::map<uint64_t, int64_t>;  // keyed by file number

// Compares the files on disk with the journal's file list.
absl::Status CheckFiles(FileSystem* file_system, const std::string& log_directory,
                        const std::optional<internal::Checkpoint>& checkpoint,
                        const FileSizes& sizes, VerifyReport* report) {
  const std::string path = internal::JournalListPath(log_directory);
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto list, DecodeOrReport(path, "the list of journal files",
                                      internal::ReadWholeFile(file_system, path, kMaxListBytes),
                                      internal::DecodeJournalList, report));
  if (!list.has_value()) return absl::OkStatus();
  if (checkpoint.has_value() && list->log_id != checkpoint->log_id) {
    report->damage.push_back(
        {.file = path,
         .what = "the list of journal files and the checkpoint belong to different logs"});
  }
  for (const internal::JournalListEntry& listed : list->files) {
    const auto size = sizes.find(listed.number);
    const std::string file = internal::JournalPath(log_directory, listed.number);
    if (size == sizes.end()) {
      report->damage.push_back({.file = file, .what = "the file is missing"});
    } else if (size->second != listed.bytes) {
      report->damage.push_back(
          {.file = file,
           .what = fmt::format("the file has {} bytes, expected {}", size->second, listed.bytes)});
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status VerifyJournal(FileSystem* file_system, const std::string& log_directory,
                           const std::optional<internal::Checkpoint>& checkpoint,
                           VerifyReport* report) {
  const std::string directory = internal::JournalDirectory(log_directory);
  auto names = file_system->List(directory);
  if (absl::IsNotFound(names.status())) names = std::vector<std::string>();
  EVENTLOG_RETURN_IF_ERROR(names);
  std::vector<FoundGroup> groups;
  FileSizes sizes;
  for (const std::string& name : *names) {
    const auto number = internal::ParseJournalName(name);
    if (!number.has_value()) continue;
    EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes,
                              internal::ReadWholeFile(file_system, directory + "/" + name,
                                                      internal::kMaxJournalFileBytes));
    sizes[*number] = std::ssize(bytes);
    if (!checkpoint.has_value()) continue;
    // The writer makes a generation's checkpoint durable before it writes any journal group of that
    // generation (R16). A group of a newer generation therefore means that the checkpoint is
    // outdated.
    const uint64_t newest = FindNewestGeneration(bytes, checkpoint->log_id);
    if (newest > checkpoint->generation) {
      report->damage.push_back(
          {.file = internal::CheckpointPath(log_directory),
           .what = fmt::format("the checkpoint is older than its log: it has generation {}, but {} "
                               "contains a group of generation {}",
                               checkpoint->generation, name, newest)});
    }
    for (FoundGroup& found : FindGroups(bytes, checkpoint->generation, checkpoint->log_id)) {
      if (found.group.sequence < checkpoint->sequence) continue;
      std::vector<internal::JournalFrame>& frames = found.group.frames;
      if (!std::all_of(frames.begin(), frames.end(), internal::IsWatermarkNote)) {
        ++report->journal_groups;  // count only groups with records to replay
      }
      frames.clear();  // the frames point into `bytes`, which is about to be freed
      groups.push_back(std::move(found));
    }
  }
  if (sizes.empty()) {
    report->damage.push_back({.file = directory, .what = "the journal is missing"});
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(CheckFiles(file_system, log_directory, checkpoint, sizes, report));
  const uint64_t missing = checkpoint.has_value() ? FindMissingGroup(*checkpoint, groups) : 0;
  report->missing_journal_group = missing;
  if (missing != 0) {
    report->damage.push_back(
        {.file = directory,
         .what = fmt::format("group {} of generation {} was synced and is damaged or missing",
                             missing, checkpoint->generation)});
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::inspect
