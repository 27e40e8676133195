#include "segment/key_summary_builder.h"

#include <algorithm>
#include <functional>

#include "base/error.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kIndexPagesPerRead = 4;      // 40 KiB
constexpr uint64_t kSummaryPagesPerRead = 128;     // 64 KiB
constexpr std::size_t kEntriesPerWrite = 1 << 15;  // about 350 KiB

}  // namespace

absl::StatusOr<std::unique_ptr<KeySummaryBuilder>> KeySummaryBuilder::Create(
    FileCache* files, absl::Span<const std::shared_ptr<Segment>> segments,
    absl::Span<const SegmentRange> ranges) {
  const std::size_t end = ranges.front().end;
  std::vector<uint64_t> table;
  uint64_t max_entries = 0;
  for (std::size_t i = end; i-- > ranges.back().begin;) {
    EVENTLOG_ASSIGN_OR_RETURN(const KeyIndexHeader index, segments[i]->Keys()->Header());
    table.push_back(index.directory_hash);
    max_entries += index.max_distinct_keys();
  }
  const SegmentPlace& newest = segments[end - 1]->place();
  std::unique_ptr<KeySummaryBuilder> builder(new KeySummaryBuilder(
      files, KeySummaryPath(newest.partition_directory, newest.name),
      KeySummaryEncoder(std::move(table), max_entries, newest.identity.Seed())));
  for (const SegmentRange& range : ranges) {
    Input& input = builder->inputs_.emplace_back(Input{.range = range, .age = end - range.end});
    if (range.summary == nullptr) {
      input.cursor.emplace(segments[range.begin]->Keys(), kIndexPagesPerRead);
    } else {
      input.next_page = range.summary->header().filter_pages();
    }
  }
  return builder;
}

absl::StatusOr<bool> KeySummaryBuilder::Step(std::size_t max_entries) {
  absl::StatusOr<bool> done = WriteStep(max_entries);
  if (!done.ok()) RemoveIfExists(files_->file_system(), TemporaryPath()).IgnoreError();
  return done;
}

absl::StatusOr<bool> KeySummaryBuilder::WriteStep(std::size_t max_entries) {
  FileSystem* const file_system = files_->file_system();
  const bool is_first = !std::exchange(started_, true);
  if (is_first) {
    EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, TemporaryPath()));
    for (std::size_t i = 0; i < inputs_.size(); ++i) EVENTLOG_RETURN_IF_ERROR(PushHead(i));
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::unique_ptr<File> file,
      file_system->OpenFile(TemporaryPath(),
                            is_first ? FileSystem::Open::kCreateNew : FileSystem::Open::kExisting));
  bool done = false;
  for (std::size_t merged = 0; merged < max_entries && !done; merged += kEntriesPerWrite) {
    EVENTLOG_RETURN_IF_ERROR(Merge(kEntriesPerWrite));
    done = heads_.empty();
    if (done) encoder_.Finish();
    for (const KeySummaryEncoder::Piece& piece : encoder_.TakePieces()) {
      if (!piece.bytes.empty())
        EVENTLOG_RETURN_IF_ERROR(file->WriteAt(piece.position, {piece.bytes}));
    }
  }
  // Fsync after every step. A single fsync of a large file at the end would block the log's other
  // maintenance tasks for too long.
  EVENTLOG_RETURN_IF_ERROR(file->SyncData());
  if (done) EVENTLOG_RETURN_IF_ERROR(DurableRename(file_system, TemporaryPath(), path_));
  return done;
}

absl::Status KeySummaryBuilder::Merge(std::size_t max_entries) {
  for (std::size_t merged = 0; merged < max_entries && !heads_.empty();) {
    std::pop_heap(heads_.begin(), heads_.end(), std::greater<>());
    const std::size_t index = heads_.back().second;
    heads_.pop_back();
    // One input is usually much larger than the others. So copy entries from it without heap
    // operations, until another input has a smaller entry.
    const uint64_t limit = heads_.empty() ? kUnusedSummarySlot : heads_.front().first;
    Input& input = inputs_[index];
    for (; input.next_entry < input.entries.size(); ++input.next_entry, ++merged) {
      const uint64_t entry = input.entries[input.next_entry];
      if (entry > limit) break;
      if (entry != last_entry_) encoder_.Add(entry);
      last_entry_ = entry;
    }
    EVENTLOG_RETURN_IF_ERROR(PushHead(index));
  }
  return absl::OkStatus();
}

absl::Status KeySummaryBuilder::PushHead(std::size_t index) {
  Input* const input = &inputs_[index];
  while (input->next_entry == input->entries.size()) {
    input->entries.clear();
    input->next_entry = 0;
    EVENTLOG_ASSIGN_OR_RETURN(const bool more,
                              input->cursor.has_value() ? ReadIndex(input) : ReadSummary(input));
    if (!more) return absl::OkStatus();
  }
  heads_.emplace_back(input->entries[input->next_entry], index);
  std::push_heap(heads_.begin(), heads_.end(), std::greater<>());
  return absl::OkStatus();
}

absl::StatusOr<bool> KeySummaryBuilder::ReadIndex(Input* input) {
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Span<const KeyEntry> entries, input->cursor->Next());
  for (const KeyEntry& entry : entries) {
    input->entries.push_back(SummaryEntryOf(entry.key()) + input->age);
  }
  return !entries.empty();
}

absl::StatusOr<bool> KeySummaryBuilder::ReadSummary(Input* input) {
  const KeySummary& summary = *input->range.summary;
  std::vector<KeySummaryPage> pages(static_cast<std::size_t>(
      std::min(kSummaryPagesPerRead, summary.header().page_count - input->next_page)));
  if (pages.empty()) return false;
  if (absl::Status read = summary.ReadPages(input->next_page, absl::MakeSpan(pages)); !read.ok()) {
    failed_input_ = &summary;
    return read;
  }
  input->next_page += pages.size();
  for (const KeySummaryPage& page : pages) {
    for (const uint64_t slot : page.slots) {
      // Skips unused slots, and the entries of segments that were deleted or compacted.
      if (AgeOfSummaryEntry(slot) < input->range.size()) {
        input->entries.push_back(slot + input->age);
      }
    }
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
