#include "client/offset_spec.h"

#include <algorithm>

namespace eventlog::inline v1 {

OffsetSpec OffsetSpec::Earliest() { return {Kind::kEarliest, 0}; }
OffsetSpec OffsetSpec::Latest() { return {Kind::kLatest, 0}; }
OffsetSpec OffsetSpec::At(int64_t offset) { return {Kind::kAt, offset}; }

OffsetSpec OffsetSpec::ForTimestamp(absl::Time time) {
  return {Kind::kForTimestamp, absl::ToUnixMillis(time)};
}

OffsetSpec OffsetSpec::Last(int64_t records) {
  return {Kind::kLast, std::max<int64_t>(records, 0)};
}

OffsetSpec OffsetSpec::Committed() { return {Kind::kCommitted, 0}; }

}  // namespace eventlog::inline v1
