#include "inspect/journal_follower.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "base/bytes.h"
#include "eventlog/status_macros.h"
#include "format/file_names.h"

namespace eventlog::inline v1::inspect {
namespace {

// Each read of a pass is twice as large as the previous one, within these limits. The first covers
// a small group, and both positions at which the next one can start.
constexpr std::size_t kMinReadBytes = 2 * internal::kJournalBlockBytes + internal::kMaxHeaderBytes;
constexpr std::size_t kMaxReadBytes = 256 << 10;

}  // namespace

JournalFollower::JournalFollower(FileSystem* file_system, std::string log_directory)
    : file_system_(file_system),
      log_directory_(std::move(log_directory)),
      units_{internal::kGroupAlignment, internal::kJournalBlockBytes} {}

void JournalFollower::Start(const internal::Checkpoint& checkpoint) {
  generation_ = checkpoint.generation;
  log_id_ = checkpoint.log_id;
  sequence_ = checkpoint.sequence;
  number_ = checkpoint.journal_file;
  position_ = static_cast<int64_t>(checkpoint.journal_position);
  file_.reset();
  window_ = {};
  used_.clear();
}

absl::StatusOr<std::unique_ptr<File>> JournalFollower::OpenFile(uint64_t number) const {
  auto opened = file_system_->OpenFile(internal::JournalPath(log_directory_, number),
                                       FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(opened.status())) return std::unique_ptr<File>();
  return opened;
}

absl::StatusOr<std::string_view> JournalFollower::ReadAhead(int64_t position) {
  const int64_t end = window_.position + static_cast<int64_t>(window_.requested_bytes);
  if (position + static_cast<int64_t>(internal::kMaxHeaderBytes) > end) {
    // Read from the end of the previous group, which covers both alignments of the next one.
    const std::size_t requested_bytes =
        std::clamp(2 * window_.requested_bytes, kMinReadBytes, kMaxReadBytes);
    buffer_.resize(std::max(buffer_.size(), requested_bytes));
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t bytes,
                              file_->ReadAt(position_, {buffer_.data(), requested_bytes}));
    window_ = {position_, requested_bytes, bytes};
  }
  const auto skipped = static_cast<std::size_t>(position - window_.position);
  return std::string_view(buffer_.data(), window_.bytes).substr(std::min(skipped, window_.bytes));
}

absl::StatusOr<JournalFollower::Group> JournalFollower::GroupAt(
    File* file, const GroupLocation& location) const {
  std::array<char, internal::kMaxHeaderBytes> header;
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t bytes,
                            file->ReadAt(location.position, absl::MakeSpan(header)));
  return GroupAt(file, location, {header.data(), bytes});
}

// Returns the group at the location if it is complete and has the expected sequence number. `read`
// holds the bytes that were already read from there.
absl::StatusOr<JournalFollower::Group> JournalFollower::GroupAt(File* file,
                                                                const GroupLocation& location,
                                                                std::string_view read) const {
  // Common case: the next group has not been written yet.
  if (read.size() < internal::kGroupHeaderBytes || !internal::ReadGroupClaim(read).has_magic) {
    return Group();
  }
  const auto group_bytes = internal::GroupBytes(read, generation_, log_id_);
  if (absl::IsUnimplemented(group_bytes.status())) return group_bytes.status();
  if (!group_bytes.ok()) return Group();
  if (internal::ReadGroupClaim(read).sequence != location.sequence) return Group();
  auto stored = std::make_shared<StoredGroup>();
  stored->location = location;
  stored->bytes = read.substr(0, *group_bytes);
  if (stored->bytes.size() < *group_bytes) {
    stored->bytes.resize(*group_bytes);
    EVENTLOG_RETURN_IF_ERROR(file->ReadAt(location.position, absl::MakeSpan(stored->bytes)));
  }
  auto group = internal::DecodeGroup(stored->bytes, generation_, log_id_);
  if (!group.ok() || group->sequence != location.sequence) return Group();
  stored->group = *std::move(group);
  return stored;
}

absl::StatusOr<JournalFollower::Group> JournalFollower::NextInFile() {
  if (file_ == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(file_, OpenFile(number_));
    if (file_ == nullptr) return Group();
  }
  for (const int64_t unit : std::array(units_)) {
    const int64_t position = internal::RoundUp(position_, unit);
    EVENTLOG_ASSIGN_OR_RETURN(const std::string_view read, ReadAhead(position));
    EVENTLOG_ASSIGN_OR_RETURN(Group group,
                              GroupAt(file_.get(), {number_, position, sequence_}, read));
    if (group == nullptr) continue;
    position_ = position + std::ssize(group->bytes);
    // The alignment depends on whether the writer synced the previous group, which rarely changes.
    // Try the successful alignment first next time.
    if (unit != units_.front()) std::swap(units_.front(), units_.back());
    return group;
  }
  return Group();
}

// Looks for the next group at the start of the other journal files. Files in which groups were
// already found are skipped, because the writer does not reuse them before the next checkpoint.
absl::StatusOr<JournalFollower::Group> JournalFollower::NextInOtherFile() {
  EVENTLOG_ASSIGN_OR_RETURN(const auto names,
                            file_system_->List(internal::JournalDirectory(log_directory_)));
  for (const std::string& name : names) {
    const auto number = internal::ParseJournalName(name);
    if (!number.has_value() || used_.contains(*number)) continue;
    EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<File> file, OpenFile(*number));
    if (file == nullptr) continue;
    EVENTLOG_ASSIGN_OR_RETURN(Group group, GroupAt(file.get(), {*number, 0, sequence_}));
    if (group == nullptr) continue;
    number_ = *number;
    position_ = std::ssize(group->bytes);
    file_ = std::move(file);
    return group;
  }
  return Group();
}

absl::StatusOr<JournalFollower::Group> JournalFollower::ReadNext() {
  absl::StatusOr<Group> group = NextInFile();
  if (!group.ok() || *group == nullptr) window_ = {};
  if (group.ok() && *group == nullptr) group = NextInOtherFile();
  if (!group.ok() || *group == nullptr) return group;
  used_.insert(number_);
  ++sequence_;
  return group;
}

absl::StatusOr<JournalFollower::Group> JournalFollower::ReadAgain(const GroupLocation& location) {
  if (location.file == number_ && file_ != nullptr) return GroupAt(file_.get(), location);
  EVENTLOG_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, OpenFile(location.file));
  return file == nullptr ? Group() : GroupAt(file.get(), location);
}

// Syncs only the current journal file. The writer has already synced all earlier files (R3).
absl::Status JournalFollower::Sync() {
  return file_ == nullptr ? absl::OkStatus() : file_->SyncData();
}

}  // namespace eventlog::inline v1::inspect
