// Self-checking records for the applications in tests/support/lab. A label at the start of the
// value determines the key, the headers and the timestamp, so any reader can verify the whole
// record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/record.h"

namespace eventlog::test {

// Returns a labelled value of this size, or of the label's size if larger. Numbers must be unique.
std::string LabelledValue(int64_t number, absl::Time timestamp, std::size_t bytes);

// The record for a labelled value. It references the value without owning it.
class LabelledRecord {
 public:
  // Two records have the same size if their values do and their numbers differ by a multiple of
  // this.
  static constexpr int64_t kShapes = 60;

  explicit LabelledRecord(std::string_view value, int32_t partition);
  ProducerRecord view() const;
  // Returns the record without a timestamp. The log then sets it, so its clock must match the
  // label.
  ProducerRecord WithoutTimestamp() const;

  // Describes the part of `record` that contradicts its label. Returns an empty string if the
  // record matches or has no label.
  static std::string Contradiction(const RecordView& record);

 private:
  std::string_view value_;
  int32_t partition_;
  absl::Time timestamp_;
  std::string key_;  // empty if the record has no key
  std::vector<Header> headers_;
};

}  // namespace eventlog::test
