// What the records of one call expect: ProducerRecord::expected_version and expected_offset, and
// WriteBatch::ExpectVersion.
//
// The versions of keys are looked up without the locks of the partitions, because that may read the
// disk. The append then happens under conditions that show whether somebody came in between; if so,
// the call looks again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/record_check.h"
#include "eventlog/record.h"
#include "journal/journal.h"
#include "partition/append_condition.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Not thread-safe. The topics and the bytes of the keys must outlive it.
class Expectations {
 public:
  explicit Expectations(Journal* journal) : journal_(journal) {}

  bool empty() const { return versions_.empty() && ends_.empty(); }
  // Adds what the record expects, if anything. It is number `position` of the records that the call
  // appends to this partition, and number `element` of the whole call.
  void Add(const TopicState& topic, int32_t partition, const ProducerRecord& record,
           std::size_t position, std::size_t element) {
    if (HasExpectation(record)) [[unlikely]]
      AddRecord(topic, partition, record, position, element);
  }
  // `partition`: the one to which the key is appended, or kAnyPartition.
  void AddVersion(const TopicState& topic, int32_t partition, BytesView key, int64_t version,
                  std::size_t element) {
    versions_.push_back({&topic, partition, key, version, element});
  }

  // Calls `append` when everything is as expected, with the conditions under which that is still
  // so. Repeats both when `append` returns Aborted. Aborted (kConflict, ActualOffset, FailedIndex):
  // something is not as expected; what shows it can be read. Errors as KeySearch and `append`.
  template <typename AppendFunction>
  absl::Status Append(AppendFunction append) const {
    if (empty()) [[likely]] {
      absl::Status appended = append({});
      if (!absl::IsAborted(appended)) return appended;
    }
    return AppendAsExpected(append);
  }
  // One round of Append: the conditions under which everything is as expected. Errors as there.
  absl::StatusOr<std::vector<AppendCondition>> Conditions() const;

 private:
  struct Version {
    const TopicState* topic = nullptr;
    int32_t partition = kAnyPartition;
    BytesView key;
    int64_t expected = 0;
    std::size_t element = 0;
  };
  struct End {
    std::shared_ptr<Partition> partition;
    int64_t expected = 0;  // the log end before the call
    std::size_t element = 0;
  };

  absl::Status AppendAsExpected(
      absl::FunctionRef<absl::Status(absl::Span<const AppendCondition>)> append) const;
  void AddRecord(const TopicState& topic, int32_t partition, const ProducerRecord& record,
                 std::size_t position, std::size_t element);
  static absl::Status Check(const Version& version, std::vector<AppendCondition>* conditions);
  absl::StatusOr<AppendCondition> Check(const End& end) const;

  Journal* const journal_;
  std::vector<Version> versions_;
  std::vector<End> ends_;
};

}  // namespace eventlog::inline v1::internal
