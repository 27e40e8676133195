// Merges key indexes and older key summaries into a new key summary, in steps of bounded size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/key_summary_file.h"
#include "segment/key_summary.h"
#include "segment/segment.h"
#include "segment/summary_listing.h"

namespace eventlog::inline v1::internal {

// The segments [begin, end) of a list, with the summary that covers them. Without a summary, the
// range is a single segment.
struct SegmentRange {
  std::size_t begin = 0;
  std::size_t end = 0;
  std::shared_ptr<const KeySummary> summary = {};

  std::size_t size() const { return end - begin; }
};

// Not thread-safe. Writes to a temporary file, which recovery removes if the merge is never
// finished. Holds no file descriptor between calls.
class KeySummaryBuilder {
 public:
  // `ranges` are adjacent ranges of `segments`, newest first, with at most kMaxSummarySegments
  // segments in total. Fails with the errors of KeyIndex.
  static absl::StatusOr<std::unique_ptr<KeySummaryBuilder>> Create(
      FileCache* files, absl::Span<const std::shared_ptr<Segment>> segments,
      absl::Span<const SegmentRange> ranges);

  // Merges about `max_entries` more entries. Returns true when the summary is durable under its
  // final name. Fails with the errors of KeyIndex and KeySummary, or ResourceExhausted (kDiskFull);
  // the temporary file is then removed, and the builder must not be used again.
  absl::StatusOr<bool> Step(std::size_t max_entries);

  const std::string& path() const { return path_; }
  uint64_t table_hash() const { return encoder_.table_hash(); }
  // The input summary that Step could not read, or null.
  const KeySummary* failed_input() const { return failed_input_; }

 private:
  struct Input {
    SegmentRange range;
    std::size_t age = 0;                          // age of its newest segment in the new summary
    std::optional<KeyIndex::Cursor> cursor = {};  // used if the range has no summary
    uint64_t next_page = 0;  // among the entry pages, if the range has a summary
    KeySummary::RecordCursor records = {};
    std::vector<SummaryItem> items = {};  // buffered; empty at the end of the input
    std::size_t next_item = 0;
  };
  using Head = std::pair<uint64_t, std::size_t>;  // the next entry of an input, and its index

  KeySummaryBuilder(FileCache* files, std::string path, KeySummaryEncoder encoder)
      : files_(files), path_(std::move(path)), encoder_(std::move(encoder)) {}

  std::string TemporaryPath() const { return path_ + std::string(kTemporarySuffix); }
  absl::StatusOr<bool> WriteStep(std::size_t max_entries);
  absl::Status Merge(std::size_t max_entries);
  // Refills the input's buffer if it is exhausted, and adds its next entry to heads_.
  absl::Status PushHead(std::size_t index);
  // ReadIndex and ReadSummary buffer the input's next entries. They return false at the end of the
  // input.
  static absl::StatusOr<bool> ReadIndex(Input* input);
  static absl::StatusOr<bool> ReadSummary(Input* input);

  FileCache* const files_;
  const std::string path_;
  KeySummaryEncoder encoder_;
  SummaryListing listing_{&encoder_};
  std::vector<Input> inputs_;
  std::vector<Head> heads_;  // a min-heap
  bool started_ = false;
  const KeySummary* failed_input_ = nullptr;
};

}  // namespace eventlog::inline v1::internal
