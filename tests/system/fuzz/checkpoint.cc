// Input: a flag byte and a checkpoint of any version. Flag bit 0 fixes the checksums.
#include "format/checkpoint.h"

#include <string>
#include <vector>

#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

constexpr std::size_t kVersion2HeaderBytes = 104;

void MakeGoodCheckpoint(std::string* file) {
  if (file->size() < internal::kPreambleBytes) return;
  internal::HeaderFormat format = internal::kCheckpointFormat;
  if (internal::LoadLe<uint16_t>(file->data() + 4) == 2) format.header_bytes = kVersion2HeaderBytes;
  FixChecksums(file, format, 0, format.header_bytes - 16u);
}

void CheckEntry(const internal::PartitionCheckpoint& entry) {
  EVENTLOG_ASSERT(entry.log_start_offset >= 0 && entry.log_start_offset <= entry.end_offset);
  const std::vector<internal::SegmentName> files = {0, entry.log_start_offset,
                                                    entry.segment_base_offset, entry.end_offset};
  EVENTLOG_ASSERT(CountBelowLogStart(entry, files) <= files.size());
}

}  // namespace

FUZZ_TARGET(checkpoint) {
  const auto how = Take<uint8_t>(&input);
  std::string file(input);
  if ((how & 1) != 0) MakeGoodCheckpoint(&file);
  const auto checkpoint =
      WithBudget(8 * file.size(), [&] { return internal::DecodeCheckpoint(file); });
  if (!checkpoint.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(checkpoint.status()));
    return Outcome::kRejected;
  }
  for (const internal::PartitionCheckpoint& entry : checkpoint->partitions) CheckEntry(entry);
  const std::string again = EncodeCheckpoint(*checkpoint);
  const bool is_current =
      internal::LoadLe<uint16_t>(file.data() + 4) == internal::kCheckpointFormat.version;
  EVENTLOG_ASSERT(!is_current || again == file);
  const auto decoded = internal::DecodeCheckpoint(again);
  EVENTLOG_ASSERT(decoded.ok() && *decoded == *checkpoint);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
