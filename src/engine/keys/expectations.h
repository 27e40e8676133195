// The preconditions of a conditional append (optimistic concurrency control):
// ProducerRecord::expected_version and expected_offset, WriteBatch::ExpectVersion, and
// ManagedWrite::unless.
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
#include "engine/append/record_check.h"
#include "engine/keys/managed_condition.h"
#include "eventlog/record.h"
#include "partition/append_condition.h"
#include "partition/partition.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class Journal;
class KeySearch;
class TopicState;

// Not thread-safe. The topics, the records, the parts and the bytes of the keys must outlive it.
class Expectations {
 public:
  explicit Expectations(Journal* journal) : journal_(journal) {}

  bool empty() const { return versions_.empty() && ends_.empty() && managed_.topic == nullptr; }
  // Adds the preconditions of records[position], if any. `records` are all that the call appends to
  // this partition, and `element` is the record's index in the whole call.
  void Add(const TopicState& topic, int32_t partition, absl::Span<const ProducerRecord> records,
           std::size_t position, std::size_t element) {
    if (HasExpectation(records[position])) [[unlikely]]
      AddRecord(topic, partition, records, position, element);
  }
  // Adds a precondition that belongs to no record. `parts` are the records that the call appends.
  void AddVersion(const TopicState& topic, BytesView key, int64_t version, std::size_t element,
                  const std::vector<WritePart>* parts) {
    versions_.push_back(
        {.topic = &topic, .key = key, .expected = version, .element = element, .parts = parts});
  }
  // Sets the condition of a ManagedTopic::Write. Only the append itself checks it, so Append does
  // not retry but fails with kConflict.
  void SetManaged(const TopicState& topic, const ManagedCondition* condition, std::size_t element) {
    if (!condition->selectors.empty()) managed_ = {&topic, condition, element};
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
    int32_t partition = kAnyPartition;  // of the record that has this precondition
    bool is_named = false;              // whether the record names that partition
    BytesView key;
    int64_t expected = 0;
    std::size_t element = 0;
    absl::Span<const ProducerRecord> records = {};  // all that the call appends to `partition`
    const std::vector<WritePart>* parts = nullptr;  // set instead, if there is no such record
  };
  struct End {
    std::shared_ptr<Partition> partition;
    int64_t expected = 0;  // the expected log end offset before the append
    std::size_t element = 0;
  };
  struct Managed {
    const TopicState* topic = nullptr;
    const ManagedCondition* condition = nullptr;
    std::size_t element = 0;
  };

  absl::Status AppendAsExpected(
      absl::FunctionRef<absl::Status(absl::Span<const AppendCondition>)> append) const;
  void AddRecord(const TopicState& topic, int32_t partition,
                 absl::Span<const ProducerRecord> records, std::size_t position,
                 std::size_t element);
  // Returns false if offsets were skipped, so that all versions must be checked again.
  absl::StatusOr<bool> CheckVersions(std::vector<AppendCondition>* conditions) const;
  // Whether the version refers only to the partition that its record names.
  static bool IsIndependent(const Version& version);
  // Calls SkipCollidingOffsets if the call appends the key.
  absl::StatusOr<bool> SkipCollisions(const Version& version, const KeySearch& search,
                                      std::vector<AppendCondition>* conditions) const;
  static absl::Status Check(const Version& version, const KeySearch& search,
                            std::vector<AppendCondition>* conditions);
  absl::StatusOr<AppendCondition> Check(const End& end) const;
  absl::Status AddManaged(std::vector<AppendCondition>* conditions) const;
  absl::Status ManagedConflict() const;

  Journal* const journal_;
  std::vector<Version> versions_;
  std::vector<End> ends_;
  Managed managed_;
};

}  // namespace eventlog::inline v1::internal
