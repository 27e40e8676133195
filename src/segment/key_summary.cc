#include "segment/key_summary.h"

#include <algorithm>

#include "base/error.h"
#include "segment/read_array.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::shared_ptr<const KeySummary>> KeySummary::Open(FileCache* files,
                                                                   std::string path,
                                                                   uint64_t identity_seed) {
  // Open the file directly. FileCache would evict another descriptor even if this file does not
  // exist.
  EVENTLOG_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                            files->file_system()->OpenFile(path, FileSystem::Open::kReadOnly));
  const std::shared_ptr<KeySummary> summary(new KeySummary(files, std::move(path)));
  char bytes[kMaxHeaderBytes];
  EVENTLOG_RETURN_IF_ERROR(ReadArray(file.get(), 0, absl::MakeSpan(bytes)));
  KeySummaryHeader& header = summary->header_;
  EVENTLOG_ASSIGN_OR_RETURN(header, DecodeKeySummaryHeader({bytes, sizeof bytes}, identity_seed));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t file_bytes, file->Size());
  if (file_bytes != header.file_bytes()) {
    return Corrupt(kKeySummaryFormat.name, "the file size does not match the header");
  }
  summary->table_.resize(header.segment_count);
  EVENTLOG_RETURN_IF_ERROR(
      ReadArray(file.get(), header.table_position(), absl::MakeSpan(summary->table_)));
  EVENTLOG_RETURN_IF_ERROR(CheckKeySummaryTable(header, summary->table_, identity_seed));
  return summary;
}

absl::Status KeySummary::ReadPages(uint64_t first, absl::Span<KeySummaryPage> pages) const {
  EVENTLOG_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, files_->Open(path_));
  EVENTLOG_RETURN_IF_ERROR(ReadArray(file.get(), KeySummaryHeader::PagePosition(first), pages));
  for (const KeySummaryPage& page : pages) {
    EVENTLOG_RETURN_IF_ERROR(CheckKeySummaryPage(header_, first++, page));
  }
  return absl::OkStatus();
}

absl::Status KeySummary::LoadFilter(KeyIndexCache* cache) const {
  const auto filter = std::make_shared<Filter>();
  filter->bytes = filter_bytes();
  for (uint64_t page = 0; page < header_.filter_pages(); page += Filter::kChunkPages) {
    const uint64_t pages = std::min(Filter::kChunkPages, header_.filter_pages() - page);
    filter->chunks.emplace_back(static_cast<std::size_t>(pages));
    EVENTLOG_RETURN_IF_ERROR(ReadPages(page, absl::MakeSpan(filter->chunks.back())));
  }
  cache->Keep(filter);
  MutexLock lock(&mutex_);
  filter_ = filter;
  return absl::OkStatus();
}

// The filter is loaded once the lookups without it have cost about as much as loading it. Before
// the first load, each lookup is assumed to cost a device read. After an eviction, each is assumed
// to cost only a page cache read, so that filters are seldom reloaded when they do not all fit in
// memory.
absl::StatusOr<bool> KeySummary::MayHave(const KeyHash& key, KeyIndexCache* cache) const {
  constexpr int64_t kBytesPerDeviceRead = 64 << 10;
  constexpr int64_t kBytesPerCachedRead = 256;
  if (cache == nullptr || filter_bytes() > cache->capacity_bytes()) return true;
  {
    MutexLock lock(&mutex_);
    if (const std::shared_ptr<const Filter> filter = filter_.lock()) {
      filter->MarkUsed();
      const uint64_t entry = SummaryEntryOf(key);
      const auto page = static_cast<std::size_t>(header_.FilterPage(entry));
      return filter->chunks[page / Filter::kChunkPages][page % Filter::kChunkPages].FilterMayHave(
          entry);
    }
    const int64_t cost = was_loaded_ ? kBytesPerCachedRead : kBytesPerDeviceRead;
    if (++unfiltered_lookups_ * cost < filter_bytes()) return true;
    unfiltered_lookups_ = 0;
    was_loaded_ = true;
  }
  EVENTLOG_RETURN_IF_ERROR(LoadFilter(cache));
  return true;
}

void KeySummary::DropFilter(KeyIndexCache* cache) const {
  MutexLock lock(&mutex_);
  if (const auto filter = filter_.lock()) cache->Drop(filter.get());
}

// An entry is usually on the page that its hash maps to. But a key that occurs in many segments can
// fill whole pages and push later entries far back. An exponential search followed by a binary
// search limits the number of reads in that case.
absl::StatusOr<uint64_t> KeySummary::Seek(uint64_t entry, KeySummaryPage* page) const {
  uint64_t low = header_.HomeIndex(entry);  // the result is in [low, high]
  uint64_t high = header_.entry_pages() - 1;
  for (uint64_t step = 0;; step = std::min(2 * step + 1, header_.page_count)) {
    const uint64_t probe = low + std::min(step, (high - low) / 2);
    EVENTLOG_RETURN_IF_ERROR(ReadPages(header_.EntryPage(probe), {page, 1}));
    if (page->slots[header_.entries_per_page() - 1] < entry && probe < high) {
      low = probe + 1;
    } else if (probe == low || page->slots.front() < entry) {
      return probe;
    } else {
      high = probe;
    }
  }
}

absl::Status KeySummary::Find(const KeyHash& key,
                              absl::FunctionRef<bool(const SummarySlot&)> visit) const {
  const uint64_t first = SummaryEntryOf(key);
  const auto visit_key = [&](const SummarySlot& slot) {
    return slot.entry < first || (slot.entry - first < kMaxSummarySegments && visit(slot));
  };
  KeySummaryPage page;
  EVENTLOG_ASSIGN_OR_RETURN(uint64_t index, Seek(first, &page));
  while (header_.ForEachSlot(page, visit_key) &&
         page.slots[header_.entries_per_page() - 1] != kUnusedSummarySlot &&
         ++index < header_.entry_pages()) {
    EVENTLOG_RETURN_IF_ERROR(ReadPages(header_.EntryPage(index), {&page, 1}));
  }
  return absl::OkStatus();
}

absl::StatusOr<SummaryRecord> KeySummary::RecordCursor::At(const KeySummary& summary,
                                                           uint64_t number) {
  constexpr uint64_t kPagesPerRead = 8;
  const KeySummaryHeader& header = summary.header();
  const uint64_t page = number / kSummaryRecordsPerPage;
  if (page >= header.record_pages) {
    return Corrupt(kKeySummaryFormat.name, "an entry lists a record that does not exist");
  }
  if (const uint64_t first = page - page % kPagesPerRead;
      summary_ != &summary || first_page_ != first) {
    summary_ = nullptr;
    pages_.resize(static_cast<std::size_t>(std::min(kPagesPerRead, header.record_pages - first)));
    EVENTLOG_RETURN_IF_ERROR(summary.ReadPages(header.RecordPage(first), absl::MakeSpan(pages_)));
    summary_ = &summary;
    first_page_ = first;
  }
  return pages_[static_cast<std::size_t>(page - first_page_)].Record(number);
}

}  // namespace eventlog::inline v1::internal
