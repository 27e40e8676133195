#include "io/file_cache.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "base/error.h"
#include "io/free_descriptors.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kWritebackBytes = 2 << 20;

}  // namespace

FileCache::FileCache(FileSystem* file_system, std::size_t max_open_files,
                     std::size_t max_dirty_files, std::function<void()> schedule_writeback)
    : file_system_(file_system),
      max_open_files_(max_open_files),
      max_dirty_files_(max_dirty_files),
      schedule_writeback_(std::move(schedule_writeback)) {}

absl::StatusOr<std::shared_ptr<File>> FileCache::Open(const std::string& path) {
  MutexLock lock(&mutex_);
  if (auto file = Find(path)) return file;
  EvictForOpen();
  // Another thread may have opened the file while EvictForOpen released the mutex.
  if (auto file = Find(path)) return file;
  return OpenNew(path, FileSystem::Open::kExisting);
}

absl::StatusOr<std::shared_ptr<File>> FileCache::Create(const std::string& path) {
  MutexLock lock(&mutex_);
  EvictForOpen();
  return OpenNew(path, FileSystem::Open::kCreateNew);
}

absl::StatusOr<std::shared_ptr<File>> FileCache::OpenNew(const std::string& path,
                                                         FileSystem::Open how) {
  for (;;) {
    auto opened = file_system_->OpenFile(path, how);
    const bool no_descriptor =
        absl::IsResourceExhausted(opened.status()) && !IsDiskFull(opened.status());
    if (no_descriptor && CloseVictim()) continue;
    EVENTLOG_RETURN_IF_ERROR(opened);
    if (how == FileSystem::Open::kExisting) {
      // Another thread may have opened the file while CloseVictim released the mutex.
      if (auto file = Find(path)) return file;
    }
    std::shared_ptr<File> file = *std::move(opened);
    Insert(path, file);
    return file;
  }
}

std::shared_ptr<const char> FileCache::MapIfBusy(const std::string& path, int64_t bytes,
                                                 int64_t reads) {
  // A page fault maps 64 KiB, and costs a few reads. Creating the mapping costs some more.
  constexpr int64_t kBytesPerRead = 16 << 10;
  constexpr int64_t kLeastReads = 32;
  MutexLock lock(&mutex_);
  const auto found = entries_.find(path);
  if (found == entries_.end() || found->second.file == nullptr) return nullptr;
  Touch(&*found);
  Mapping& mapping = found->second.mapping;
  if (bytes <= mapping.bytes) return mapping.memory;
  mapping.reads += reads;
  if (mapping.reads < kLeastReads + bytes / kBytesPerRead) return nullptr;
  bytes = static_cast<int64_t>(std::bit_ceil(static_cast<uint64_t>(bytes)));  // the file may grow
  mapping = {found->second.file->MapUnsafe(bytes, File::Access::kRead), bytes};
  return mapping.memory;
}

void FileCache::MarkDirty(const std::string& path) {
  MutexLock lock(&mutex_);
  Named& named = *entries_.try_emplace(path).first;
  if (std::exchange(named.second.dirty, true)) return;
  if (named.second.file != nullptr) Touch(&named);
}

void FileCache::NoteWritten(const std::string& path, int64_t bytes) {
  if (schedule_writeback_ == nullptr) return;
  {
    MutexLock lock(&mutex_);
    const auto found = entries_.find(path);
    if (found == entries_.end()) return;
    found->second.new_bytes += bytes;
    new_bytes_ += bytes;
    if (new_bytes_ < kWritebackBytes) return;
    new_bytes_ = 0;
  }
  schedule_writeback_();
}

void FileCache::StartWriteback(int64_t min_bytes) {
  std::vector<std::string> paths;
  {
    MutexLock lock(&mutex_);
    for (const Named* named : dirty_) {
      if (named->second.new_bytes >= min_bytes) paths.push_back(named->first);
    }
  }
  for (const std::string& path : paths) {
    std::shared_ptr<File> file;  // one at a time, because a file in use cannot be evicted
    {
      MutexLock lock(&mutex_);
      const auto found = entries_.find(path);
      if (found == entries_.end()) continue;
      found->second.new_bytes = 0;
      file = found->second.file;
    }
    if (file != nullptr) file->StartWriteback();
  }
}

absl::Status FileCache::Sync(const std::string& path) {
  MutexLock lock(&mutex_);
  return SyncEntry(path);
}

bool FileCache::IsDirty(const std::string& path) const {
  MutexLock lock(&mutex_);
  const auto found = entries_.find(path);
  if (found == entries_.end()) return false;
  const Entry& entry = found->second;
  return entry.dirty || entry.syncing || !entry.failure.ok();
}

void FileCache::Forget(const std::string& path) {
  std::shared_ptr<File> file;  // closed without the lock: that frees a deleted file, which is slow
  Mapping mapping;
  MutexLock lock(&mutex_);
  const auto found = entries_.find(path);
  if (found == entries_.end()) return;
  Unlink(&found->second);
  file = std::move(found->second.file);
  mapping = std::move(found->second.mapping);
  entries_.erase(found);
  sync_ended_.NotifyAll();
}

void FileCache::ForgetAll() {
  gatherer_.Clear();
  MutexLock lock(&mutex_);
  entries_.clear();
  clean_.clear();
  dirty_.clear();
  sync_ended_.NotifyAll();
}

std::size_t FileCache::open_files() const {
  MutexLock lock(&mutex_);
  return open_count();
}

std::shared_ptr<File> FileCache::Find(const std::string& path) {
  const auto found = entries_.find(path);
  if (found == entries_.end() || found->second.file == nullptr) return nullptr;
  Touch(&*found);
  return found->second.file;
}

void FileCache::Touch(Named* named) {
  Entry& entry = named->second;
  LruList* const belongs = IsClean(entry) ? &clean_ : &dirty_;
  if (entry.recent == nullptr) {
    entry.used = belongs->insert(belongs->begin(), named);
  } else {
    belongs->splice(belongs->begin(), *entry.recent, entry.used);
  }
  entry.recent = belongs;
}

void FileCache::Unlink(Entry* entry) {
  if (entry->recent != nullptr) entry->recent->erase(entry->used);
  entry->recent = nullptr;
}

void FileCache::Insert(const std::string& path, std::shared_ptr<File> file) {
  Named& named = *entries_.try_emplace(path).first;
  // Replaces the cached descriptor, if any. There is one if the file was deleted externally and has
  // now been created again.
  named.second.file = std::move(file);
  named.second.mapping = {};
  Touch(&named);
}

void FileCache::EvictForOpen() {
  while (open_count() >= max_open_files_) {
    const Named* const victim = Victim();
    if (victim == nullptr) break;
    if (!IsClean(victim->second) && open_count() < max_dirty_files_) break;
    if (!CloseVictim()) break;
  }
  while (open_count() > 0 && !HasFreeDescriptors(kDescriptorsLeftByCache + 1)) {
    if (!CloseVictim()) break;
  }
}

bool FileCache::EvictOne() {
  MutexLock lock(&mutex_);
  return CloseVictim();
}

bool FileCache::CloseVictim() {
  const Named* const victim = Victim();
  if (victim == nullptr) return false;
  const std::string path = victim->first;
  static_cast<void>(SyncEntry(path));  // a failure is stored, and returned by a later Sync
  CloseUnlessUsed(path);
  return true;
}

const FileCache::Named* FileCache::Victim() const {
  for (const LruList* recent : {&clean_, &dirty_}) {
    for (auto named = recent->rbegin(); named != recent->rend(); ++named) {
      if ((*named)->second.file.use_count() == 1) return *named;
    }
  }
  return nullptr;
}

absl::Status FileCache::SyncEntry(const std::string& path) {
  auto found = entries_.find(path);
  while (found != entries_.end() && found->second.syncing) {
    sync_ended_.Wait(&mutex_);
    found = entries_.find(path);
  }
  if (found == entries_.end()) return absl::OkStatus();
  if (!found->second.failure.ok() || !found->second.dirty) return found->second.failure;
  // Reopen the file. It is closed if a caller that was still using it called MarkDirty after
  // Forget.
  if (found->second.file == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(std::shared_ptr<File> file,
                              file_system_->OpenFile(path, FileSystem::Open::kExisting));
    Insert(path, std::move(file));
  }
  Entry& entry = found->second;
  // Keep the file dirty if a caller is using it, because that caller may write after this fsync.
  entry.dirty = entry.file.use_count() > 1;
  entry.syncing = true;
  new_bytes_ -= std::min(new_bytes_, std::exchange(entry.new_bytes, 0));
  const std::shared_ptr<File> file = entry.file;
  mutex_.Unlock();
  absl::Status status = AsFailure(file->SyncData());
  mutex_.Lock();
  found = entries_.find(path);
  if (found != entries_.end() && found->second.file == file) {
    found->second.syncing = false;
    found->second.failure = status;
    Touch(&*found);
    sync_ended_.NotifyAll();
  }
  return status;
}

void FileCache::CloseUnlessUsed(const std::string& path) {
  const auto found = entries_.find(path);
  if (found == entries_.end() || found->second.file == nullptr) return;
  Entry& entry = found->second;
  if (entry.file.use_count() > 1 || (entry.dirty && entry.failure.ok())) return;
  Unlink(&entry);
  entry.file = nullptr;
  entry.mapping = {};
  if (entry.failure.ok()) entries_.erase(found);
}

}  // namespace eventlog::inline v1::internal
