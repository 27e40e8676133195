#include "journal/journal_reader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/journal_list.h"
#include "io/durable_file.h"
#include "journal/journal_files.h"

namespace eventlog::inline v1::internal {
namespace {

struct LoadedFile {
  uint64_t number = 0;
  std::string_view bytes;
};

struct LaterGroup {
  uint64_t sequence = 0;
  uint64_t file = 0;
  std::size_t position = 0;
  std::vector<JournalFrame> frames = {};
};

class JournalReader {
 public:
  JournalReader(std::string log_directory, const Checkpoint& checkpoint, RecoveryMode mode,
                JournalContents* contents)
      : log_directory_(std::move(log_directory)),
        checkpoint_(checkpoint),
        mode_(mode),
        contents_(contents) {}

  absl::Status Load(FileSystem* file_system, bool in_use);
  absl::Status Replay();

 private:
  absl::Status CheckFiles(FileSystem* file_system) const;
  // Returns the group at `position` of `file`, if it is valid and has the next sequence number.
  absl::StatusOr<std::optional<JournalGroup>> GroupAt(const LoadedFile& file, std::size_t position);
  absl::StatusOr<std::optional<JournalGroup>> NextGroup();
  absl::StatusOr<std::vector<LaterGroup>> FindLaterGroups(uint64_t* proven_upto);
  absl::Status CheckGeneration(std::string_view bytes, uint64_t file, std::size_t position) const;
  bool IsTorn(std::string_view bytes) const;
  bool NextIsTorn() const;
  std::string Place() const;
  absl::Status Damaged() const;
  void AddLost(const std::vector<LaterGroup>& groups, uint64_t proven_upto);
  void ReportCorruption(const std::string& line) {
    contents_->damage += (contents_->damage.empty() ? "" : "\n") + line;
  }

  const std::string log_directory_;
  const Checkpoint& checkpoint_;
  const RecoveryMode mode_;
  JournalContents* const contents_;
  std::vector<LoadedFile> files_;
  uint64_t sequence_ = 1;  // sequence number of the next group to replay
  uint64_t file_ = 0;      // number of the file that should contain that group
  std::size_t position_ = 0;
};

// Fsyncs a journal file and drops it from the page cache, because recovery may rely only on durable
// data (R14).
absl::Status SyncJournalFile(FileSystem* file_system, const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system->OpenFile(path, FileSystem::Open::kExisting));
  EVENTLOG_RETURN_IF_ERROR(file->SyncData());
  return file->DropCache();
}

absl::Status JournalReader::Load(FileSystem* file_system, bool in_use) {
  const std::string directory = JournalDirectory(log_directory_);
  if (!in_use) EVENTLOG_RETURN_IF_ERROR(file_system->SyncDirectory(directory));
  EVENTLOG_ASSIGN_OR_RETURN(auto names, file_system->List(directory));
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    if (const auto number = ParseJournalName(name); number.has_value()) numbers.push_back(*number);
  }
  std::sort(numbers.begin(), numbers.end());
  for (const uint64_t number : numbers) {
    const std::string path = JournalPath(log_directory_, number);
    if (!in_use) EVENTLOG_RETURN_IF_ERROR(SyncJournalFile(file_system, path));
    EVENTLOG_ASSIGN_OR_RETURN(std::string bytes,
                              ReadWholeFile(file_system, path, kMaxJournalFileBytes));
    contents_->files.push_back(std::move(bytes));
  }
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    files_.push_back({numbers[i], contents_->files[i]});
  }
  const absl::Status missing = CheckFiles(file_system);
  if (!missing.ok() && (mode_ == RecoveryMode::kRefuse || !absl::IsDataLoss(missing))) {
    return missing;
  }
  if (!missing.ok()) ReportCorruption(std::string(missing.message()));
  sequence_ = checkpoint_.sequence;
  file_ = checkpoint_.journal_file;
  position_ = checkpoint_.journal_position;
  return absl::OkStatus();
}

// Checks that every file in the journal's file list exists and has the listed size. A file is
// always listed before it is used.
absl::Status JournalReader::CheckFiles(FileSystem* file_system) const {
  const std::string path = JournalListPath(log_directory_);
  const auto bytes = ReadWholeFile(file_system, path, kMaxJournalListBytes);
  if (absl::IsNotFound(bytes.status())) {
    return MakeError(ErrorReason::kDurableDataMissing,
                     path + ": the journal's file list is missing");
  }
  EVENTLOG_RETURN_IF_ERROR(bytes);
  const auto list = DecodeJournalList(*bytes);
  if (!list.ok()) return Annotate(list.status(), path);
  if (list->log_id != checkpoint_.log_id) {
    return MakeError(ErrorReason::kCorruptData,
                     path + ": the journal's file list belongs to another log");
  }
  for (const JournalListEntry& listed : list->files) {
    const auto file = std::find_if(files_.begin(), files_.end(), [&](const LoadedFile& loaded) {
      return loaded.number == listed.number;
    });
    const int64_t found = file == files_.end() ? -1 : std::ssize(file->bytes);
    if (found == listed.bytes) continue;
    const std::string name = JournalPath(log_directory_, listed.number);
    return MakeError(
        ErrorReason::kDurableDataMissing,
        found < 0 ? name + ": the file is missing"
                  : fmt::format("{}: {} bytes long instead of {}", name, found, listed.bytes));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<JournalGroup>> JournalReader::GroupAt(const LoadedFile& file,
                                                                   std::size_t position) {
  if (position > file.bytes.size()) return std::nullopt;
  auto group = DecodeGroup(file.bytes.substr(position), checkpoint_.generation, checkpoint_.log_id);
  if (!group.ok()) {
    if (absl::IsUnimplemented(group.status())) return group.status();
    return std::nullopt;
  }
  if (group->sequence != sequence_) return std::nullopt;
  auto bytes = GroupBytes(file.bytes.substr(position), checkpoint_.generation, checkpoint_.log_id);
  file_ = file.number;
  position_ = position + *bytes;
  return *std::move(group);
}

absl::StatusOr<std::optional<JournalGroup>> JournalReader::NextGroup() {
  for (const LoadedFile& file : files_) {
    if (file.number != file_) continue;
    for (const std::size_t unit : {std::size_t{kGroupAlignment}, std::size_t{kJournalBlockBytes}}) {
      EVENTLOG_ASSIGN_OR_RETURN(auto group, GroupAt(file, RoundUp(position_, unit)));
      if (group.has_value()) return group;
    }
  }
  // The writer may have continued at the start of another file.
  for (const LoadedFile& file : files_) {
    EVENTLOG_ASSIGN_OR_RETURN(auto group, GroupAt(file, 0));
    if (group.has_value()) return group;
  }
  return std::nullopt;
}

// Returns the valid groups of this generation that lie beyond the point where replay stopped,
// sorted by sequence number. Sets `*proven_upto` to the highest `synced_upto` of these groups and
// the checkpoint. All groups up to that sequence number were fsynced (R2).
absl::StatusOr<std::vector<LaterGroup>> JournalReader::FindLaterGroups(uint64_t* proven_upto) {
  *proven_upto = checkpoint_.synced_upto;
  std::vector<LaterGroup> later;
  for (const LoadedFile& file : files_) {
    for (std::size_t at = FindGroupMagic(file.bytes, 0); at < file.bytes.size();
         at = FindGroupMagic(file.bytes, at + kGroupAlignment)) {
      const std::string_view here = file.bytes.substr(at);
      EVENTLOG_RETURN_IF_ERROR(CheckGeneration(here, file.number, at));
      auto group = DecodeGroup(here, checkpoint_.generation, checkpoint_.log_id);
      if (!group.ok() || group->sequence < sequence_) continue;
      later.push_back({group->sequence, file.number, at, std::move(group->frames)});
      *proven_upto = std::max(*proven_upto, group->synced_upto);
    }
  }
  std::sort(later.begin(), later.end(),
            [](const auto& a, const auto& b) { return a.sequence < b.sequence; });
  return later;
}

// The writer makes a generation's checkpoint durable before it writes any journal group of that
// generation (R16). A group of a newer generation therefore means that this checkpoint is outdated.
absl::Status JournalReader::CheckGeneration(std::string_view bytes, uint64_t file,
                                            std::size_t position) const {
  const uint64_t generation = ReadGroupClaim(bytes).generation;
  if (generation <= checkpoint_.generation ||
      !GroupBytes(bytes, generation, checkpoint_.log_id).ok()) {
    return absl::OkStatus();
  }
  return MakeError(ErrorReason::kCorruptData,
                   fmt::format("{}: has generation {}, but {} has a journal group of generation {} "
                               "at byte {}, so the checkpoint is outdated",
                               CheckpointPath(log_directory_), checkpoint_.generation,
                               JournalPath(log_directory_, file), generation, position));
}

// Whether these bytes look like a partly written next group: at least two of magic, generation and
// sequence number match. A leftover group of an older generation can match two as well, but is
// recognized by its valid header.
bool JournalReader::IsTorn(std::string_view bytes) const {
  if (bytes.size() < kGroupHeaderBytes) return false;
  const GroupClaim claim = ReadGroupClaim(bytes);
  const int signs = (claim.has_magic ? 1 : 0) +
                    (claim.generation == checkpoint_.generation ? 1 : 0) +
                    (claim.sequence == sequence_ ? 1 : 0);
  if (signs < 2) return false;
  return signs == 3 || !GroupBytes(bytes, claim.generation, checkpoint_.log_id).ok();
}

// Whether there is a partly written group at any of the positions that NextGroup tries.
bool JournalReader::NextIsTorn() const {
  return std::any_of(files_.begin(), files_.end(), [&](const LoadedFile& file) {
    const auto torn_at = [&](std::size_t position) {
      return position < file.bytes.size() && IsTorn(file.bytes.substr(position));
    };
    return torn_at(0) ||
           (file.number == file_ && (torn_at(RoundUp(position_, kGroupAlignment)) ||
                                     torn_at(RoundUp(position_, kJournalBlockBytes))));
  });
}

std::string JournalReader::Place() const {
  return fmt::format("journal group {} of generation {}, expected in {} at or after byte {}",
                     sequence_, checkpoint_.generation, JournalPath(log_directory_, file_),
                     position_);
}

absl::Status JournalReader::Damaged() const {
  return MakeError(ErrorReason::kCorruptData, Place() + ", was fsynced but is corrupt or missing");
}

void JournalReader::AddLost(const std::vector<LaterGroup>& groups, uint64_t proven_upto) {
  for (const LaterGroup& lost : groups) {
    if (lost.sequence > proven_upto) break;
    contents_->lost.insert(contents_->lost.end(), lost.frames.begin(), lost.frames.end());
  }
}

absl::Status JournalReader::Replay() {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(auto group, NextGroup());
    if (group.has_value()) {
      contents_->frames.insert(contents_->frames.end(), group->frames.begin(), group->frames.end());
      ++contents_->groups;
      ++sequence_;
      continue;
    }
    uint64_t proven_upto = 0;
    EVENTLOG_ASSIGN_OR_RETURN(const auto later, FindLaterGroups(&proven_upto));
    if (proven_upto < sequence_) {
      if (later.empty() && !NextIsTorn()) return absl::OkStatus();
      contents_->torn = Place() + ", is incomplete and was not proven durable (torn write)";
      return absl::OkStatus();
    }
    if (mode_ == RecoveryMode::kRefuse) return Damaged();
    ReportCorruption(std::string(Damaged().message()));
    if (mode_ == RecoveryMode::kTruncate) AddLost(later, proven_upto);
    if (mode_ == RecoveryMode::kTruncate || later.empty()) return absl::OkStatus();
    // Even kSkipDamaged skips only groups that are known to have been fsynced. Any other missing
    // group marks the end of the journal.
    if (later.front().sequence > proven_upto + 1) return absl::OkStatus();
    sequence_ = later.front().sequence;
    file_ = later.front().file;
    position_ = later.front().position;
  }
}

}  // namespace

absl::StatusOr<JournalContents> ReadJournal(FileSystem* file_system,
                                            const std::string& log_directory,
                                            const Checkpoint& checkpoint, RecoveryMode mode,
                                            bool in_use) {
  JournalContents contents;
  JournalReader reader(log_directory, checkpoint, mode, &contents);
  EVENTLOG_RETURN_IF_ERROR(reader.Load(file_system, in_use));
  EVENTLOG_RETURN_IF_ERROR(reader.Replay());
  return contents;
}

}  // namespace eventlog::inline v1::internal
