// Records for __consumer_offsets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/options.h"
#include "eventlog/record.h"
#include "eventlog/status_macros.h"
#include "format/offset_commit.h"
#include "format/record.h"
#include "group/offset_store.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

// Offsets that `group` commits in one atomic write.
struct OffsetCommits {
  std::string group;
  std::vector<TopicPartitionOffset> offsets;
};

absl::Status TooLarge(std::string_view what, std::size_t bytes, std::string_view limit,
                      int64_t limit_bytes);
absl::Status CheckCommit(std::string_view group, const TopicPartitionOffset& offset);

// A set of commit records that owns their encoded bytes.
class OffsetRecords {
 public:
  absl::Status Add(const std::string& group, const TopicPartitionOffset& offset, int64_t now_ms,
                   int64_t max_record_bytes) {
    EVENTLOG_RETURN_IF_ERROR(CheckCommit(group, offset));
    const std::size_t before = bytes_;
    Add({group, offset.topic, offset.partition},
        OffsetCommitValue{offset.offset, offset.leader_epoch, now_ms, offset.metadata});
    if (static_cast<int64_t>(bytes_ - before) <= max_record_bytes) return absl::OkStatus();
    return TooLarge("the commit", bytes_ - before, "max_record_bytes", max_record_bytes);
  }
  absl::Status Add(const OffsetCommits& commits, int64_t now_ms, const LogOptions& limits) {
    for (const TopicPartitionOffset& offset : commits.offsets) {
      EVENTLOG_RETURN_IF_ERROR(Add(commits.group, offset, now_ms, limits.max_record_bytes));
    }
    return CheckSize(0, limits);
  }
  // Checks that the records fit into one write together with `others` additional bytes.
  absl::Status CheckSize(std::size_t others, const LogOptions& limits) const {
    if (static_cast<int64_t>(bytes_ + others) <= limits.max_write_bytes) return absl::OkStatus();
    return TooLarge("the commit", bytes_ + others, "max_write_bytes", limits.max_write_bytes);
  }
  // Adds a commit, or a tombstone that deletes the committed offset if `value` is nullopt.
  void Add(OffsetCommitKey key, std::optional<OffsetCommitValue> value) {
    std::string key_bytes = EncodeOffsetCommitKey(key);
    std::string value_bytes = value.has_value() ? EncodeOffsetCommitValue(*value) : "";
    entries_.push_back(
        {std::move(key), std::move(value), std::move(key_bytes), std::move(value_bytes)});
    bytes_ += MaxEncodedRecordBytes(entries_.back().Record());
  }
  bool empty() const { return entries_.empty(); }
  std::size_t bytes() const { return bytes_; }  // upper bound of the encoded size

  // Returns a WritePart with all added records. It points into this object.
  WritePart PartFor(std::shared_ptr<Partition> partition) {
    for (const Entry& entry : entries_) records_.push_back(entry.Record());
    return {std::move(partition), records_};
  }
  void ApplyTo(OffsetStore* offsets, const WritePart& written) const {
    for (std::size_t i = 0; i < entries_.size(); ++i) {
      offsets->Apply(entries_[i].key, entries_[i].value,
                     written.first_offset + static_cast<int64_t>(i));
    }
  }

 private:
  struct Entry {
    OffsetCommitKey key;
    std::optional<OffsetCommitValue> value;
    std::string key_bytes;
    std::string value_bytes;

    ProducerRecord Record() const {
      ProducerRecord record;
      record.key = BytesView(key_bytes);
      if (value.has_value()) record.value = BytesView(value_bytes);
      return record;
    }
  };

  std::vector<Entry> entries_;
  std::vector<ProducerRecord> records_;
  std::size_t bytes_ = 0;
};

}  // namespace eventlog::inline v1::internal
