#include "continuous_backup/segment_salvage.h"

#include "base/error.h"
#include "fmt/format.h"
#include "io/durable_file.h"
#include "partition/segment_repair.h"
#include "segment/batch_reader.h"
#include "segment/segment_draft.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::string> EncodeFiller(const LostRange& range,
                                         const PartitionIdentity& identity) {
  constexpr int64_t kMaxLostOffsets = int64_t{1} << 44;
  if (range.end - range.begin > kMaxLostOffsets) {
    return Corrupt("backup", fmt::format("it has no batch at offset {}", range.begin));
  }
  std::string batches;
  for (int64_t offset = range.begin; offset < range.end;) {
    const SealedBatch filler = SealFiller(offset, range.end, identity.Seed());
    batches += filler.head();
    offset = filler.header.next_offset();
  }
  return batches;
}

absl::StatusOr<int64_t> SalvageSegment(FileSystem* file_system, const std::string& path,
                                       const SegmentHeader& header, int64_t end_offset,
                                       std::vector<LostRange>* lost) {
  EVENTLOG_ASSIGN_OR_RETURN(auto file, file_system->OpenFile(path, FileSystem::Open::kReadOnly));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, file->Size());
  SegmentDraft draft(file_system, path);
  EVENTLOG_RETURN_IF_ERROR(draft.Start(header));
  int64_t offset = header.base_offset;
  const auto fill_to = [&](int64_t end) -> absl::Status {
    if (end <= offset) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::string filler,
        EncodeFiller(lost->emplace_back(LostRange{offset, end}), header.identity));
    return draft.Write(filler);
  };
  const uint64_t seed = header.identity.Seed();
  for (int64_t position = kSegmentHeaderBytes;;) {
    EVENTLOG_ASSIGN_OR_RETURN(position, FindNextBatch(file.get(), seed, position, size, offset));
    if (position < 0) break;
    std::vector<StoredBatch> batches;
    EVENTLOG_RETURN_IF_ERROR(
        ReadBatches(file.get(), path, seed, {position, size, 1, false}, &batches));
    const StoredBatch& batch = batches.front();
    if (batch.header.next_offset() > end_offset) break;
    EVENTLOG_RETURN_IF_ERROR(fill_to(batch.header.base_offset));
    EVENTLOG_RETURN_IF_ERROR(draft.Write(batch.stored));
    offset = batch.header.next_offset();
    position += batch.header.batch_bytes();
  }
  EVENTLOG_RETURN_IF_ERROR(fill_to(end_offset));
  file.reset();
  EVENTLOG_RETURN_IF_ERROR(draft.Finish());
  EVENTLOG_RETURN_IF_ERROR(DurableRename(file_system, draft.temporary_path(), path));
  return draft.position();
}

}  // namespace eventlog::inline v1::internal
