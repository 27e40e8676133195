#include "continuous_backup/base_uploader.h"

#include <utility>

#include "backup/source.h"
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
  absl::Status planned = ReadOmittingDeletedTopics(source, cut, [&]() -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(upload_, BaseUpload::Plan(source, cut, &inventory_, after_point));
    return absl::OkStatus();
  });
  Publish();
  return planned;
}

absl::StatusOr<bool> BaseUploader::Advance(Uploader uploader) {
  FairMutexLock lock(&mutex_);
  if (!upload_.has_value() || uploader != uploader_ || upload_->manifest().has_value())
    return false;
  const absl::Status advanced = upload_->Advance();
  const bool is_loss = absl::IsDataLoss(advanced);
  if (is_loss) upload_.reset();
  Publish();
  // The upload may have raced with retention or compaction, so the error must repeat.
  if (is_loss && std::exchange(last_loss_, advanced) != advanced) return true;
  EVENTLOG_RETURN_IF_ERROR(advanced);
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
