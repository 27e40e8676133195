#include "journal/arena_file.h"

#include "base/bytes.h"
#include "eventlog/status_macros.h"
#include "io/zeros.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr auto kWholeFileBytes = static_cast<int64_t>(kArenaFileBytes);
constexpr std::size_t kWordBytes = sizeof(uint64_t);

}  // namespace

absl::StatusOr<std::unique_ptr<ArenaFile>> ArenaFile::Map(std::unique_ptr<File> file,
                                                          bool accept_sigbus) {
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file->Size());
  if (size > kWholeFileBytes) EVENTLOG_RETURN_IF_ERROR(file->Truncate(kWholeFileBytes));
  EVENTLOG_RETURN_IF_ERROR(file->Allocate(0, kWholeFileBytes));
  std::unique_ptr<ArenaFile> mapped(new ArenaFile(std::move(file)));
  EVENTLOG_RETURN_IF_ERROR(mapped->MapAndAllocateCopy(accept_sigbus));
  if (size != kWholeFileBytes) {
    EVENTLOG_RETURN_IF_ERROR(WriteZeros(mapped->file_.get(), 0, kWholeFileBytes));
  }
  return mapped;
}

absl::Status ArenaFile::MapAndAllocateCopy(bool accept_sigbus) {
  constexpr std::size_t kCopyBytes = kArenaSlots * kCopyStride;
  const auto safe = file_->MapShared(kWholeFileBytes);
  if (absl::IsUnimplemented(safe.status())) {
    unsafe_mapping_ = file_->MapUnsafe(kWholeFileBytes, File::Access::kWrite);
  }
  mapping_ = safe.ok() ? safe->data() : unsafe_mapping_.get();
  if (mapping_ == nullptr) return safe.status();
  if (safe.ok() || accept_sigbus) {
    heap_ = std::make_unique_for_overwrite<char[]>(kCopyBytes);
    copy_ = heap_.get();
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(staging_, StagingMemory::Create(kCopyBytes));
    copy_ = staging_->bytes();
  }
  return absl::OkStatus();
}

// The process may crash between any two stores. The file receives them in program order, so only
// compiler reordering must be prevented.
bool ArenaFile::StoreHeader(std::size_t unit) const {
  if (staging_ == nullptr) {
    PublishedOf(unit).store(0, std::memory_order_relaxed);
    std::atomic_signal_fence(std::memory_order_seq_cst);
    std::memcpy(SlotOf(unit), CopyOf(unit), kPublishedAt);
    return true;
  }
  std::memmove(CopyOf(unit) + kWordBytes, CopyOf(unit), kPublishedAt);
  StoreLe<uint64_t>(CopyOf(unit), 0);
  return staging_->Scatter(unit * kCopyStride, {{SlotOf(unit) + kPublishedAt, kWordBytes},
                                                {SlotOf(unit), kPublishedAt}});
}

// The word is aligned in the private memory too, so that no page fault can split its copy.
bool ArenaFile::PublishByKernel(std::size_t unit, std::size_t begin, std::size_t end,
                                uint64_t published) const {
  char padding[kWordBytes];
  const std::size_t padding_bytes = -end % kWordBytes;
  StoreLe<uint64_t>(CopyOf(unit) + end + padding_bytes, published);
  return staging_->Scatter(unit * kCopyStride + begin, {{RecordsOf(unit) + begin, end - begin},
                                                        {padding, padding_bytes},
                                                        {SlotOf(unit) + kPublishedAt, kWordBytes}});
}

absl::StatusOr<bool> ArenaFile::Erase(std::size_t unit) const {
  const auto erase = [this](const char* at, std::size_t bytes) {
    return EraseRange(file_.get(), at - mapping_, at + bytes - mapping_);
  };
  EVENTLOG_RETURN_IF_ERROR(erase(SlotOf(unit) + kPublishedAt, kWordBytes));
  return erase(RecordsOf(unit), kArenaUnitBytes);
}

}  // namespace eventlog::inline v1::internal
