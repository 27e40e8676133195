// Input: a flag byte, the first slot of an arena file, and the start of that slot's unit. Flag bit
// 0 fixes the header checksum, and bit 1 the published word that follows it.
#include "format/arena_chunk.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/format/fixtures.h"
#include "format/identity.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

// Returns the word that the writer would have published for the byte count in the given word,
// covering as many of these bytes as parse as records.
uint64_t GoodWord(std::string_view file) {
  const char* const slot = file.data();
  const auto bytes = internal::LoadLe<uint64_t>(slot + internal::kPublishedAt) & 0xffffff;
  std::string_view left = file.substr(internal::kArenaTableBytes, bytes);
  auto chain = internal::LoadLe<uint64_t>(slot + internal::kPublishedAt - 8);
  while (!left.empty()) {
    const char* const record = left.data();
    if (!internal::SkipRecord(&left).ok()) break;
    chain = internal::ChainRecord(chain, {record, static_cast<std::size_t>(left.data() - record)});
  }
  return internal::PublishedWord(bytes, chain);
}

}  // namespace

FUZZ_TARGET(arena_chunk) {
  const auto how = Take<uint8_t>(&input);
  static std::string file(internal::kArenaFileBytes, '\0');
  const std::string_view slot = TakeBytes(&input, internal::kArenaSlotBytes);
  const std::string_view records = TakeBytes(&input, 4 * internal::kArenaUnitBytes);
  std::fill_n(file.begin(), internal::kArenaSlotBytes, '\0');
  slot.copy(file.data(), slot.size());
  records.copy(file.data() + internal::kArenaTableBytes, records.size());
  const internal::Uuid log_id = internal::FixtureLogId();
  if ((how & 1) != 0) {
    const auto generation = internal::LoadLe<uint64_t>(file.data() + 8);
    FixHeaderChecksum(file.data(), internal::kPublishedAt,
                      internal::GenerationSeed(generation, log_id));
  }
  if ((how & 2) != 0) internal::StoreLe(file.data() + internal::kPublishedAt, GoodWord(file));

  std::optional<internal::ArenaChunkHeader> header;
  const auto frame = WithBudget(internal::kArenaFileBytes, [&] {
    return internal::DecodeArenaChunk(file, 0, internal::kFixtureGeneration, log_id, &header);
  });
  std::fill_n(file.begin() + internal::kArenaTableBytes, records.size(), '\0');
  if (!frame.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(frame.status()));
    return Outcome::kRejected;
  }
  if (!frame->has_value()) return Outcome::kRejected;  // the chunk has no valid records
  const std::string_view found = (*frame)->records;
  EVENTLOG_ASSERT(Within(file, found.data(), found.data() + found.size()));
  EVENTLOG_ASSERT(header.has_value() && header->base_offset == (*frame)->first_offset);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
