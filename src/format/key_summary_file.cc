#include "format/key_summary_file.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint64_t kEntriesPerHomePage = 43;  // fills pages to 75%, so that few overflow
constexpr uint64_t kMaxSummaryPages = uint64_t{1} << 40;  // keeps file positions from overflowing
constexpr HeaderFormat kKeySummaryV1 = {kKeySummaryFormat.name, kKeySummaryFormat.magic, 1, 40};
constexpr std::size_t kFirstRecordSlot = 58;
constexpr std::size_t kFirstCountSlot = 59;
constexpr std::size_t kSummaryRecordBytes = sizeof(uint32_t) + sizeof(RecordPlace);
static_assert(kSummaryRecordsPerPage * kSummaryRecordBytes == sizeof(KeySummaryPage::slots));

std::size_t PositionInRecordPage(uint64_t number) {
  return static_cast<std::size_t>(number % kSummaryRecordsPerPage) * kSummaryRecordBytes;
}

uint64_t HashSummaryPage(const KeySummaryHeader& header, uint64_t number,
                         const KeySummaryPage& page) {
  return Hash64(BytesOf(absl::MakeConstSpan(page.slots)), header.table_hash + number);
}

// Returns the four bits that an entry sets in its Bloom filter page.
std::array<std::size_t, 4> FilterBitsOf(uint64_t entry) {
  constexpr uint64_t kPageBits = 8 * sizeof(KeySummaryPage::slots);
  uint64_t mixed = (entry >> 16) * 0x9E3779B97F4A7C15;
  std::array<std::size_t, 4> bits = {};
  for (std::size_t& bit : bits) {
    bit = static_cast<std::size_t>(((mixed & 0xFFFF) * kPageBits) >> 16);
    mixed >>= 16;
  }
  return bits;
}

}  // namespace

void KeySummaryPage::AddToFilter(uint64_t entry) {
  for (const std::size_t bit : FilterBitsOf(entry)) slots[bit / 64] |= uint64_t{1} << (bit % 64);
}

bool KeySummaryPage::FilterMayHave(uint64_t entry) const {
  uint64_t found = 1;
  for (const std::size_t bit : FilterBitsOf(entry)) found &= slots[bit / 64] >> (bit % 64);
  return found != 0;
}

SummaryRecord KeySummaryPage::Record(uint64_t number) const {
  const char* const from =
      reinterpret_cast<const char*>(slots.data()) + PositionInRecordPage(number);
  SummaryRecord record = {.offset_delta = LoadLe<uint32_t>(from)};
  std::memcpy(&record.place, from + sizeof(uint32_t), sizeof record.place);
  return record;
}

bool KeySummaryHeader::ForEachSlot(const KeySummaryPage& page,
                                   absl::FunctionRef<bool(const SummarySlot&)> visit) const {
  const bool lists = version > 1;
  SummarySlot slot = {.first_record = lists ? page.slots[kFirstRecordSlot] : 0};
  for (std::size_t i = 0; i < entries_per_page() && page.slots[i] != kUnusedSummarySlot; ++i) {
    slot.entry = page.slots[i];
    slot.first_record += slot.record_count;
    slot.record_count = lists ? page.slots[kFirstCountSlot + i / 16] >> (4 * (i % 16)) & 15 : 0;
    if (!visit(slot)) return false;
  }
  return true;
}

KeySummaryEncoder::KeySummaryEncoder(std::vector<uint64_t> table, uint64_t max_entries,
                                     uint64_t identity_seed)
    : table_(std::move(table)), seed_(identity_seed) {
  EVENTLOG_ASSERT(!table_.empty() && table_.size() <= kMaxSummarySegments);
  header_.segment_count = static_cast<uint32_t>(table_.size());
  header_.home_pages =
      static_cast<uint32_t>(std::min<uint64_t>(max_entries / kEntriesPerHomePage + 1, UINT32_MAX));
  header_.table_hash = Hash64(BytesOf(absl::MakeConstSpan(table_)), seed_);
  entries_.number = header_.EntryPage(0);
  records_.number = header_.RecordPage(0);
  for (Stream* const stream : {&filter_, &entries_, &records_}) {
    stream->encoded.position = KeySummaryHeader::PagePosition(stream->number);
  }
}

void KeySummaryEncoder::Add(uint64_t entry, absl::Span<const SummaryRecord> records) {
  EVENTLOG_ASSERT(records.size() < 16);
  while (filter_.number < header_.FilterPage(entry)) FinishPage(&filter_);
  filter_.page.AddToFilter(entry);
  while (used_slots_ == header_.entries_per_page() || entry_index_ < header_.HomeIndex(entry)) {
    FinishEntryPage();
  }
  entries_.page.slots[kFirstCountSlot + used_slots_ / 16] |= uint64_t{records.size()}
                                                             << (4 * (used_slots_ % 16));
  entries_.page.slots[used_slots_++] = entry;
  for (const SummaryRecord& record : records) {
    char* const to =
        reinterpret_cast<char*>(records_.page.slots.data()) + PositionInRecordPage(record_count_);
    StoreLe(to, record.offset_delta);
    std::memcpy(to + sizeof(uint32_t), &record.place, sizeof record.place);
    if (++record_count_ % kSummaryRecordsPerPage == 0) FinishPage(&records_);
  }
}

void KeySummaryEncoder::FinishPage(Stream* stream) const {
  stream->page.page_hash = HashSummaryPage(header_, stream->number++, stream->page);
  stream->encoded.bytes.append(BytesOf(absl::MakeConstSpan(&stream->page, 1)));
  stream->page = {};
}

void KeySummaryEncoder::FinishEntryPage() {
  auto& slots = entries_.page.slots;
  std::fill(slots.begin() + std::exchange(used_slots_, 0), slots.begin() + kFirstRecordSlot,
            kUnusedSummarySlot);
  if (entry_index_++ < header_.home_pages) {
    FinishPage(&entries_);
  } else {
    overflow_.push_back(std::exchange(entries_.page, {}));
  }
  slots[kFirstRecordSlot] = record_count_;
}

void KeySummaryEncoder::Finish() {
  while (filter_.number < header_.filter_pages()) FinishPage(&filter_);
  while (used_slots_ > 0 || entry_index_ < header_.home_pages) FinishEntryPage();
  if (record_count_ % kSummaryRecordsPerPage != 0) FinishPage(&records_);
  const uint64_t record_pages = records_.number - header_.RecordPage(0);
  for (const KeySummaryPage& page : overflow_) {
    records_.page = page;
    FinishPage(&records_);
  }
  records_.encoded.bytes.append(BytesOf(absl::MakeConstSpan(table_)));
  encoded_header_.bytes.assign(sizeof(KeySummaryPage), '\0');
  char* const to = encoded_header_.bytes.data();
  StoreLe(to + 8, header_.segment_count);
  StoreLe(to + 12, header_.home_pages);
  StoreLe(to + 16, records_.number);
  StoreLe(to + 24, header_.table_hash);
  StoreLe(to + 32, record_pages);
  FinishHeader(to, kKeySummaryFormat, seed_);
}

std::array<KeySummaryEncoder::Piece, 4> KeySummaryEncoder::TakePieces() {
  const auto take = [](Piece* piece) {
    return std::exchange(*piece, {.position = piece->position + std::ssize(piece->bytes)});
  };
  return {take(&encoded_header_), take(&filter_.encoded), take(&entries_.encoded),
          take(&records_.encoded)};
}

absl::StatusOr<KeySummaryHeader> DecodeKeySummaryHeader(std::string_view bytes,
                                                        uint64_t identity_seed) {
  const bool is_v1 = bytes.size() >= kPreambleBytes && LoadLe<uint16_t>(bytes.data() + 4) == 1;
  const HeaderFormat& format = is_v1 ? kKeySummaryV1 : kKeySummaryFormat;
  EVENTLOG_RETURN_IF_ERROR(CheckHeader(bytes, format, identity_seed));
  const KeySummaryHeader header = {.version = format.version,
                                   .segment_count = LoadLe<uint32_t>(bytes.data() + 8),
                                   .home_pages = LoadLe<uint32_t>(bytes.data() + 12),
                                   .page_count = LoadLe<uint64_t>(bytes.data() + 16),
                                   .table_hash = LoadLe<uint64_t>(bytes.data() + 24),
                                   .record_pages = is_v1 ? 0 : LoadLe<uint64_t>(bytes.data() + 32)};
  if (header.segment_count == 0 || header.segment_count > kMaxSummarySegments ||
      header.home_pages == 0 || header.page_count > kMaxSummaryPages ||
      header.record_pages > header.page_count ||
      header.page_count < header.RecordPage(header.record_pages)) {
    return Corrupt(kKeySummaryFormat.name, "segment or page count is out of range");
  }
  return header;
}

absl::Status CheckKeySummaryTable(const KeySummaryHeader& header, absl::Span<const uint64_t> table,
                                  uint64_t identity_seed) {
  if (Hash64(BytesOf(table), identity_seed) == header.table_hash) return absl::OkStatus();
  return Corrupt(kKeySummaryFormat.name, "segment table checksum mismatch");
}

absl::Status CheckKeySummaryPage(const KeySummaryHeader& header, uint64_t number,
                                 const KeySummaryPage& page) {
  if (HashSummaryPage(header, number, page) == page.page_hash) return absl::OkStatus();
  return Corrupt(kKeySummaryFormat.name, "page checksum mismatch");
}

}  // namespace eventlog::inline v1::internal
