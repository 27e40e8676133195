// Input: a flag byte and a key summary. Flag bit 0 fixes all checksums, which simulates a buggy
// writer.
#include "segment/key_summary.h"

#include "eventlog/testing/memory_file_system.h"
#include "io/durable_file.h"
#include "support/batch_factory.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

void FixSummaryChecksums(std::string* file, uint64_t seed) {
  FixHeaderChecksum(file->data(), file->size(), seed);
  const auto header = internal::DecodeKeySummaryHeader(*file, seed);
  if (!header.ok() || header->file_bytes() != std::ssize(*file)) return;
  const std::string_view bytes = *file;
  const uint64_t table_hash =
      internal::Hash64(bytes.substr(static_cast<std::size_t>(header->table_position())), seed);
  constexpr std::size_t kSlotBytes = sizeof(internal::KeySummaryPage::slots);
  for (uint64_t page = 0; page < header->page_count; ++page) {
    const auto begin = static_cast<std::size_t>(internal::KeySummaryHeader::PagePosition(page));
    internal::StoreLe(file->data() + begin + kSlotBytes,
                      internal::Hash64(bytes.substr(begin, kSlotBytes), table_hash + page));
  }
  internal::StoreLe(file->data() + 24, table_hash);
  FixHeaderChecksum(file->data(), file->size(), seed);
}

}  // namespace

FUZZ_TARGET(key_summary) {
  const uint64_t seed = TestIdentity().Seed();
  const auto how = Take<uint8_t>(&input);
  std::string file(input);
  if ((how & 1) != 0) FixSummaryChecksums(&file, seed);
  MemoryFileSystem memory;
  EVENTLOG_ASSERT(internal::ReplaceFile(&memory, "summary", file).ok());
  internal::FileCache files(&memory, 1, 1);
  const auto summary =
      WithBudget(file.size(), [&] { return internal::KeySummary::Open(&files, "summary", seed); });
  EVENTLOG_ASSERT(summary.ok() || IsDecodeError(summary.status()));
  if (!summary.ok()) return Outcome::kRejected;
  // Every lookup terminates, whatever the pages contain.
  internal::KeyIndexCache cache(1 << 20);
  for (uint64_t i = 0; i < 16; ++i) {
    const absl::Status filtered = (*summary)->MayHave({i << 60, 0}, &cache).status();
    EVENTLOG_ASSERT(filtered.ok() || IsDecodeError(filtered));
    internal::KeySummary::RecordCursor records;
    const absl::Status found =
        (*summary)->Find({i << 60, 0}, [&](const internal::SummarySlot& slot) {
          const absl::Status read =
              records.At(**summary, slot.first_record + slot.record_count).status();
          EVENTLOG_ASSERT(read.ok() || IsDecodeError(read));
          return true;
        });
    EVENTLOG_ASSERT(found.ok() || IsDecodeError(found));
  }
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
