#include "continuous_backup/base_uploader.h"

#include <utility>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<int64_t> BaseUploader::Load(const BaseRef& newest, SegmentPieces pieces,
                                           const std::set<ChunkRef>& lost, bool verify) {
  FairMutexLock lock(&mutex_);
  inventory_.pieces() = std::move(pieces);
  inventory_.Forget(lost);
  if (verify) return inventory_.Verify();
  EVENTLOG_RETURN_IF_ERROR(inventory_.LoadUnreferenced(newest));
  return 0;
}

void BaseUploader::Publish() {
  MutexLock lock(&progress_mutex_);
  progress_ = {};
  if (upload_.has_value()) progress_ = {true, upload_->manifest(), upload_->bytes()};
}

BaseUploader::Progress BaseUploader::progress() const {
  MutexLock lock(&progress_mutex_);
  return progress_;
}

std::set<PartitionKey> BaseUploader::short_lived() {
  FairMutexLock lock(&mutex_);
  return short_lived_;
}

absl::Status BaseUploader::Plan(const CutSource& source, LogCut* cut, int64_t after_point,
                                Uploader uploader) {
  FairMutexLock lock(&mutex_);
  upload_.reset();
  uploader_ = uploader;
  std::erase_if(short_lived_, [cut](const auto& key) { return !cut->partitions.contains(key); });
  absl::StatusOr<BaseUpload> planned =
      BaseUpload::Plan(source, cut, &inventory_, after_point, &short_lived_);
  if (planned.ok()) upload_ = *std::move(planned);
  Publish();
  return planned.status();  // NOLINT(bugprone-use-after-move): only the value was moved
}

std::string BaseUploader::TakeWarning() {
  MutexLock lock(&progress_mutex_);
  return std::exchange(warning_, {});
}

void BaseUploader::Abandon(const absl::Status& cause) {
  constexpr int64_t kAbandonedBeforeWarning = 10;
  upload_.reset();
  if (++abandoned_ != kAbandonedBeforeWarning) return;
  MutexLock lock(&progress_mutex_);
  warning_ = fmt::format(
      "the upload of the log's segments was restarted {} times, most recently because of: {}. If "
      "the log deletes segments before they can be read, raise segment.bytes of that topic",
      abandoned_, std::string(cause.message()));
}

absl::StatusOr<bool> BaseUploader::Advance(Uploader uploader) {
  FairMutexLock lock(&mutex_);
  if (!upload_.has_value() || uploader != uploader_ || upload_->manifest().has_value())
    return false;
  const absl::Status advanced = upload_->Advance();
  const bool is_loss = absl::IsDataLoss(advanced);
  if (is_loss) Abandon(advanced);
  Publish();
  // The upload may have raced with retention or compaction, so the error must repeat.
  if (is_loss && std::exchange(last_loss_, advanced) != advanced) return true;
  EVENTLOG_RETURN_IF_ERROR(advanced);
  return true;
}

void BaseUploader::NoteCommitted() {
  FairMutexLock lock(&mutex_);
  inventory_.NoteBaseCommitted();
  abandoned_ = 0;
  upload_.reset();
  Publish();
}

void BaseUploader::Forget(const std::set<ChunkRef>& chunks) {
  FairMutexLock lock(&mutex_);
  inventory_.Forget(chunks);
  upload_.reset();
  Publish();
}

}  // namespace eventlog::inline v1::internal
