// The contents of a WriteBatch: records to append, offsets to commit, expected versions, and jobs
// to accept. The bytes of all records are copied into one string. Each entry's `element` is its
// index in the whole batch, in insertion order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/keys/managed_condition.h"
#include "engine/queues/acknowledgements.h"
#include "eventlog/consumer.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

class TopicState;

class WriteBatchState {
 public:
  // A range of arena_. It stores a position, not a pointer, because arena_ moves when it grows.
  struct ArenaBytes {
    std::size_t begin = 0;
    std::size_t size = 0;
    bool null = true;
  };
  struct RecordEntry {
    std::size_t element = 0;
    std::shared_ptr<TopicState> topic;  // null for an empty Topic handle
    ArenaBytes key;
    ArenaBytes value;
    ArenaBytes headers;  // encoded
    std::size_t header_count = 0;
    std::optional<absl::Time> timestamp;
    int32_t partition = kAnyPartition;
    int64_t expected_version = kAnyOffset;
    int64_t expected_offset = kAnyOffset;
    bool is_managed = false;  // it belongs to a ManagedTopic::Write
  };
  struct VersionEntry {
    std::size_t element = 0;
    std::shared_ptr<TopicState> topic;  // null for an empty Topic handle
    ArenaBytes key;
    int64_t version = kNoValue;
  };
  struct ManagedEntry {
    std::size_t element = 0;
    std::shared_ptr<TopicState> topic;
    ManagedCondition condition;
  };
  struct CommitEntry {
    std::size_t element = 0;
    ConsumerGroupMetadata group;
    TopicPartitionOffset offset;
  };
  struct AcceptEntry {
    std::size_t element = 0;
    HeldRecord record;
  };

  void Append(std::shared_ptr<TopicState> topic, const ProducerRecord& record);
  void CommitOffsets(const ConsumerGroupMetadata& group,
                     absl::Span<const TopicPartitionOffset> offsets);
  void ExpectVersion(std::shared_ptr<TopicState> topic, BytesView key, int64_t version);
  void Accept(HeldRecord record);
  // Adds a condition that is not an element.
  void ExpectMembership(ConsumerGroupMetadata member) { members_.push_back(std::move(member)); }
  // Adds the condition of a ManagedTopic::Write, and permits the topic's records that follow it.
  void BeginManaged(std::shared_ptr<TopicState> topic, ManagedCondition condition) {
    managed_ = ManagedEntry{size(), std::move(topic), std::move(condition)};
  }
  void Clear();

  const std::vector<RecordEntry>& records() const { return records_; }
  const std::vector<CommitEntry>& commits() const { return commits_; }
  const std::vector<VersionEntry>& versions() const { return versions_; }
  const std::vector<AcceptEntry>& accepts() const { return accepts_; }
  const std::vector<ConsumerGroupMetadata>& members() const { return members_; }
  const std::optional<ManagedEntry>& managed() const { return managed_; }
  // Returns the record of one of this batch's entries. Valid until the next Append or Clear.
  ProducerRecord View(const RecordEntry& entry) const;
  BytesView KeyOf(const VersionEntry& entry) const { return At(entry.key); }
  std::size_t size() const {
    return records_.size() + commits_.size() + versions_.size() + accepts_.size() +
           (managed_.has_value() ? 1 : 0);
  }
  // Upper bound of the encoded size of all elements.
  std::size_t bytes() const { return bytes_; }
  // Fails with InvalidArgument (kRecordTooLarge) if bytes() exceeds max_write_bytes.
  absl::Status CheckSize(const LogOptions& limits) const;

 private:
  ArenaBytes Copy(BytesView bytes);
  BytesView At(const ArenaBytes& bytes) const;

  std::string arena_;
  std::vector<RecordEntry> records_;
  std::vector<CommitEntry> commits_;
  std::vector<VersionEntry> versions_;
  std::vector<AcceptEntry> accepts_;
  std::vector<ConsumerGroupMetadata> members_;
  std::optional<ManagedEntry> managed_ = std::nullopt;
  std::size_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
