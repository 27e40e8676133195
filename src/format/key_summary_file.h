// A key summary covers consecutive rolled segments, and lists which of them may contain a key. For
// a key that is spread over several of them, it also lists the records. It is merged from their key
// indexes, stores hashes but no keys, and is named after its newest segment.
//
//      | header, padded with zeros to 512 bytes | filter pages | home pages | record pages |
//      | overflow pages | segment table |
//
//       0  u32  magic          "ELKS"
//       4  u16  version        2
//       6  u16  header_bytes   48
//       8  u32  segment_count  1 to 65,535
//      12  u32  home_pages     the number of entry pages that hashes are mapped to, at least 1
//      16  u64  page_count     of all four kinds
//      24  u64  table_hash     over the segment table
//      32  u64  record_pages
//      40  u64  header_hash    over [0, 40)
//
// The segment table has one u64 per segment, newest first: the directory_hash of the segment's key
// index, which identifies all entries of that index. A segment's position in the table is called
// its age. The summary is valid for a segment only if the table matches the current key index of
// that segment and of every newer segment in the table.
//
// There is one entry, a u64, for each distinct key of each segment. Its upper 48 bits are those of
// the `hash` field in the key index, and its lower 16 bits are the segment's age. Entries ascend
// through the entry pages, which are the home pages followed by the overflow pages. The home page
// of an entry is its upper 32 bits, multiplied by home_pages and divided by 2^32. An entry is
// stored in the first entry page from its home page on that has an unused slot, so a lookup needs
// no directory and usually reads one page.
//
// A page has 512 bytes: 63 u64 slots and a checksum over them, seeded with table_hash plus the page
// number. An entry page has entries in its first 58 slots, where unused slots follow the used ones
// and have all bits set. The next slot is the number of records that earlier pages list. The last
// four slots have four bits per entry, lowest first: the number of records that it lists.
//
// An entry lists either all records of its hash in its segment, newest first, or none. A record
// page holds 18 records, in the order of their entries. Each is bytes 12 to 39 of its key index
// entry.
//
// In version 1, the header has 40 bytes and no record_pages, and all 63 slots are for entries.
//
// The home_pages / 16 + 1 filter pages are a Bloom filter with about 5 bits per entry, which
// excludes about 92% of absent keys. An entry is mapped to a filter page as it is to a home page.
// Its upper 48 bits, multiplied by 0x9E3779B97F4A7C15 modulo 2^64, give four 16-bit numbers. Each
// number n sets bit n * 4032 / 2^16 of the page's slots.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/key_index_file.h"
#include "format/preamble.h"

namespace eventlog::inline v1::internal {

inline constexpr HeaderFormat kKeySummaryFormat = {"key summary", Magic("ELKS"), 2, 48};
inline constexpr std::size_t kMaxSummarySegments = 0xFFFF;
inline constexpr uint64_t kUnusedSummarySlot = UINT64_MAX;
inline constexpr uint64_t kSummaryRecordsPerPage = 18;

// Returns the summary entry for `key` in the newest segment, which has age 0. For an older segment,
// add its age (its position in the segment table) to the result.
inline uint64_t SummaryEntryOf(const KeyHash& key) { return key.hash >> 16 << 16; }
inline std::size_t AgeOfSummaryEntry(uint64_t entry) { return entry & 0xFFFF; }

// A record that an entry lists.
struct SummaryRecord {
  uint32_t offset_delta = 0;  // from the base offset of the entry's segment
  RecordPlace place = {};

  friend bool operator==(const SummaryRecord&, const SummaryRecord&) = default;
};

// An entry, and the numbers of the records that it lists.
struct SummarySlot {
  uint64_t entry = 0;
  uint64_t first_record = 0;
  uint64_t record_count = 0;  // 0: the segment's key index must be searched
};

// One page of a key summary. It has the same layout in memory and in the file.
struct KeySummaryPage {
  std::array<uint64_t, 63> slots = {};
  uint64_t page_hash = 0;

  // Bloom filter operations. Call them on the page that KeySummaryHeader::FilterPage(entry)
  // selects.
  void AddToFilter(uint64_t entry);
  bool FilterMayHave(uint64_t entry) const;
  // Returns a record of a record page. `number` counts from the first record of the summary.
  SummaryRecord Record(uint64_t number) const;
};
static_assert(sizeof(KeySummaryPage) == 512);

struct KeySummaryHeader {
  uint16_t version = kKeySummaryFormat.version;
  uint32_t segment_count = 0;
  uint32_t home_pages = 0;
  uint64_t page_count = 0;
  uint64_t table_hash = 0;
  uint64_t record_pages = 0;

  uint64_t filter_pages() const { return home_pages / 16 + 1; }
  uint64_t entry_pages() const { return page_count - filter_pages() - record_pages; }
  std::size_t entries_per_page() const { return version > 1 ? 58 : 63; }
  // Returns the index of an entry's home page among the entry pages.
  uint64_t HomeIndex(uint64_t entry) const { return ((entry >> 32) * home_pages) >> 32; }
  // These three return page numbers in the file.
  uint64_t FilterPage(uint64_t entry) const { return ((entry >> 32) * filter_pages()) >> 32; }
  uint64_t EntryPage(uint64_t index) const {
    return filter_pages() + index + (index < home_pages ? 0 : record_pages);
  }
  uint64_t RecordPage(uint64_t index) const { return filter_pages() + home_pages + index; }
  // Calls `visit` for each used slot of an entry page. Returns false as soon as `visit` does.
  bool ForEachSlot(const KeySummaryPage& page,
                   absl::FunctionRef<bool(const SummarySlot&)> visit) const;
  // Byte positions in the key summary file.
  static int64_t PagePosition(uint64_t page) {
    return static_cast<int64_t>((page + 1) * sizeof(KeySummaryPage));
  }
  int64_t table_position() const { return PagePosition(page_count); }
  int64_t file_bytes() const {
    return table_position() + static_cast<int64_t>(segment_count * sizeof(uint64_t));
  }
};

// Encodes a summary incrementally, because it may be larger than memory.
class KeySummaryEncoder {
 public:
  // `table` is the segment table: the directory_hash of each segment's key index, newest first.
  // `max_entries` is an upper bound on the number of entries, and determines the number of home
  // pages.
  KeySummaryEncoder(std::vector<uint64_t> table, uint64_t max_entries, uint64_t identity_seed);

  // Entries must be added in ascending order. Each lists at most 15 records.
  void Add(uint64_t entry, absl::Span<const SummaryRecord> records = {});
  // Encodes the remaining pages, the segment table and the header.
  void Finish();
  // Encoded bytes, and the file position at which to write them.
  struct Piece {
    int64_t position = 0;
    std::string bytes = {};
  };
  // Returns the bytes that were encoded since the last call, as one piece for each region of the
  // file: the header, the filter pages, the home pages, and the rest.
  std::array<Piece, 4> TakePieces();
  uint64_t table_hash() const { return header_.table_hash; }

 private:
  // A run of consecutive pages that is being encoded.
  struct Stream {
    uint64_t number = 0;  // page number of `page`, which is being filled
    KeySummaryPage page = {};
    Piece encoded = {};
  };
  void FinishPage(Stream* stream) const;
  void FinishEntryPage();

  const std::vector<uint64_t> table_;
  const uint64_t seed_;
  KeySummaryHeader header_;
  Piece encoded_header_;
  Stream filter_;
  Stream entries_;
  Stream records_;
  uint64_t entry_index_ = 0;    // of entries_.page
  std::size_t used_slots_ = 0;  // of entries_.page
  uint64_t record_count_ = 0;
  std::vector<KeySummaryPage> overflow_;  // their page numbers depend on the number of records
};

// These functions validate parts of a key summary file, and fail with DataLoss (kCorruptData).
// DecodeKeySummaryHeader may also fail with Unimplemented (kNewerFormat). Compare the file's size
// with header.file_bytes() before reading anything after the header.
absl::StatusOr<KeySummaryHeader> DecodeKeySummaryHeader(std::string_view bytes,
                                                        uint64_t identity_seed);
absl::Status CheckKeySummaryTable(const KeySummaryHeader& header, absl::Span<const uint64_t> table,
                                  uint64_t identity_seed);
absl::Status CheckKeySummaryPage(const KeySummaryHeader& header, uint64_t number,
                                 const KeySummaryPage& page);

}  // namespace eventlog::inline v1::internal
