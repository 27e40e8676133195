#include "continuous_backup/base_uploader.h"

#include <utility>

#include "base/error.h"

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

absl::Status BaseUploader::Plan(const CutSource& source, LogCut* cut, int64_t after_point,
                                Uploader uploader) {
  FairMutexLock lock(&mutex_);
  upload_.reset();
  uploader_ = uploader;
  absl::StatusOr<BaseUpload> planned = BaseUpload::Plan(source, cut, &inventory_, after_point);
  if (planned.ok()) upload_ = *std::move(planned);
  Publish();
  return planned.status();  // NOLINT(bugprone-use-after-move): only the value was moved
}

absl::StatusOr<bool> BaseUploader::Advance(Uploader uploader) {
  FairMutexLock lock(&mutex_);
  if (!upload_.has_value() || uploader != uploader_ || upload_->manifest().has_value())
    return false;
  const absl::StatusOr<BaseUpload::Outcome> outcome = upload_->Advance();
  const bool is_loss = absl::IsDataLoss(outcome.status());
  if (is_loss || (outcome.ok() && *outcome == BaseUpload::Outcome::kOutdated)) upload_.reset();
  Publish();
  // The listing of the segments may have raced with a compaction, so the error must repeat.
  if (is_loss && std::exchange(last_loss_, outcome.status()) != outcome.status()) return true;
  EVENTLOG_RETURN_IF_ERROR(outcome);
  return true;
}

void BaseUploader::NoteCommitted() {
  FairMutexLock lock(&mutex_);
  inventory_.NoteBaseCommitted();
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
