#include "journal/journal_files.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "format/file_names.h"
#include "format/journal_group.h"
#include "io/durable_file.h"
#include "io/refused_write.h"
#include "io/zeros.h"

namespace eventlog::inline v1::internal {
namespace {

bool Has(const JournalList& list, uint64_t number) {
  return std::any_of(list.files.begin(), list.files.end(),
                     [number](const JournalListEntry& file) { return file.number == number; });
}

static_assert(std::size(kZeros) >= kJournalBlockBytes);  // the padding is always less than a block

absl::Status FillWithZeros(File* file, int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(file->Allocate(0, bytes));
  // Linux caches a large write in large folios. Every later fsync of one block then processes its
  // whole folio, which adds about 10 us for 256 KiB.
  constexpr int64_t kBytesPerWrite = 16 << 10;
  for (int64_t at = 0; at < bytes; at += kBytesPerWrite) {
    EVENTLOG_RETURN_IF_ERROR(WriteZeros(file, at, std::min(at + kBytesPerWrite, bytes)));
  }
  return file->SyncData();
}

}  // namespace

JournalFiles::JournalFiles(FileSystem* file_system, std::string log_directory, int64_t max_bytes,
                           OnResize on_resize)
    : file_system_(file_system),
      log_directory_(std::move(log_directory)),
      max_bytes_(max_bytes),
      on_resize_(std::move(on_resize)) {}

absl::Status JournalFiles::Open(const Uuid& log_id) {
  MutexLock making(&make_mutex_);
  Close();
  log_id_ = log_id;
  // Sync the directory first. A previous process that crashed or failed to sync it may have left
  // directory entries that are not durable yet (R14).
  const std::string directory = JournalDirectory(log_directory_);
  EVENTLOG_RETURN_IF_ERROR(file_system_->SyncDirectory(directory));
  // Tolerate a missing or corrupt file list. Recovery has already checked the list, so this happens
  // only in a new log, or in a recovery mode that ignores corruption.
  const auto listed = ReadList();
  if (!listed.ok() && !absl::IsNotFound(listed.status()) && !absl::IsDataLoss(listed.status())) {
    return listed.status();
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto names, file_system_->List(directory));
  std::vector<std::unique_ptr<JournalFile>> found;
  for (const std::string& name : names) {
    const auto number = ParseJournalName(name);
    if (!number.has_value()) continue;
    // A file that is not in the list was never used. Delete it, because nothing else would.
    if (listed.ok() && !Has(*listed, *number)) {
      EVENTLOG_RETURN_IF_ERROR(file_system_->Remove(JournalPath(log_directory_, *number)));
      continue;
    }
    auto journal = std::make_unique<JournalFile>();
    journal->number = *number;
    EVENTLOG_ASSIGN_OR_RETURN(
        journal->file,
        file_system_->OpenFile(JournalPath(log_directory_, *number), FileSystem::Open::kExisting));
    EVENTLOG_ASSIGN_OR_RETURN(journal->bytes, journal->file->Size());
    journal->used_bytes = journal->bytes;
    // Allocate the file's blocks, because the files of a copied log may be sparse or share blocks
    // with the original.
    const absl::Status allocated = journal->file->Allocate(0, journal->bytes);
    if (!allocated.ok() && !IsDiskFull(allocated)) return allocated;
    found.push_back(std::move(journal));
  }
  std::sort(found.begin(), found.end(),
            [](const auto& a, const auto& b) { return a->number < b->number; });
  if (found.empty()) {  // the list is written below
    EVENTLOG_ASSIGN_OR_RETURN(JournalFile first,
                              MakeUnlisted(0, std::min(kFirstJournalFileBytes, max_bytes_)));
    found.push_back(std::make_unique<JournalFile>(std::move(first)));
  }
  {
    MutexLock lock(&mutex_);
    files_ = std::move(found);
    current_ = files_.front().get();
    next_number_ = files_.back()->number + 1;
    position_ = 0;
    covered_ = 0;
    must_leave_ = false;
    max_next_bytes_ = INT64_MAX;
    was_growth_refused_ = false;
    was_reuse_attempted_ = false;
  }
  UpdateSpaceLimit();
  if (const auto files = Entries(); !listed.ok() || listed->files != files) {
    // Sync the files before listing them. A crash during the creation of the log may have left them
    // unsynced.
    EVENTLOG_RETURN_IF_ERROR(SyncFiles());
    EVENTLOG_RETURN_IF_ERROR(WriteList(files));
  }
  NoteResized();
  return absl::OkStatus();
}

absl::Status JournalFiles::SyncFiles() {
  std::vector<File*> files;
  {
    MutexLock lock(&mutex_);
    for (const auto& file : files_) files.push_back(file->file.get());
  }
  for (File* file : files) EVENTLOG_RETURN_IF_ERROR(file->SyncData());
  return absl::OkStatus();
}

absl::StatusOr<JournalList> JournalFiles::ReadList() const {
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string bytes,
      ReadWholeFile(file_system_, JournalListPath(log_directory_), kMaxJournalListBytes));
  EVENTLOG_ASSIGN_OR_RETURN(JournalList list, DecodeJournalList(bytes));
  if (list.log_id != log_id_) {
    return MakeError(ErrorReason::kCorruptData, "the journal's file list belongs to another log");
  }
  return list;
}

absl::Status JournalFiles::WriteList(std::vector<JournalListEntry> files) {
  return ReplaceFile(file_system_, JournalListPath(log_directory_),
                     EncodeJournalList({log_id_, std::move(files)}));
}

std::vector<JournalListEntry> JournalFiles::Entries() const {
  MutexLock lock(&mutex_);
  std::vector<JournalListEntry> entries;
  for (const auto& file : files_) entries.push_back({file->number, file->bytes});
  return entries;
}

void JournalFiles::NoteResized() {
  if (on_resize_ != nullptr) on_resize_(bytes());
}

void JournalFiles::Close() {
  {
    MutexLock lock(&mutex_);
    files_.clear();
    current_ = nullptr;
    next_ = nullptr;
    UpdateCounters();
    unsynced_ = false;
    fresh_block_ = false;
  }
  NoteResized();
}

absl::StatusOr<JournalFiles::JournalFile> JournalFiles::Make(uint64_t number, int64_t bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(JournalFile made, MakeUnlisted(number, bytes));
  std::vector<JournalListEntry> files = Entries();
  files.push_back({number, bytes});
  absl::Status listed = WriteList(std::move(files));
  if (listed.ok()) return made;
  if (IsDiskFull(listed)) {
    made.file.reset();
    static_cast<void>(RemoveIfExists(file_system_, JournalPath(log_directory_, number)));
    return listed;
  }
  MutexLock lock(&mutex_);
  // Do not reuse this file number, because the list on disk may include it despite the error.
  next_number_ = number + 1;
  return listed;
}

absl::StatusOr<JournalFiles::JournalFile> JournalFiles::MakeUnlisted(uint64_t number,
                                                                     int64_t bytes) {
  const std::string path = JournalPath(log_directory_, number);
  // Remove any file left by an earlier, failed attempt. Such a file was never used, because it is
  // not in the journal's file list.
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system_, path));
  JournalFile made;
  made.number = number;
  made.bytes = bytes;
  EVENTLOG_ASSIGN_OR_RETURN(made.file, file_system_->OpenFile(path, FileSystem::Open::kCreateNew));
  absl::Status filled = FillWithZeros(made.file.get(), bytes);
  if (filled.ok()) filled = file_system_->SyncDirectory(JournalDirectory(log_directory_));
  if (!filled.ok()) {
    made.file.reset();
    static_cast<void>(RemoveIfExists(file_system_, path));
    return filled;
  }
  return made;
}

int64_t JournalFiles::NextFileBytes(int64_t at_least) const {
  int64_t largest = kFirstJournalFileBytes / 2;
  for (const auto& file : files_) largest = std::max(largest, file->bytes);
  // Limit the file size, because recovery rejects journal files larger than kMaxJournalFileBytes.
  const int64_t most = std::min(max_bytes_ / 4, space_limit_ - TotalBytes());
  const int64_t doubled =
      std::min({largest * 2, std::max(kFirstJournalFileBytes, most), kMaxGroupBytes});
  return RoundUp(std::max(doubled, at_least), kJournalBlockBytes);
}

JournalFiles::JournalFile* JournalFiles::FindFree(int64_t bytes, int64_t max_file_bytes) {
  for (const auto& file : files_) {
    if (IsFree(*file) && file->bytes >= bytes && file->bytes <= max_file_bytes) return file.get();
  }
  return nullptr;
}

absl::StatusOr<JournalFiles::JournalFile*> JournalFiles::AddFile(int64_t bytes) {
  uint64_t number = 0;
  {
    MutexLock lock(&mutex_);
    number = next_number_;
  }
  absl::StatusOr<JournalFile> made = Make(number, bytes);
  const absl::Status status = made.status();
  JournalFile* added = nullptr;
  {
    MutexLock lock(&mutex_);
    was_growth_refused_ = IsDiskFull(status);
    if (made.ok()) {
      next_number_ = number + 1;
      files_.push_back(std::make_unique<JournalFile>(*std::move(made)));
      added = files_.back().get();
    }
    UpdateCounters();
  }
  if (added == nullptr) return status;
  NoteResized();
  return added;
}

absl::Status JournalFiles::FindNext(int64_t bytes, int64_t max_file_bytes) {
  {
    MutexLock lock(&mutex_);
    JournalFile* const free = FindFree(bytes, max_file_bytes);
    next_ = free != nullptr && !free->is_stale && free->file != nullptr ? free : nullptr;
    if (next_ != nullptr) return absl::OkStatus();
  }
  MutexLock making(&make_mutex_);
  JournalFile* next = nullptr;
  int64_t file_bytes = 0;
  {
    MutexLock lock(&mutex_);
    next = FindFree(bytes, max_file_bytes);
    file_bytes = std::max(bytes, std::min(NextFileBytes(bytes), max_file_bytes));
  }
  if (next == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(next, AddFile(file_bytes));
  }
  EVENTLOG_RETURN_IF_ERROR(OpenAgain(next));
  EVENTLOG_RETURN_IF_ERROR(Erase(next));
  MutexLock lock(&mutex_);
  next_ = next;
  return absl::OkStatus();
}

bool JournalFiles::CloseOtherFile() {
  if (!make_mutex_.TryLock()) return false;
  std::unique_ptr<File> closed;
  {
    MutexLock lock(&mutex_);
    for (const auto& file : files_) {
      if (closed == nullptr && file.get() != current_ && file.get() != next_)
        closed.swap(file->file);
    }
  }
  make_mutex_.Unlock();
  return closed != nullptr;
}

absl::Status JournalFiles::OpenAgain(JournalFile* file) {
  if (file->file != nullptr) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(auto opened,
                            file_system_->OpenFile(JournalPath(log_directory_, file->number),
                                                   FileSystem::Open::kExisting));
  MutexLock lock(&mutex_);
  file->file = std::move(opened);
  return absl::OkStatus();
}

absl::Status JournalFiles::Erase(JournalFile* file) {
  int64_t used_bytes = 0;
  {
    MutexLock lock(&mutex_);
    if (!file->is_stale || !IsFree(*file)) return absl::OkStatus();
    used_bytes = file->used_bytes;
  }
  EVENTLOG_RETURN_IF_ERROR(OpenAgain(file));
  EVENTLOG_RETURN_IF_ERROR(EraseContents(file->file.get(), used_bytes));
  MutexLock lock(&mutex_);
  file->used_bytes = 0;
  file->is_stale = false;
  return absl::OkStatus();
}

void JournalFiles::MarkStale() {
  MutexLock lock(&mutex_);
  for (const auto& file : files_) file->is_stale = file->used_bytes > 0;
  must_leave_ = true;
}

absl::Status JournalFiles::EraseStale() {
  MutexLock making(&make_mutex_);
  std::vector<JournalFile*> files;
  {
    MutexLock lock(&mutex_);
    for (const auto& file : files_) files.push_back(file.get());
  }
  for (JournalFile* file : files) EVENTLOG_RETURN_IF_ERROR(Erase(file));
  MutexLock lock(&mutex_);
  for (const JournalFile* file : files) {
    if (!file->is_stale) continue;
    return MakeError(ErrorReason::kDiskFull,
                     "cannot erase " + JournalPath(log_directory_, file->number) +
                         ": it is still in use, because no other journal file could be created; "
                         "free disk space");
  }
  return absl::OkStatus();
}

bool JournalFiles::ReserveInCurrent(int64_t bytes) {
  const int64_t start = RoundUp(position_, fresh_block_ ? kJournalBlockBytes : kGroupAlignment);
  // A file larger than the journal's size limit was created for one oversized group. Write no
  // further groups to it, so that Shrink can remove it.
  const bool used_up = position_ > 0 && current_->bytes > max_bytes_;
  if (used_up || start + RoundUp(bytes, kJournalBlockBytes) > current_->bytes) return false;
  AdvanceTo(start);
  return true;
}

void JournalFiles::AdvanceTo(int64_t position) {
  const int64_t added_bytes = position - std::exchange(position_, position);
  live_bytes_.store(live_bytes() + added_bytes, std::memory_order_relaxed);
  written_bytes_.store(written_bytes() + added_bytes, std::memory_order_relaxed);
}

absl::Status JournalFiles::Reserve(int64_t bytes, bool* left, bool* sync_failed) {
  *left = false;
  *sync_failed = false;
  int64_t max_file_bytes = 0;
  {
    MutexLock lock(&mutex_);
    max_file_bytes = std::exchange(max_next_bytes_, INT64_MAX);
    const bool leaves = (std::exchange(must_leave_, false) && current_->is_stale) ||
                        current_->bytes > max_file_bytes;
    if (!leaves && ReserveInCurrent(bytes)) return absl::OkStatus();
  }
  UpdateSpaceLimit();
  const int64_t needed = RoundUp(bytes, kJournalBlockBytes) + kJournalBlockBytes;
  if (absl::Status found = FindNext(needed, max_file_bytes); !found.ok()) {
    // The switch may have been requested only to erase or shrink the journal. If the disk is too
    // full for a new file, keep using the current one, so that appends do not fail.
    MutexLock lock(&mutex_);
    return IsRefusal(found) && ReserveInCurrent(bytes) ? absl::OkStatus() : found;
  }
  if (unsynced_) {
    if (absl::Status synced = Sync(); !synced.ok()) {
      *sync_failed = true;
      return synced;
    }
  }
  *left = true;
  MutexLock lock(&mutex_);
  current_ = std::exchange(next_, nullptr);
  position_ = 0;
  covered_ = 0;
  fresh_block_ = false;
  was_growth_refused_ = false;
  was_reuse_attempted_ = false;
  UpdateCounters();
  return absl::OkStatus();
}

absl::Status JournalFiles::Write(std::string_view group, uint64_t sequence, bool pad) {
  File* file = nullptr;
  int64_t at = 0;
  {
    MutexLock lock(&mutex_);
    file = current_->file.get();
    at = position_;
    // Update used_bytes before writing, because even a failed write may leave bytes that must be
    // erased later.
    current_->used_bytes = std::max(current_->used_bytes, at + std::ssize(group));
  }
  const int64_t end = at + static_cast<int64_t>(group.size());
  const auto padding = static_cast<std::size_t>(pad ? RoundUp(end, kJournalBlockBytes) - end : 0);
  absl::Status written = file->WriteAt(at, {group, std::string_view(kZeros.data(), padding)});
  if (!written.ok()) {
    return IsDiskFull(written) && !MayHave(file, at, group) ? written : AsFailure(written);
  }
  unsynced_ = true;
  fresh_block_ = false;
  MutexLock lock(&mutex_);
  last_place_ = {current_->number, at};
  current_->last_sequence = sequence;
  AdvanceTo(end);
  // The other counters change only when the position passes the middle of the file.
  const int64_t middle = current_->bytes / 2;
  if (at - kJournalBlockBytes < middle && middle <= end) UpdateCounters();
  return absl::OkStatus();
}

absl::Status JournalFiles::Sync() {
  File* file = nullptr;
  {
    MutexLock lock(&mutex_);
    file = current_->file.get();
  }
  EVENTLOG_RETURN_IF_ERROR(file->SyncData());
  unsynced_ = false;
  fresh_block_ = true;
  return absl::OkStatus();
}

JournalPosition JournalFiles::place() const {
  MutexLock lock(&mutex_);
  return {current_->number, position_};
}

int64_t JournalFiles::room() const {
  MutexLock lock(&mutex_);
  return RoomLocked();
}

int64_t JournalFiles::RoomLocked() const {
  int64_t room = current_->bytes - RoundUp(position_, kJournalBlockBytes);
  for (const auto& file : files_) {
    if (IsFree(*file)) room = std::max(room, file->bytes - kJournalBlockBytes);
  }
  return room;
}

void JournalFiles::FreeBelow(uint64_t sequence, const JournalPosition& place) {
  MutexLock lock(&mutex_);
  if (current_->number == place.file) covered_ = place.position;
  for (const auto& file : files_) {
    if (file.get() != current_ && file->last_sequence < sequence) file->last_sequence = 0;
  }
  UpdateCounters();
}

int64_t JournalFiles::bytes() const {
  MutexLock lock(&mutex_);
  return TotalBytes();
}

int64_t JournalFiles::limit_bytes() const {
  MutexLock lock(&mutex_);
  return std::min(max_bytes_, space_limit_);
}

// The journal and the equally large part of the disk reserve that covers it may use an eighth of
// the space that is available to them. They never grow by more than half of the free space.
void JournalFiles::UpdateSpaceLimit() {
  const std::optional<int64_t> free = file_system_->FreeBytes(log_directory_);
  MutexLock lock(&mutex_);
  space_limit_ = INT64_MAX;
  if (free.has_value()) {
    const int64_t total = TotalBytes();
    const int64_t share = std::max(kSmallJournalBytes, *free / 16 + total / 8);
    space_limit_ = std::min(share, total + *free / 4) / kJournalBlockBytes * kJournalBlockBytes;
  }
  UpdateCounters();
}

void JournalFiles::NoteReuseAttempt() {
  MutexLock lock(&mutex_);
  was_reuse_attempted_ = true;
  UpdateCounters();
}

int64_t JournalFiles::TotalBytes() const {
  int64_t total = 0;
  for (const auto& file : files_) total += file->bytes;
  return total;
}

void JournalFiles::UpdateCounters() {
  int64_t older_bytes = 0;
  bool has_free = false;
  for (const auto& file : files_) {
    if (file.get() != current_ && file->last_sequence != 0) older_bytes += file->bytes;
    has_free = has_free || IsFree(*file);
  }
  live_bytes_.store(older_bytes + position_ - covered_, std::memory_order_relaxed);
  const bool needs_next = !has_free && current_ != nullptr && position_ >= current_->bytes / 2;
  const int64_t grown = needs_next ? TotalBytes() + NextFileBytes(0) : 0;
  wants_spare_.store(needs_next && grown <= std::min(max_bytes_, space_limit_),
                     std::memory_order_relaxed);
  const bool cannot_grow = was_growth_refused_ || grown > space_limit_;
  must_reuse_.store(cannot_grow && older_bytes > 0 && !was_reuse_attempted_,
                    std::memory_order_relaxed);
}

absl::Status JournalFiles::PrepareSpare() {
  MutexLock making(&make_mutex_);
  if (WantsSpare()) UpdateSpaceLimit();
  int64_t bytes = 0;
  {
    MutexLock lock(&mutex_);
    if (!WantsSpare()) return absl::OkStatus();
    bytes = NextFileBytes(0);
  }
  return AddFile(bytes).status();
}

absl::Status JournalFiles::PrepareRoom(int64_t group_bytes) {
  MutexLock making(&make_mutex_);
  int64_t bytes = 0;
  {
    MutexLock lock(&mutex_);
    if (RoomLocked() >= group_bytes) return absl::OkStatus();
    bytes = NextFileBytes(RoundUp(group_bytes, kJournalBlockBytes) + kJournalBlockBytes);
  }
  return AddFile(bytes).status();
}

std::vector<std::unique_ptr<JournalFiles::JournalFile>> JournalFiles::TakeSurplus(int64_t bytes) {
  std::vector<std::unique_ptr<JournalFile>> surplus;
  while (TotalBytes() > bytes) {
    auto largest = files_.end();
    for (auto file = files_.begin(); file != files_.end(); ++file) {
      if (!IsFree(**file)) continue;
      if (largest == files_.end() || (*file)->bytes > (*largest)->bytes) largest = file;
    }
    if (largest == files_.end()) break;
    surplus.push_back(std::move(*largest));
    files_.erase(largest);
  }
  return surplus;
}

void JournalFiles::PrepareShrink(int64_t bytes) {
  MutexLock lock(&mutex_);
  if (TotalBytes() > bytes && current_->bytes > bytes / 2) max_next_bytes_ = bytes / 4;
}

absl::Status JournalFiles::Shrink(int64_t bytes) {
  MutexLock making(&make_mutex_);
  UpdateSpaceLimit();
  std::vector<std::unique_ptr<JournalFile>> surplus;
  {
    MutexLock lock(&mutex_);
    surplus = TakeSurplus(std::min({bytes, max_bytes_, space_limit_}));
    UpdateCounters();
  }
  if (surplus.empty()) return absl::OkStatus();
  // Remove the files from the list before deleting them, because recovery treats a listed file that
  // is missing as corruption.
  if (absl::Status listed = WriteList(Entries()); !listed.ok()) {
    MutexLock lock(&mutex_);
    for (auto& file : surplus) files_.push_back(std::move(file));
    std::sort(files_.begin(), files_.end(),
              [](const auto& a, const auto& b) { return a->number < b->number; });
    return listed;
  }
  for (auto& file : surplus) {
    const std::string path = JournalPath(log_directory_, file->number);
    file.reset();
    // If the removal fails, the next Open deletes the file.
    static_cast<void>(RemoveIfExists(file_system_, path));
  }
  NoteResized();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
