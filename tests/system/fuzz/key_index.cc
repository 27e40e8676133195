// Input: a flag byte and a key index. Flag bit 0 fixes all checksums, which simulates a buggy
// writer, and bit 1 makes the header match the segment in index.h.
#include <algorithm>
#include <vector>

#include "format/key_index_file.h"
#include "io/durable_file.h"
#include "segment/partial_key_index.h"
#include "segment/record_reader.h"
#include "support/batch_factory.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/index.h"

namespace eventlog::test {
namespace {

using internal::KeyEntry;
using internal::KeyIndexHeader;
using internal::KeyPage;

const uint64_t kSeed = TestIdentity().Seed();

// Fixes the checksums of the pages, the directory, the filter and the header, where they exist.
void FixAllChecksums(std::string* file, bool fitting) {
  constexpr std::size_t kOfData = 8;  // start of the fields that describe the segment
  if (fitting && file->size() >= internal::kKeyIndexHeaderBytes) {
    file->replace(kOfData, 40, GoodKeyIndex(), kOfData, 40);
  }
  FixHeaderChecksum(file->data(), file->size(), kSeed);
  const auto header = internal::DecodeKeyIndexHeader(*file, kSeed);
  if (!header.ok() || header->file_bytes() != static_cast<int64_t>(file->size())) return;
  const auto directory = static_cast<std::size_t>(header->directory_position());
  const auto filter = static_cast<std::size_t>(header->filter_position());
  const std::string_view bytes = *file;
  for (std::size_t page = 0; page < header->page_count(); ++page) {
    const auto begin = static_cast<std::size_t>(header->page_position(page));
    const std::size_t size =
        std::min(header->page_entries() * header->entry_bytes(), directory - begin);
    internal::StoreLe(file->data() + directory + page * sizeof(KeyPage) + 8,
                      internal::Hash64(bytes.substr(begin, size), kSeed));
  }
  internal::StoreLe(file->data() + 56,
                    internal::Hash64(bytes.substr(directory, filter - directory), kSeed));
  internal::StoreLe(file->data() + 64, internal::Hash64(bytes.substr(filter), kSeed));
  FixHeaderChecksum(file->data(), file->size(), kSeed);
}

}  // namespace

FUZZ_TARGET(key_index) {
  const auto how = Take<uint8_t>(&input);
  std::string file(input);
  if ((how & 1) != 0) FixAllChecksums(&file, (how & 2) != 0);
  // The decoder rebuilds the filter to verify it, which needs a larger budget.
  const auto decoded =
      WithBudget(4 * file.size(), [&] { return internal::DecodeKeyIndexFile(file, kSeed); });
  EVENTLOG_ASSERT(decoded.ok() || IsDecodeError(decoded.status()));
  // Whatever the file contains, lookups must terminate, as must reads of the records that they
  // find.
  const auto segment = SegmentWithKeys(file);
  const auto keys = segment->Keys();
  internal::KeyIndexCache filters(1 << 20);
  for (int64_t offset = 0; offset < kIndexedRecords; offset += 7) {
    std::vector<KeyEntry> entries;
    const internal::KeyHash key = internal::HashKey(std::to_string(offset), kSeed);
    EVENTLOG_ASSERT(keys->MayHave(key, &filters).ok());
    EVENTLOG_ASSERT(keys->FindNewest(key, kIndexedRecords, &filters).ok());
    EVENTLOG_ASSERT(keys->FindIn(key, {offset, INT64_MAX, SIZE_MAX}, &filters, &entries).ok());
    for (const KeyEntry& entry : entries) {
      const internal::WantedRecord wanted = {.place = entry.place, .segment = segment.get()};
      internal::StoredBatch batch;
      WithBudget(static_cast<std::size_t>(segment->end_position()),
                 [&] { return internal::RecordReader().Read({&wanted, 1}, &batch); });
    }
  }
  // The same bytes as the partial index of an active segment.
  const std::string partial_path = segment->PlaceOfKeys().partial_path();
  EVENTLOG_ASSERT(internal::ReplaceFile(segment->files()->file_system(), partial_path, file).ok());
  if (const auto partial = internal::OpenPartialKeyIndex(segment)) {
    EVENTLOG_ASSERT(partial->end_offset <= kIndexedRecords);
    partial->keys->FindNewest({}, kIndexedRecords, &filters).IgnoreError();
  }
  return decoded.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
