// The input: a byte, then a key index. The byte's lowest bit asks for good hashes everywhere, as if
// the writer had been wrong, the next one for a header that fits the segment in index.h.
#include <algorithm>
#include <vector>

#include "format/key_index_file.h"
#include "fuzz/allocations.h"
#include "fuzz/bytes.h"
#include "fuzz/index.h"
#include "support/batch_factory.h"

namespace eventlog::test {
namespace {

using internal::KeyEntry;
using internal::KeyIndexHeader;
using internal::KeyPage;

const uint64_t kSeed = TestIdentity().Seed();

// The hashes of the pages, the directory, the filter and the header, as far as the file has them.
void MakeAllHashesGood(std::string* file, bool fitting) {
  constexpr std::size_t kOfData = 8;  // what a header says of the data file
  if (fitting && file->size() >= internal::kKeyIndexHeaderBytes) {
    file->replace(kOfData, 40, GoodKeyIndex(), kOfData, 40);
  }
  MakeHeaderHashGood(file->data(), file->size(), kSeed);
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
  MakeHeaderHashGood(file->data(), file->size(), kSeed);
}

}  // namespace

FUZZ_TARGET(key_index) {
  const auto how = Take<uint8_t>(&input);
  std::string file(input);
  if ((how & 1) != 0) MakeAllHashesGood(&file, (how & 2) != 0);
  // The filter is made again, to compare it.
  const auto decoded =
      WithBudget(4 * file.size(), [&] { return internal::DecodeKeyIndexFile(file, kSeed); });
  EVENTLOG_ASSERT(decoded.ok() || IsRefusal(decoded.status()));
  // Whatever is there, a lookup ends, and so does the reading of what it names.
  const auto segment = SegmentWithKeys(file);
  const auto keys = segment->Keys();
  internal::KeyIndexCache filters(1 << 20);
  for (int64_t offset = 0; offset < kIndexedRecords; offset += 7) {
    std::vector<KeyEntry> entries;
    const internal::KeyHash key = internal::HashKey(std::to_string(offset), kSeed);
    EVENTLOG_ASSERT(keys->MayHave(key, &filters).ok());
    EVENTLOG_ASSERT(keys->FindNewest(key, kIndexedRecords, &filters).ok());
    EVENTLOG_ASSERT(keys->Find(key, &entries, &filters, offset).ok());
    for (const KeyEntry& entry : entries) {
      internal::StoredBatch batch;
      WithBudget(static_cast<std::size_t>(segment->end_position()),
                 [&] { return segment->OpenRecords().Read({entry.place}, &batch); });
    }
  }
  return decoded.ok() ? Outcome::kDecoded : Outcome::kRefused;
}

}  // namespace eventlog::test
