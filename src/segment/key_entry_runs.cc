#include "segment/key_entry_runs.h"

#include <algorithm>
#include <string_view>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::Status KeyEntryRuns::Add(std::vector<KeyEntry>* entries) {
  if (entries->empty()) return absl::OkStatus();
  std::sort(entries->begin(), entries->end());
  const std::string_view bytes = BytesOf(absl::MakeConstSpan(*entries));
  EVENTLOG_RETURN_IF_ERROR(file_->WriteAt(end_, {bytes}));
  runs_.push_back({end_, entries->size()});
  end_ += std::ssize(bytes);
  entries->clear();
  return absl::OkStatus();
}

absl::Status KeyEntryRuns::Fill(Run* run, std::size_t max_entries) {
  run->buffered.resize(std::min(run->unread, max_entries));
  const absl::Span<char> bytes(reinterpret_cast<char*>(run->buffered.data()),
                               run->buffered.size() * sizeof(KeyEntry));
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read, file_->ReadAt(run->position, bytes));
  if (read < bytes.size()) return absl::InternalError("a temporary key index file was truncated");
  run->position += std::ssize(bytes);
  run->unread -= run->buffered.size();
  std::reverse(run->buffered.begin(), run->buffered.end());
  return absl::OkStatus();
}

absl::Status KeyEntryRuns::Merge(std::size_t max_entries,
                                 absl::FunctionRef<absl::Status(absl::Span<const KeyEntry>)> take) {
  const std::size_t pages =
      std::max<std::size_t>(max_entries / (runs_.size() + 1) / kKeyPageEntries, 1);
  const std::size_t buffer_entries = pages * kKeyPageEntries;
  const auto is_later = [](const Run* a, const Run* b) {
    return b->buffered.back() < a->buffered.back();
  };
  std::vector<Run*> heap;
  for (Run& run : runs_) {
    EVENTLOG_RETURN_IF_ERROR(Fill(&run, buffer_entries));
    heap.push_back(&run);
    std::push_heap(heap.begin(), heap.end(), is_later);
  }
  std::vector<KeyEntry> part;
  while (!heap.empty()) {
    std::pop_heap(heap.begin(), heap.end(), is_later);
    Run* const run = heap.back();
    part.push_back(run->buffered.back());
    run->buffered.pop_back();
    if (run->buffered.empty() && run->unread > 0) {
      EVENTLOG_RETURN_IF_ERROR(Fill(run, buffer_entries));
    }
    run->buffered.empty() ? heap.pop_back() : std::push_heap(heap.begin(), heap.end(), is_later);
    if (part.size() < buffer_entries && !heap.empty()) continue;
    EVENTLOG_RETURN_IF_ERROR(take(part));
    part.clear();
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
