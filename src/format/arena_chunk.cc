#include "format/arena_chunk.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/identity.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {
namespace {

ArenaChunkHeader LoadChunkHeader(const char* from) {
  ArenaChunkHeader header;
  header.generation = LoadLe<uint64_t>(from + 8);
  header.topic_id = LoadLe<int32_t>(from + 16);
  header.partition = LoadLe<int32_t>(from + 20);
  header.base_offset = LoadLe<int64_t>(from + 24);
  header.base_timestamp_ms = LoadLe<int64_t>(from + 32);
  header.leader_epoch = LoadLe<int32_t>(from + 40);
  header.chunk_bytes = LoadLe<uint32_t>(from + 44);
  return header;
}

// The checksum is seeded with the generation that is stored in the header itself.
absl::StatusOr<ArenaChunkHeader> DecodeChunkHeader(std::string_view slot, const Uuid& log_id) {
  const auto generation = LoadLe<uint64_t>(slot.data() + 8);
  EVENTLOG_RETURN_IF_ERROR(CheckHeader(slot.substr(0, kPublishedAt), kArenaChunkFormat,
                                       GenerationSeed(generation, log_id)));
  return LoadChunkHeader(slot.data());
}

}  // namespace

absl::StatusOr<JournalFrame> DecodeAddedRecords(const JournalFrame& known, std::string_view added,
                                                uint64_t published, uint64_t* chain) {
  JournalFrame frame = known;
  frame.first_offset = known.end_offset();
  frame.record_count = 0;
  frame.records = added;
  uint64_t hash = *chain;
  for (std::string_view left = added; !left.empty(); ++frame.record_count) {
    const std::string_view before = left;
    EVENTLOG_RETURN_IF_ERROR(SkipRecord(&left));
    hash = ChainRecord(hash, before.substr(0, before.size() - left.size()));
  }
  if (PublishedWord(known.records.size() + added.size(), hash) != published) {
    return Corrupt("arena chunk",
                   "the checksum of its records does not match the one stored in its slot");
  }
  EVENTLOG_RETURN_IF_ERROR(CheckFrame(frame));
  *chain = hash;
  return frame;
}

uint64_t StoreArenaChunkHeader(char* slot, const ArenaChunkHeader& header, const Uuid& log_id) {
  StoreLe(slot + 8, header.generation);
  StoreLe(slot + 16, header.topic_id);
  StoreLe(slot + 20, header.partition);
  StoreLe(slot + 24, header.base_offset);
  StoreLe(slot + 32, header.base_timestamp_ms);
  StoreLe(slot + 40, header.leader_epoch);
  StoreLe(slot + 44, header.chunk_bytes);
  FinishHeader(slot, kArenaChunkFormat, GenerationSeed(header.generation, log_id));
  return LoadLe<uint64_t>(slot + kArenaChunkFormat.header_bytes - sizeof(uint64_t));
}

absl::StatusOr<std::optional<JournalFrame>> DecodeArenaChunk(
    std::string_view file, std::size_t index, uint64_t generation, const Uuid& log_id,
    std::optional<ArenaChunkHeader>* header, uint64_t* chain) {
  EVENTLOG_ASSERT(file.size() == kArenaFileBytes && index < kArenaSlots);
  header->reset();
  const std::string_view slot = file.substr(index * kArenaSlotBytes, kArenaSlotBytes);
  const auto published = LoadLe<uint64_t>(slot.data() + kPublishedAt);
  if (published == 0) return std::nullopt;  // never used, or its first record is not published yet
  EVENTLOG_ASSIGN_OR_RETURN(const ArenaChunkHeader chunk, DecodeChunkHeader(slot, log_id));
  if (chunk.generation < generation) return std::nullopt;
  *header = chunk;
  if (chunk.generation > generation) {
    return Corrupt("arena chunk",
                   fmt::format("has generation {}, but the log's newest generation is {}",
                               chunk.generation, generation));
  }
  const std::size_t bytes = PublishedBytes(published);
  const std::string_view units = file.substr(kArenaTableBytes + index * kArenaUnitBytes);
  if (bytes == 0 || bytes > chunk.chunk_bytes || chunk.chunk_bytes > units.size()) {
    return Corrupt("arena chunk", "the chunk size or the total record size is out of range");
  }
  JournalFrame frame;
  frame.topic_id = chunk.topic_id;
  frame.partition = chunk.partition;
  frame.batch_base_offset = chunk.base_offset;
  frame.base_timestamp_ms = chunk.base_timestamp_ms;
  frame.first_offset = chunk.base_offset;
  frame.leader_epoch = chunk.leader_epoch;
  auto hash = LoadLe<uint64_t>(slot.data() + kPublishedAt - sizeof(uint64_t));
  EVENTLOG_ASSIGN_OR_RETURN(frame,
                            DecodeAddedRecords(frame, units.substr(0, bytes), published, &hash));
  if (chain != nullptr) *chain = hash;
  return frame;
}

}  // namespace eventlog::inline v1::internal
