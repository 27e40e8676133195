#include "segment/segment_end.h"

#include "absl/types/span.h"
#include "base/bytes.h"
#include "format/index_file.h"
#include "format/record_batch.h"
#include "format/segment_header.h"

namespace eventlog::inline v1::internal {

// Reads only the index's segment size and last entry instead of the whole file, because recovery
// calls this for every segment.
std::optional<int64_t> LastIndexedPosition(FileSystem* file_system,
                                           const std::string& partition_directory,
                                           const SegmentName& segment, int64_t segment_bytes) {
  constexpr int64_t kSegmentBytesAt = 16;
  const auto index = file_system->OpenFile(OffsetIndexPath(partition_directory, segment),
                                           FileSystem::Open::kReadOnly);
  if (!index.ok()) return std::nullopt;
  const auto field_at = [&index](int64_t at) -> int64_t {
    char bytes[sizeof(int64_t)] = {};
    return (*index)->ReadAt(at, absl::MakeSpan(bytes)).ok() ? LoadLe<int64_t>(bytes) : -1;
  };
  const int64_t index_bytes = (*index)->Size().value_or(0);
  if (index_bytes < int64_t{kIndexHeaderBytes} || field_at(kSegmentBytesAt) != segment_bytes) {
    return std::nullopt;
  }
  if (index_bytes == int64_t{kIndexHeaderBytes}) return kSegmentHeaderBytes;
  const int64_t position = field_at(index_bytes - int64_t{sizeof(int64_t)});
  if (position < kSegmentHeaderBytes || position >= segment_bytes) return std::nullopt;
  return position;
}

std::optional<int64_t> ReadEndOffset(File* file, uint64_t identity_seed, int64_t position,
                                     int64_t segment_bytes) {
  std::optional<int64_t> end_offset;
  while (position < segment_bytes) {
    char bytes[kBatchHeaderBytes] = {};
    if (!file->ReadAt(position, absl::MakeSpan(bytes)).ok()) return std::nullopt;
    const auto header = DecodeBatchHeader({bytes, sizeof bytes}, identity_seed);
    if (!header.ok()) return std::nullopt;
    position += header->batch_bytes();
    end_offset = header->next_offset();
  }
  return position == segment_bytes ? end_offset : std::nullopt;
}

}  // namespace eventlog::inline v1::internal
