// The preconditions of a conditional append (optimistic concurrency control):
// ProducerRecord::expected_version and expected_offset, and WriteBatch::ExpectVersion.
//
// Key versions are looked up without holding the partition locks, because a lookup may read the
// disk. The lookup yields AppendConditions, which the append checks under the lock to detect a
// concurrent write. If there was one, the lookup and the append are retried.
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

class KeySearch;
class TopicState;

// Not thread-safe. The topics and the bytes of the keys must outlive it.
class Expectations {
 public:
  explicit Expectations(Journal* journal) : journal_(journal) {}

  bool empty() const { return versions_.empty() && ends_.empty(); }
  // Adds the record's preconditions, if any. `position` is its index among the records that the
  // call appends to this partition, and `element` its index in the whole call.
  void Add(const TopicState& topic, int32_t partition, const ProducerRecord& record,
           std::size_t position, std::size_t element) {
    if (HasExpectation(record) || !versions_.empty()) [[unlikely]]
      AddRecord(topic, partition, record, position, element);
  }
  // `partition` is the partition to which the key is appended, or kAnyPartition.
  void AddVersion(const TopicState& topic, int32_t partition, BytesView key, int64_t version,
                  std::size_t element) {
    versions_.push_back({&topic, partition, key, version, element});
  }

  // Checks the preconditions, then calls `append` with AppendConditions that detect any conflicting
  // write since the check. Retries both steps if `append` returns Aborted. If a precondition is
  // violated, fails with Aborted (kConflict, with ActualOffset and FailedIndex); by then the
  // conflicting record is visible to readers. Also returns the errors of KeySearch and `append`.
  template <typename AppendFunction>
  absl::Status Append(AppendFunction append) const {
    if (empty()) [[likely]] {
      absl::Status appended = append({});
      if (!absl::IsAborted(appended)) return appended;
    }
    return AppendAsExpected(append);
  }
  // Checks the preconditions once and returns the AppendConditions for them. Fails like Append.
  absl::StatusOr<std::vector<AppendCondition>> Conditions() const;

 private:
  struct Version {
    const TopicState* topic = nullptr;
    int32_t partition = kAnyPartition;
    BytesView key;
    int64_t expected = 0;
    std::size_t element = 0;
    // The index of the key's last record among those that the call appends to `partition`. -1 if
    // the call only checks the version.
    int64_t last_position = -1;
  };
  struct End {
    std::shared_ptr<Partition> partition;
    int64_t expected = 0;  // the expected log end offset before the append
    std::size_t element = 0;
  };

  absl::Status AppendAsExpected(
      absl::FunctionRef<absl::Status(absl::Span<const AppendCondition>)> append) const;
  void AddRecord(const TopicState& topic, int32_t partition, const ProducerRecord& record,
                 std::size_t position, std::size_t element);
  // Returns false if offsets were skipped, so that all versions must be checked again.
  absl::StatusOr<bool> CheckVersions(std::vector<AppendCondition>* conditions) const;
  static absl::Status Check(const Version& version, const KeySearch& search,
                            std::vector<AppendCondition>* conditions);
  absl::StatusOr<AppendCondition> Check(const End& end) const;

  Journal* const journal_;
  std::vector<Version> versions_;
  std::vector<End> ends_;
};

}  // namespace eventlog::inline v1::internal
