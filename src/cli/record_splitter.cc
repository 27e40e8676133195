#include "cli/record_splitter.h"

#include <algorithm>

namespace eventlog::inline v1::cli {
namespace {

using RecordText = std::optional<std::string_view>;

}  // namespace

absl::StatusOr<RecordText> RecordSplitter::Next(bool all, std::string_view* input) {
  if (!json_) return NextLine(all, input);
  for (;;) {
    Take(std::min(input->find_first_not_of(text::kJsonBlanks), input->size()), input);
    line_ = next_line_;
    if (array_ != Array::kNone) {
      if (array_ != Array::kBegun || !input->starts_with(']')) return NextElement(all, input);
      array_ = Array::kNone;
    } else if (input->starts_with('[')) {
      array_ = Array::kBegun;
    } else {
      return NextLine(all, input);
    }
    input->remove_prefix(1);
  }
}

absl::StatusOr<RecordText> RecordSplitter::NextLine(bool all, std::string_view* input) {
  const std::size_t end = input->find('\n', seen_bytes_);
  if (input->empty() ||
      (end == std::string_view::npos && !all && input->size() < kMaxRecordTextBytes)) {
    seen_bytes_ = input->size();
    return RecordText();
  }
  seen_bytes_ = 0;
  line_ = next_line_;
  const std::string_view line = input->substr(0, end);
  input->remove_prefix(std::min(line.size() + 1, input->size()));
  if (end != std::string_view::npos) ++next_line_;
  return RecordText(line);
}

absl::StatusOr<RecordText> RecordSplitter::NextElement(bool all, std::string_view* input) {
  const std::size_t end = finder_.Find(*input, ",]");
  if (end == std::string_view::npos) {
    if (!all && input->size() < kMaxRecordTextBytes) return RecordText();
    return absl::InvalidArgumentError("the JSON array of records has no closing bracket");
  }
  if (end == 0) return absl::InvalidArgumentError("the JSON array of records has an extra comma");
  finder_ = {};
  array_ = (*input)[end] == ',' ? Array::kContinued : Array::kNone;
  const std::string_view element = Take(end, input);
  input->remove_prefix(1);
  return RecordText(element);
}

// Removes and returns the first `bytes` bytes of *input, and advances the line count.
std::string_view RecordSplitter::Take(std::size_t bytes, std::string_view* input) {
  const std::string_view taken = input->substr(0, bytes);
  next_line_ += std::count(taken.begin(), taken.end(), '\n');
  input->remove_prefix(bytes);
  return taken;
}

}  // namespace eventlog::inline v1::cli
