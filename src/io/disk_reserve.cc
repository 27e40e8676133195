#include "io/disk_reserve.h"

#include <algorithm>
#include <bit>
#include <optional>

#include "base/bytes.h"
#include "base/error.h"
#include "base/process.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kDiskBlockBytes = 4 << 10;
// Appends resume only if this much is free besides the reserve.
constexpr int64_t kFreeMarginBytes = 128 << 10;

// Returns the share of the stored records. It changes only when they double, so that the reserve
// file rarely grows.
int64_t ShareOfStored(int64_t stored_bytes) {
  constexpr uint64_t kLeastBytes = 160 << 10;  // a queue may have to create two topics
  constexpr uint64_t kMostBytes = 64 << 20;
  const uint64_t share = std::bit_floor(static_cast<uint64_t>(stored_bytes)) / 16;
  return static_cast<int64_t>(std::clamp(share, kLeastBytes, kMostBytes));
}

// Returns the space that outcomes leave for the growth of the state: each job that waits for a
// retry enlarges the checkpoint. The minimum has room for the jobs of a small log.
int64_t ShareForState(int64_t stored_bytes) {
  return ShareOfStored(stored_bytes) - ShareOfStored(0);
}

}  // namespace

DiskReserve::Use::~Use() {
  --reserve_->uses_;
  reserve_->Refill().IgnoreError();  // takes back what was released and not used
}

int64_t DiskReserve::MinimumBytes() const {
  constexpr int64_t kStep = 16;  // so that few new topics or offsets resize the file
  const int64_t partition_blocks = RoundUp(std::max<int64_t>(partition_count_, 1), kStep);
  const int64_t checkpoint_blocks = checkpoint_bytes_ / kDiskBlockBytes;
  return (partition_blocks + RoundUp(checkpoint_blocks, kStep)) * kDiskBlockBytes;
}

int64_t DiskReserve::TargetBytes() const {
  const int64_t stored_bytes = stored_bytes_.load();
  return journal_bytes_ + 2 * MinimumBytes() + ShareOfStored(stored_bytes) +
         ShareForState(stored_bytes);
}

void DiskReserve::SetJournalBytes(int64_t bytes) {
  MutexLock lock(&mutex_);
  journal_bytes_ = bytes;
  GrowIfNeeded();
}

void DiskReserve::SetPartitionCount(int64_t count) {
  MutexLock lock(&mutex_);
  partition_count_ = count;
  GrowIfNeeded();
}

void DiskReserve::GrowIfNeeded() {
  if (held_bytes_ < TargetBytes()) Update(/*may_shrink=*/false).IgnoreError();
}

void DiskReserve::Resize(int64_t checkpoint_bytes, int64_t stored_bytes) {
  MutexLock lock(&mutex_);
  checkpoint_bytes_ = checkpoint_bytes;
  stored_bytes_.store(stored_bytes);
  Update(/*may_shrink=*/true).IgnoreError();
}

absl::Status DiskReserve::Refill() {
  if (!needs_refill()) return absl::OkStatus();
  MutexLock lock(&mutex_);
  return Update(/*may_shrink=*/false);
}

absl::Status DiskReserve::Update(bool may_shrink) {
  if (journal_bytes_ == 0) {
    needs_refill_.store(false);
    return absl::OkStatus();
  }
  const int64_t target_bytes = std::min(TargetBytes(), FileSizeLimit());
  // Even a complete reserve means a full disk if nothing else is free. FreeBytes alone does not
  // prove that, because root may use blocks that it does not count.
  int64_t margin_bytes = 0;
  if (has_run_out_.exchange(false) || is_disk_full()) {
    const std::optional<int64_t> free_bytes = file_system_->FreeBytes(paths_.segments_directory);
    if (free_bytes.has_value() && *free_bytes + held_bytes_ < target_bytes + kFreeMarginBytes) {
      margin_bytes = std::min(kFreeMarginBytes, FileSizeLimit() - target_bytes);
    }
  }
  const absl::Status allocated = Allocate(target_bytes, margin_bytes, may_shrink);
  if (!allocated.ok()) errors_->RecordFileError(allocated);
  // After any other error, the log works with the reserve that it has.
  is_disk_full_.store(IsDiskFull(allocated));
  // Cleared only now, because appends that find it cleared do not wait for the lock.
  needs_refill_.store(is_disk_full());
  if (has_run_out_.load()) needs_refill_.store(true);
  if (!is_disk_full()) return absl::OkStatus();
  return MakeError(ErrorReason::kDiskFull,
                   fmt::format("the disk is full, and the rest of its space is reserved for "
                               "consumers and deletions in {}",
                               paths_.reserve_file));
}

absl::Status DiskReserve::Allocate(int64_t target_bytes, int64_t margin_bytes, bool may_shrink) {
  auto file = file_system_->OpenFile(paths_.reserve_file, FileSystem::Open::kExisting);
  if (absl::IsNotFound(file.status())) {
    held_bytes_ = 0;
    file = file_system_->OpenFile(paths_.reserve_file, FileSystem::Open::kCreateNew);
    // A lack of inodes does not stop the partitions that have a file.
    if (IsDiskFull(file.status())) return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(file);
  EVENTLOG_ASSIGN_OR_RETURN(held_bytes_, (*file)->Size());
  const int64_t kept_bytes = may_shrink ? target_bytes : std::max(target_bytes, held_bytes_);
  if (!is_disk_full() || held_bytes_ >= target_bytes + margin_bytes) {
    // Allocate from the beginning, because a copied file may be sparse or share its blocks.
    const absl::Status allocated = (*file)->Allocate(0, target_bytes);
    if (allocated.ok()) held_bytes_ = std::max(held_bytes_, target_bytes);
    if (!allocated.ok() && !IsDiskFull(allocated)) return allocated;
  }
  EVENTLOG_RETURN_IF_ERROR(AllocateInSteps(file->get(), target_bytes + margin_bytes));
  const int64_t bytes = margin_bytes > 0 ? target_bytes : kept_bytes;
  if (held_bytes_ <= bytes) return absl::OkStatus();
  held_bytes_ = bytes;
  return (*file)->Truncate(bytes);
}

// Grows the file to `bytes`, or else by every block that is free.
absl::Status DiskReserve::AllocateInSteps(File* file, int64_t bytes) {
  for (int64_t step_bytes = kDiskBlockBytes; held_bytes_ < bytes;) {
    step_bytes = std::min(step_bytes, bytes - held_bytes_);
    absl::Status allocated = file->Allocate(held_bytes_, step_bytes);
    if (!allocated.ok() && step_bytes <= kDiskBlockBytes) return allocated;
    if (allocated.ok()) held_bytes_ += step_bytes;
    step_bytes = allocated.ok() ? 2 * step_bytes : kDiskBlockBytes;
  }
  return absl::OkStatus();
}

int64_t DiskReserve::held_bytes() const {
  MutexLock lock(&mutex_);
  return held_bytes_;
}

bool DiskReserve::CanSpare(int64_t bytes) const {
  MutexLock lock(&mutex_);
  return 2 * (MinimumBytes() + bytes) + ShareForState(stored_bytes_.load()) <= held_bytes_;
}

bool DiskReserve::Covers(std::string_view path) const {
  if (path.starts_with(paths_.arena_directory)) return false;
  return !path.starts_with(paths_.segments_directory) || !path.ends_with(".tmp");
}

void DiskReserve::NoteAllocated(int64_t bytes) {
  const int64_t before = stored_bytes_.fetch_add(bytes);
  if (ShareOfStored(before + bytes) > ShareOfStored(before)) needs_refill_.store(true);
}

void DiskReserve::NoteDiskFull() {
  has_run_out_.store(true);
  needs_refill_.store(true);
}

// Each attempt releases twice as much as the one before, because another program may have taken
// the released blocks first.
void DiskReserve::Supply(int64_t bytes, absl::FunctionRef<bool()> retry) {
  if (uses_.load() == 0) return;
  MutexLock lock(&mutex_);
  int64_t step_bytes = RoundUp(bytes, kDiskBlockBytes) + kDiskBlockBytes;
  while (Release(step_bytes) && !retry()) step_bytes *= 2;
}

// Shortens the file by `bytes`. Deletes it if it is empty, which frees its inode. Returns whether
// anything was freed.
bool DiskReserve::Release(int64_t bytes) {
  needs_refill_.store(true);
  auto file = file_system_->OpenFile(paths_.reserve_file, FileSystem::Open::kExisting);
  if (!file.ok()) return false;
  const int64_t file_bytes = (*file)->Size().value_or(0);
  held_bytes_ = std::max<int64_t>(file_bytes - bytes, 0);
  if (file_bytes > 0 && (*file)->Truncate(held_bytes_).ok()) return true;
  held_bytes_ = 0;
  file->reset();
  return file_system_->Remove(paths_.reserve_file).ok();
}

void DiskReserve::ReleaseAll() {
  MutexLock lock(&mutex_);
  held_bytes_ = 0;
  file_system_->Remove(paths_.reserve_file).IgnoreError();
}

}  // namespace eventlog::inline v1::internal
