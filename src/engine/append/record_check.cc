#include "engine/append/record_check.h"

#include <cstddef>
#include <string>

#include "base/error.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"
#include "format/addressed_key.h"

namespace eventlog::inline v1::internal {
namespace {

// Collects a record's validation errors. The first one determines the ErrorReason.
class Problems {
 public:
  void Add(ErrorReason reason, const std::string& text) {
    if (text_.empty()) reason_ = reason;
    text_ += (text_.empty() ? "" : "; ") + text;
  }
  absl::Status status() const {
    return text_.empty() ? absl::OkStatus() : MakeError(reason_, text_);
  }

 private:
  ErrorReason reason_ = ErrorReason::kNone;
  std::string text_;
};

void CheckVersion(const ProducerRecord& record, KeyRules rules, Problems* problems) {
  if (record.expected_version == kAnyOffset) return;
  if ((rules & kHasKeyIndex) == 0) {
    problems->Add(
        ErrorReason::kNoKeyIndex,
        "expected_version requires a topic with a key index: set TopicOptions::key_index");
  }
  if (record.key.is_null()) {
    problems->Add(ErrorReason::kInvalidOption, "expected_version needs a key");
  }
  if (record.expected_version < kNoValue && record.expected_version != kNoRecord) {
    problems->Add(
        ErrorReason::kInvalidOption,
        fmt::format(
            "expected_version is {}; it must be an offset, kNoValue, kNoRecord or kAnyOffset",
            record.expected_version));
  }
}

void CheckOffset(const ProducerRecord& record, int32_t partitions, Problems* problems) {
  if (record.expected_offset == kAnyOffset) return;
  if (record.expected_offset < 0) {
    problems->Add(ErrorReason::kInvalidOption,
                  fmt::format("expected_offset is {}; it must be an offset or kAnyOffset",
                              record.expected_offset));
  }
  if (record.partition == kAnyPartition && record.key.is_null() && partitions > 1) {
    problems->Add(ErrorReason::kInvalidOption, "expected_offset needs a partition or a key");
  }
}

// A dead letter is exempt from the size limit, because the original record may have come from a
// Kafka client or been written under a higher limit. So is a redriven job, which has grown.
bool IsCopy(const ProducerRecord& record) {
  return record.headers.Last(DeadLetter::kTopic).has_value() ||
         DecodeAddressedKey(record.key.view()).has_value();
}

}  // namespace

absl::Status CheckAnyRecord(const ProducerRecord& record, const RecordLimits& limits) {
  // Fast path: most records that reach this function are valid and only set expected_offset.
  const bool expects_offset = record.expected_version == kAnyOffset &&
                              record.expected_offset >= 0 &&
                              (record.partition != kAnyPartition || limits.partitions == 1);
  if (expects_offset && FitsIntoTopic(record, limits)) return absl::OkStatus();
  if ((limits.key_rules & kManaged) != 0) {
    return MakeError(ErrorReason::kReservedTopic,
                     "cannot append to an event store directly: use its own API, or events import");
  }
  Problems problems;
  const std::size_t bytes = MaxEncodedRecordBytes(record);
  if (bytes > static_cast<std::size_t>(limits.max_record_bytes) && !IsCopy(record)) {
    problems.Add(ErrorReason::kRecordTooLarge,
                 fmt::format("cannot append a record of {} bytes: max_record_bytes is {}", bytes,
                             limits.max_record_bytes));
  }
  if (record.timestamp.has_value() && !IsStorable(*record.timestamp) && !limits.any_time) {
    problems.Add(ErrorReason::kInvalidOption, "the record timestamp is before 1970 or infinite");
  }
  if ((limits.key_rules & kNeedsKey) != 0 && record.key.is_null()) {
    problems.Add(ErrorReason::kInvalidOption, "a record of a compacted topic needs a key");
  }
  CheckVersion(record, limits.key_rules, &problems);
  CheckOffset(record, limits.partitions, &problems);
  if (record.partition == kAnyPartition) return problems.status();
  if (record.partition < 0 || record.partition >= limits.partitions) {
    problems.Add(ErrorReason::kUnknownPartition,
                 fmt::format("cannot append to partition {}: the topic has {} partitions",
                             record.partition, limits.partitions));
  } else if ((limits.key_rules & kKeyDecides) != 0 && !record.key.is_null()) {
    const int32_t home = PartitionForKey(record.key.view(), limits.partitions);
    if (record.partition != home) {
      problems.Add(ErrorReason::kInvalidOption,
                   fmt::format("cannot append to partition {}: the topic has a key index, which "
                               "requires this key to be in partition {}",
                               record.partition, home));
    }
  }
  return problems.status();
}

absl::Status CallCheck::TooLarge() const {
  return MakeError(ErrorReason::kRecordTooLarge,
                   fmt::format("the write is too large: its first records need {} "
                               "bytes, but {} is {}",
                               bytes_, limit_, max_bytes_));
}

}  // namespace eventlog::inline v1::internal
