// Validation that every record must pass before it is appended, through any API.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/error.h"
#include "catalog/topic_config.h"
#include "eventlog/record.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {

// Bit set of a topic's requirements on record keys.
using KeyRules = uint8_t;
inline constexpr KeyRules kHasKeyIndex = 1;  // expected_version is allowed
inline constexpr KeyRules kNeedsKey = 2;     // the topic is compacted
inline constexpr KeyRules kKeyDecides = 4;   // the key determines the partition
inline constexpr KeyRules kManaged = 8;      // only ManagedTopic may append
inline KeyRules KeyRulesOf(const TopicConfig& config) {
  KeyRules rules = config.HasKeys() ? kHasKeyIndex : 0;
  if (config.cleanup_policy != CleanupPolicy::kDelete) rules |= kNeedsKey;
  if (config.key_index) rules |= kKeyDecides;
  if (config.managed) rules |= kManaged;
  return rules;
}

struct RecordLimits {
  int32_t partitions = 1;        // partition count of the topic
  int64_t max_record_bytes = 0;  // LogOptions::max_record_bytes
  KeyRules key_rules = 0;
  bool any_time = false;  // allow timestamps before 1970
};

inline bool HasExpectation(const ProducerRecord& record) {
  return record.expected_version != kAnyOffset || record.expected_offset != kAnyOffset;
}

// Returns true if the records have no preconditions other than expected_offset values that all
// imply the same log end offset. The fast append path can check such a precondition itself. Sets
// *log_end to that offset, or leaves it at -1 if there is no precondition.
inline bool ExpectsAtMostLogEnd(absl::Span<const ProducerRecord> records, int64_t* log_end) {
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (!HasExpectation(records[i])) continue;
    const int64_t end = records[i].expected_offset - static_cast<int64_t>(i);
    const bool is_other = *log_end >= 0 && *log_end != end;
    if (records[i].expected_version != kAnyOffset || end < 0 || is_other) return false;
    *log_end = end;
  }
  return true;
}

// Whether the timestamp is finite and not before 1970. The difference of two such timestamps fits
// in a batch's timestamp delta field.
inline bool IsStorable(absl::Time timestamp) {
  return timestamp >= absl::UnixEpoch() && timestamp != absl::InfiniteFuture();
}

// Slow path of CheckRecord. The error lists all problems.
absl::Status CheckAnyRecord(const ProducerRecord& record, const RecordLimits& limits);

// Whether the record's size, partition and timestamp are valid and its topic has no key rules. Such
// a record passes CheckRecord unless it has a precondition.
inline bool FitsIntoTopic(const ProducerRecord& record, const RecordLimits& limits) {
  const bool fits =
      MaxEncodedRecordBytes(record) <= static_cast<std::size_t>(limits.max_record_bytes);
  const bool has_place = record.partition == kAnyPartition ||
                         (record.partition >= 0 && record.partition < limits.partitions);
  const bool has_time =
      !record.timestamp.has_value() || IsStorable(*record.timestamp) || limits.any_time;
  return fits && has_place && has_time && limits.key_rules == 0;
}
// Whether the record passes FitsIntoTopic and has no precondition. This holds for nearly all
// records.
inline bool IsPlainRecord(const ProducerRecord& record, const RecordLimits& limits) {
  return FitsIntoTopic(record, limits) && !HasExpectation(record);
}

// Validates a record. On success its encoded size is at most max_record_bytes, regardless of its
// position in a batch. Errors: InvalidArgument (kRecordTooLarge; kInvalidOption for a bad
// timestamp, key or precondition), NotFound (kUnknownPartition), FailedPrecondition (kNoKeyIndex),
// PermissionDenied (kReservedTopic).
inline absl::Status CheckRecord(const ProducerRecord& record, const RecordLimits& limits) {
  if (IsPlainRecord(record, limits)) [[likely]]
    return absl::OkStatus();
  return CheckAnyRecord(record, limits);
}

// The records of one call, which may be for several partitions.
class CallCheck {
 public:
  // `limit` is the name of `max_bytes` in messages.
  CallCheck(int64_t max_bytes, const char* limit) : max_bytes_(max_bytes), limit_(limit) {}

  // Calls `check` with each record, and counts its size. The error has the record's index.
  template <typename Record, typename Check>
  absl::Status Add(absl::Span<Record> records, const Check& check) {
    for (std::size_t i = 0; i < records.size(); ++i) {
      if (absl::Status valid = check(records[i]); !valid.ok()) return WithFailedIndex(valid, i);
      bytes_ += static_cast<int64_t>(MaxEncodedRecordBytes(records[i]));
      if (bytes_ > max_bytes_) return WithFailedIndex(TooLarge(), i);
    }
    return absl::OkStatus();
  }

 private:
  absl::Status TooLarge() const;

  int64_t max_bytes_;
  const char* limit_;
  int64_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
