#include "segment/key_summary_builder.h"

#include <algorithm>
#include <functional>

#include "base/error.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kIndexPagesPerRead = 4;      // 40 KiB
constexpr uint64_t kSummaryPagesPerRead = 32;      // 16 KiB
constexpr std::size_t kEntriesPerWrite = 1 << 15;  // 0.4 to 1.3 MiB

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
    if (done) {
      listing_.Flush();
      encoder_.Finish();
    }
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
    for (; input.next_item < input.items.size(); ++input.next_item, ++merged) {
      const SummaryItem& item = input.items[input.next_item];
      if (item.entry > limit) break;
      listing_.Add(item);
    }
    EVENTLOG_RETURN_IF_ERROR(PushHead(index));
  }
  return absl::OkStatus();
}

absl::Status KeySummaryBuilder::PushHead(std::size_t index) {
  Input* const input = &inputs_[index];
  while (input->next_item == input->items.size()) {
    input->items.clear();
    input->next_item = 0;
    const absl::StatusOr<bool> more =
        input->cursor.has_value() ? ReadIndex(input) : ReadSummary(input);
    if (!more.ok()) failed_input_ = input->range.summary.get();
    if (!more.value_or(false)) return more.status();
  }
  heads_.emplace_back(input->items[input->next_item].entry, index);
  std::push_heap(heads_.begin(), heads_.end(), std::greater<>());
  return absl::OkStatus();
}

absl::StatusOr<bool> KeySummaryBuilder::ReadIndex(Input* input) {
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Span<const KeyEntry> entries, input->cursor->Next());
  for (const KeyEntry& entry : entries) {
    input->items.push_back(
        {SummaryEntryOf(entry.key()) + input->age, SummaryRecord{entry.offset_delta, entry.place}});
  }
  return !entries.empty();
}

absl::StatusOr<bool> KeySummaryBuilder::ReadSummary(Input* input) {
  const KeySummary& summary = *input->range.summary;
  const KeySummaryHeader& header = summary.header();
  // The record pages lie between the home pages and the other entry pages.
  const uint64_t end =
      input->next_page < header.home_pages ? header.home_pages : header.entry_pages();
  std::vector<KeySummaryPage> pages(
      static_cast<std::size_t>(std::min(kSummaryPagesPerRead, end - input->next_page)));
  if (pages.empty()) return false;
  EVENTLOG_RETURN_IF_ERROR(
      summary.ReadPages(header.EntryPage(input->next_page), absl::MakeSpan(pages)));
  input->next_page += pages.size();
  absl::Status read;
  const auto add = [&](const SummarySlot& slot) {
    if (AgeOfSummaryEntry(slot.entry) >= input->range.size()) return true;  // deleted or compacted
    if (slot.record_count == 0) input->items.push_back({slot.entry + input->age});
    for (uint64_t i = 0; i < slot.record_count && read.ok(); ++i) {
      const auto record = input->records.At(summary, slot.first_record + i);
      read = record.status();
      if (read.ok()) input->items.push_back({slot.entry + input->age, *record});
    }
    return read.ok();
  };
  for (const KeySummaryPage& page : pages) {
    if (!header.ForEachSlot(page, add)) return read;
  }
  return true;
}

}  // namespace eventlog::inline v1::internal
