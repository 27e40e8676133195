// Incrementally splits the input of `produce` into the text of each record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "text/json_text.h"

namespace eventlog::inline v1::cli {

// Each line is a record. In JSON mode, blank lines are skipped, and an array of records may span
// any number of lines.
class RecordSplitter {
 public:
  // Maximum size of the text of one record. It exceeds the size of any valid record, so the
  // splitter stops buffering at this size and the input is rejected.
  static constexpr std::size_t kMaxRecordTextBytes = 128 << 20;

  explicit RecordSplitter(bool json) : json_(json) {}

  // Removes the next record from the front of *input and returns it. `all` is true if no more input
  // follows. Returns nullopt if no complete record is available. The next call must then pass the
  // same input with more bytes appended, and scans only the new bytes. Returns InvalidArgument if
  // an array has an extra comma or is not terminated.
  absl::StatusOr<std::optional<std::string_view>> Next(bool all, std::string_view* input);
  // Returns the 1-based input line on which the most recently returned record, or the invalid
  // input, starts.
  int64_t line() const { return line_; }

 private:
  // The position relative to a JSON array: outside, before its first element, or after a comma.
  enum class Array { kNone, kBegun, kContinued };

  absl::StatusOr<std::optional<std::string_view>> NextLine(bool all, std::string_view* input);
  absl::StatusOr<std::optional<std::string_view>> NextElement(bool all, std::string_view* input);
  std::string_view Take(std::size_t bytes, std::string_view* input);

  const bool json_;
  Array array_ = Array::kNone;
  // Number of bytes of the current incomplete line that were already searched for a newline.
  std::size_t seen_bytes_ = 0;
  text::JsonFinder finder_;  // finds the end of an array element
  int64_t line_ = 1;
  int64_t next_line_ = 1;
};

}  // namespace eventlog::inline v1::cli
