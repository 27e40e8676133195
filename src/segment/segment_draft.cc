#include "segment/segment_draft.h"

#include <utility>

#include "eventlog/status_macros.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kWritebackBytes = 2 << 20;
constexpr std::size_t kWriteBytes = 256 << 10;  // size of the write buffer

}  // namespace

SegmentDraft::SegmentDraft(FileSystem* file_system, std::string path)
    : file_system_(file_system),
      path_(std::move(path)),
      temporary_path_(path_ + std::string(kTemporarySuffix)) {}

absl::Status SegmentDraft::Start(const SegmentHeader& header) {
  EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system_, temporary_path_));
  EVENTLOG_ASSIGN_OR_RETURN(file_,
                            file_system_->OpenFile(temporary_path_, FileSystem::Open::kCreateNew));
  return Write(EncodeSegmentHeader(header));
}

absl::Status SegmentDraft::Write(std::string_view bytes) {
  if (unwritten_.size() + bytes.size() > kWriteBytes) EVENTLOG_RETURN_IF_ERROR(WriteOut());
  if (bytes.size() < kWriteBytes) {
    unwritten_.append(bytes);
  } else {
    EVENTLOG_RETURN_IF_ERROR(file_->WriteAt(position_, {bytes}));
  }
  const int64_t before = position_;
  position_ += static_cast<int64_t>(bytes.size());
  // One fsync of a whole segment would delay the journal's fsyncs.
  if (before / kWritebackBytes != position_ / kWritebackBytes) file_->StartWriteback();
  return absl::OkStatus();
}

absl::Status SegmentDraft::Write(const SealedBatch& batch) {
  EVENTLOG_RETURN_IF_ERROR(Write(batch.head()));
  return Write(batch.body());
}

absl::Status SegmentDraft::WriteOut() {
  if (unwritten_.empty()) return absl::OkStatus();
  const int64_t at = position_ - static_cast<int64_t>(unwritten_.size());
  EVENTLOG_RETURN_IF_ERROR(file_->WriteAt(at, {std::string_view(unwritten_)}));
  unwritten_.clear();
  return absl::OkStatus();
}

absl::Status SegmentDraft::Finish() {
  EVENTLOG_RETURN_IF_ERROR(WriteOut());
  EVENTLOG_RETURN_IF_ERROR(file_->SyncData());
  file_.reset();
  return absl::OkStatus();
}

absl::Status SegmentDraft::Discard() {
  file_.reset();
  return RemoveIfExists(file_system_, temporary_path_);
}

}  // namespace eventlog::inline v1::internal
