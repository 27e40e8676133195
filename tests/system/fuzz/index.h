// An intact segment that can be combined with arbitrary index files.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "format/index_file.h"
#include "segment/segment.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

// Parses the input as a flag byte and an index file. Flag bit 0 fixes the checksums, and bit 1
// makes the header match the segment below. Checks that a valid index encodes to the same bytes.
// Returns the fixed file, or an empty string if it is rejected.
std::string TakeIndex(std::string_view input, const internal::HeaderFormat& format);

// A sealed segment of kIndexedRecords records, whose timestamps equal their offsets, with the given
// indexes. An empty string selects the correct index.
inline constexpr int64_t kIndexedRecords = 40;
std::shared_ptr<internal::Segment> SegmentWith(const std::string& offset_index,
                                               const std::string& time_index);
// The same segment with the given key index. The keys of its records are their offsets.
std::shared_ptr<internal::Segment> SegmentWithKeys(const std::string& key_index);
// Returns the correct key index, built from the records.
const std::string& GoodKeyIndex();

}  // namespace eventlog::test
