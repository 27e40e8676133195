#include "partition/unsynced_files.h"

#include "base/error.h"
#include "io/durable_file.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {

void UnsyncedFiles::Add(const std::shared_ptr<Segment>& segment) {
  MutexLock lock(&mutex_);
  if (segments_.empty() || segments_.back() != segment) segments_.push_back(segment);
}

void UnsyncedFiles::AddDirectory() {
  MutexLock lock(&mutex_);
  has_directory_ = true;
}

void UnsyncedFiles::AddParent() {
  MutexLock lock(&mutex_);
  has_parent_ = true;
}

void UnsyncedFiles::Forget(const std::shared_ptr<Segment>& segment) {
  MutexLock lock(&mutex_);
  std::erase(segments_, segment);
}

void UnsyncedFiles::Clear() {
  MutexLock syncing(&sync_mutex_);
  failure_ = absl::OkStatus();
  MutexLock lock(&mutex_);
  segments_.clear();
  has_parent_ = false;
  has_directory_ = false;
}

bool UnsyncedFiles::empty() const {
  MutexLock lock(&mutex_);
  return segments_.empty() && !has_directory_;
}

bool UnsyncedFiles::has_directory() const {
  MutexLock lock(&mutex_);
  return has_directory_;
}

absl::Status UnsyncedFiles::NoteResult(absl::Status synced) {
  if (!IsRefusal(synced)) failure_ = OwnCopy(synced);
  return synced;
}

absl::Status UnsyncedFiles::Sync() {
  MutexLock syncing(&sync_mutex_);
  if (!failure_.ok()) return OwnCopy(failure_);
  std::vector<std::shared_ptr<Segment>> segments;
  bool has_directory = false;
  bool has_parent = false;
  {
    MutexLock lock(&mutex_);
    segments.swap(segments_);
    has_directory = std::exchange(has_directory_, false);
    has_parent = has_directory && std::exchange(has_parent_, false);
  }
  absl::Status synced;
  for (const auto& segment : segments) {
    if (synced.ok()) synced = segment->Sync();
  }
  if (synced.ok() && has_directory) synced = file_system_->SyncDirectory(directory_);
  if (synced.ok() && has_parent) synced = file_system_->SyncDirectory(ParentDirectory(directory_));
  if (synced.ok()) return synced;
  for (const auto& segment : segments) Add(segment);
  if (has_parent) AddParent();
  if (has_directory) AddDirectory();
  return NoteResult(std::move(synced));
}

absl::Status UnsyncedFiles::Rename(const std::string& from, const std::string& to) {
  MutexLock syncing(&sync_mutex_);
  if (!failure_.ok()) return OwnCopy(failure_);
  return NoteResult(DurableRename(file_system_, from, to));
}

void UnsyncedFiles::RemoveDirectory() {
  MutexLock syncing(&sync_mutex_);
  if (!file_system_->Remove(directory_).ok()) return;
  MutexLock lock(&mutex_);
  has_directory_ = false;
}

}  // namespace eventlog::inline v1::internal
