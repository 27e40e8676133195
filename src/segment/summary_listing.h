// Decides which records a new key summary lists (format/key_summary_file.h). A listed record takes
// 28 bytes, and saves a lookup the index page of its segment. That pays off only for a key that has
// a few records in each of several segments. A merge cannot list what its input summaries omit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "format/key_summary_file.h"

namespace eventlog::inline v1::internal {

// An entry of a merge's input, repeated for each record that the input has for it.
struct SummaryItem {
  uint64_t entry = 0;
  std::optional<SummaryRecord> record = {};  // nullopt: the input does not list the records
};

class SummaryListing {
 public:
  // `encoder` must outlive this object.
  explicit SummaryListing(KeySummaryEncoder* encoder) : encoder_(encoder) {}

  // Items must be added in the order of their entries.
  void Add(const SummaryItem& item);
  // Passes the entries of the last key to the encoder.
  void Flush();

 private:
  struct Segment {
    uint64_t entry = 0;
    std::size_t first_record = 0;  // an index into records_
    bool is_listed = true;
  };

  KeySummaryEncoder* const encoder_;
  // Both belong to the last key.
  std::vector<Segment> segments_;
  std::vector<SummaryRecord> records_;
};

}  // namespace eventlog::inline v1::internal
