#include "continuous_backup/part_uploader.h"

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

void PartUploader::Begin(int64_t after_point) {
  if (std::exchange(after_point_, after_point) != after_point) stored_.clear();
  waiting_.clear();
}

absl::StatusOr<ChunkRef> PartUploader::Add(std::map<PartitionKey, std::string> batches) {
  NewChunk chunk(after_point_, EncodeChanges({.batches = std::move(batches)}));
  const ChunkRef part = chunk.ref;
  if (!stored_.contains(part)) waiting_.push_back(std::move(chunk));
  if (waiting_.size() == kChunksPerUpload) EVENTLOG_RETURN_IF_ERROR(Finish());
  return part;
}

absl::Status PartUploader::Finish() {
  error_ = writer_->Put(&waiting_);
  for (const NewChunk& chunk : waiting_) {
    if (chunk.is_stored) stored_.insert(chunk.ref);
  }
  waiting_.clear();
  return error_.ok() ? absl::OkStatus() : absl::UnknownError("a part was not uploaded");
}

}  // namespace eventlog::inline v1::internal
