#include "streams/staging_topic.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "eventlog/serde.h"
#include "fmt/format.h"
#include "streams/staged_block.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// The keys of the staging topic's records. The first byte is the format version.
constexpr std::string_view kFragmentKey = "1f";
constexpr std::string_view kLastFragmentKey = "1l";
constexpr std::string_view kProgressKey = "1p";

// The size limit of a block with several records. A block is published in one write, and this size
// fits even if the log is reopened with the lowest max_write_bytes.
constexpr int64_t kMaxBlockBytes = 16 << 10;

// The offsets [next, end) of the staging topic hold the blocks that are not yet published.
struct PendingBlocks {
  int64_t next = 0;
  int64_t end = 0;
};

// Returns an upper bound on the bytes that the record adds to a log write.
int64_t RecordWriteBytes(const ProducerRecord& record) {
  return kRecordBytes + WriteBytesOf(record.headers) +
         static_cast<int64_t>(record.key.view().size() + record.value.view().size());
}

// Builds the writes that append to the staging topic. Each record expects its offset, so a write
// fails if an instance on another replica has appended to the topic.
class StagingWrites {
 public:
  StagingWrites(Log* log, const ConsumerGroupMetadata& group, Topic topic, int64_t end)
      : log_(log), group_(group), topic_(std::move(topic)), end_(end) {}

  WriteBatch& batch() { return batch_; }
  // Returns the offset of the next record of the staging topic.
  int64_t end() const { return end_; }
  // Returns whether the batch must be written before `bytes` more are added.
  bool IsFull(int64_t bytes) const {
    return batch_.size() > 0 &&
           static_cast<int64_t>(batch_.bytes()) + bytes > log_->options().max_write_bytes / 2;
  }

  void Add(std::string_view key, std::string_view value) {
    batch_.Append(topic_, {.key = key, .value = value, .partition = 0, .expected_offset = end_++});
  }
  absl::Status Write() {
    EVENTLOG_RETURN_IF_ERROR(log_->Write(batch_.ExpectMembership(group_)));
    batch_.Clear();
    return absl::OkStatus();
  }
  absl::Status WriteWithProgress(const PendingBlocks& pending) {
    Add(kProgressKey, ToBytes(pending.next) + ToBytes(pending.end));
    return Write();
  }

 private:
  Log* const log_;
  const ConsumerGroupMetadata& group_;
  const Topic topic_;
  int64_t end_;
  WriteBatch batch_;
};

// Groups records into blocks, and writes the blocks to the staging topic.
class BlockWriter {
 public:
  BlockWriter(Log* log, StagingWrites* writes) : log_(log), writes_(writes) {}

  absl::Status Add(const Topic& topic, const ProducerRecord& record) {
    const int64_t bytes = RecordWriteBytes(record);
    // Only a dead letter can be this large. If it were committed, it could never be published.
    const int64_t most = log_->options().max_write_bytes - kProgressBytes + kKeySuffixBytes;
    if (bytes > most) {
      return internal::MakeError(
          ErrorReason::kRecordTooLarge,
          fmt::format("a record for the topic {} needs {} bytes, but LogOptions::max_write_bytes "
                      "allows {}",
                      topic.name(), bytes, most));
    }
    if (topic.name() != topic_ || block_bytes_ + bytes > kMaxBlockBytes) {
      EVENTLOG_RETURN_IF_ERROR(EndBlock());
      EVENTLOG_RETURN_IF_ERROR(BeginBlock(topic));
    }
    EVENTLOG_RETURN_IF_ERROR(CheckKey(topic, record));
    AppendToStagedBlock(record, &block_);
    block_bytes_ += bytes;
    return absl::OkStatus();
  }

  // Adds the current block to the writes, in fragments that respect max_record_bytes.
  absl::Status EndBlock() {
    const auto most = static_cast<std::size_t>(log_->options().max_record_bytes - kRecordBytes);
    for (std::string_view rest = block_; !rest.empty();) {
      const std::string_view fragment = rest.substr(0, most);
      rest.remove_prefix(fragment.size());
      if (writes_->IsFull(kRecordBytes + static_cast<int64_t>(fragment.size()))) {
        EVENTLOG_RETURN_IF_ERROR(writes_->Write());
      }
      writes_->Add(rest.empty() ? kLastFragmentKey : kFragmentKey, fragment);
    }
    return absl::OkStatus();
  }

 private:
  struct Target {
    std::string id = {};
    bool is_compacted = false;
    bool has_key_index = false;
  };

  // Rejects a record that the current topic would reject because of its key. If it were committed,
  // it could never be published.
  absl::Status CheckKey(const Topic& topic, const ProducerRecord& record) const {
    const char* problem = nullptr;
    if (record.key.is_null()) {
      if (target_->is_compacted) problem = "a record of a compacted topic needs a key";
    } else if (target_->has_key_index && record.partition != kAnyPartition &&
               record.partition != PartitionForKey(record.key.view(), topic.partitions())) {
      problem = "its key index requires each record to be in the partition of its whole key";
    }
    if (problem == nullptr) return absl::OkStatus();
    return internal::MakeError(ErrorReason::kInvalidOption,
                               fmt::format("cannot append to the topic {}: {}", topic_, problem));
  }

  absl::Status BeginBlock(const Topic& topic) {
    topic_ = topic.name();
    const auto [known, is_new] = targets_.try_emplace(topic_);
    target_ = &known->second;
    if (is_new) {
      EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription description, log_->DescribeTopic(topic_));
      known->second = {description.topic_id,
                       description.options.cleanup_policy != CleanupPolicy::kDelete,
                       description.options.key_index.value_or(false)};
      // Like a direct write, fail if the topic was deleted and recreated since it was opened.
      EVENTLOG_RETURN_IF_ERROR(topic.GetWatermarks(0).status());
    }
    block_ = BeginStagedBlock(topic_, target_->id);
    block_bytes_ = 0;
    return absl::OkStatus();
  }

  Log* const log_;
  StagingWrites* const writes_;
  std::map<std::string, Target> targets_;  // by topic name
  std::string topic_;                      // the topic of the current block
  const Target* target_ = nullptr;         // that topic's entry in targets_
  std::string block_;
  int64_t block_bytes_ = 0;  // the size of the current block's records in a log write
};

// Copies the records of pending blocks to their topics.
class BlockPublisher {
 public:
  BlockPublisher(Log* log, StagingWrites* writes, const PendingBlocks& pending)
      : log_(log), writes_(writes), pending_(pending) {}

  // `consumer` must be assigned to the staging topic.
  absl::Status Run(Consumer* consumer) {
    EVENTLOG_RETURN_IF_ERROR(consumer->Seek(OffsetSpec::At(pending_.next)));
    ConsumerRecords fragments;
    std::string block;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer->Poll(absl::ZeroDuration(), &fragments));
      for (const RecordView& fragment : fragments) {
        block.append(fragment.value());
        if (fragment.key() == kFragmentKey) continue;
        EVENTLOG_RETURN_IF_ERROR(AddBlock(block));
        block.clear();
        pending_.next = fragment.offset() + 1;
        if (pending_.next == pending_.end) return writes_->WriteWithProgress(pending_);
      }
    } while (!fragments.caught_up());
    return internal::Corrupt("block of staged records", "the last fragment is missing");
  }

 private:
  absl::Status AddBlock(std::string_view encoded) {
    EVENTLOG_ASSIGN_OR_RETURN(const StagedBlock block, DecodeStagedBlock(encoded));
    EVENTLOG_ASSIGN_OR_RETURN(const std::optional<Topic> topic, TopicOf(block));
    if (!topic.has_value()) return absl::OkStatus();
    int64_t bytes = 0;
    for (const Record& record : block.records) bytes += RecordWriteBytes(record);
    if (writes_->IsFull(bytes)) EVENTLOG_RETURN_IF_ERROR(writes_->WriteWithProgress(pending_));
    for (const Record& staged : block.records) {
      ProducerRecord record = staged;
      record.partition = staged.partition;
      writes_->batch().Append(*topic, record);
    }
    return absl::OkStatus();
  }

  // Returns nullopt if the block's topic was deleted after the commit. The deletion also applies to
  // the records that were still pending.
  absl::StatusOr<std::optional<Topic>> TopicOf(const StagedBlock& block) {
    const auto [known, is_new] = topics_.try_emplace(block.topic_id);
    if (!is_new) return known->second;
    const absl::StatusOr<TopicDescription> description = log_->DescribeTopic(block.topic);
    if (ReasonOf(description.status()) == ErrorReason::kUnknownTopic) return known->second;
    EVENTLOG_RETURN_IF_ERROR(description.status());
    if (description->topic_id == block.topic_id) {
      EVENTLOG_ASSIGN_OR_RETURN(known->second, log_->OpenTopic(block.topic));
    }
    return known->second;
  }

  Log* const log_;
  StagingWrites* const writes_;
  PendingBlocks pending_;
  std::map<std::string, std::optional<Topic>> topics_;  // by topic ID
};

// Reads the last record of the staging topic, at `offset`. Returns nullopt if it is a fragment,
// which means that the staged records were never committed.
absl::StatusOr<std::optional<PendingBlocks>> ReadProgress(Consumer* consumer, int64_t offset) {
  EVENTLOG_RETURN_IF_ERROR(consumer->Seek(OffsetSpec::At(offset)));
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer->Poll(absl::ZeroDuration(), &records));
  } while (records.empty() && !records.caught_up());
  const std::string_view key = records.empty() ? "" : records[0].key();
  if (key == kFragmentKey || key == kLastFragmentKey) return std::optional<PendingBlocks>();
  if (key.size() == kProgressKey.size() && key[0] > kProgressKey[0]) {
    return internal::MakeError(ErrorReason::kNewerFormat,
                               "the last record has a newer format; upgrade eventlog");
  }
  if (key == kProgressKey && records[0].value().size() == 2 * sizeof(int64_t)) {
    const std::string_view value = records[0].value();
    const PendingBlocks pending = {*Serde<int64_t>::Deserialize(value.substr(0, sizeof(int64_t))),
                                   *Serde<int64_t>::Deserialize(value.substr(sizeof(int64_t)))};
    if (0 <= pending.next && pending.next <= pending.end && pending.end <= offset) {
      return std::optional(pending);
    }
  }
  return internal::Corrupt(fmt::format("offset {}", offset),
                           "the record is neither a fragment nor a valid progress record");
}

absl::Status PublishAndDelete(Log* log, const ConsumerGroupMetadata& group,
                              const PlannedTopic& staging) {
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, staging.topic.GetWatermarks(0));
  if (ends.log_start_offset == ends.high_watermark) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log->NewConsumer({.assignment = {{staging.name, 0}}}));
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<PendingBlocks> pending,
                            ReadProgress(&consumer, ends.high_watermark - 1));
  StagingWrites writes(log, group, staging.topic, ends.high_watermark);
  int64_t end = ends.high_watermark;
  if (!pending.has_value()) {
    // This write fences a commit whose outcome was unknown, so that it cannot take effect after its
    // blocks are deleted. A full disk must not prevent the deletion, which frees space.
    const absl::Status fenced = writes.WriteWithProgress({end, end});
    if (ReasonOf(fenced) != ErrorReason::kDiskFull) EVENTLOG_RETURN_IF_ERROR(fenced);
    if (fenced.ok()) end = writes.end();
  } else if (pending->next < pending->end) {
    EVENTLOG_RETURN_IF_ERROR(BlockPublisher(log, &writes, *pending).Run(&consumer));
    end = writes.end();
  }
  // Ignore errors, because the next DeleteRecords call also deletes these records.
  staging.topic.DeleteRecords(0, end).IgnoreError();
  return absl::OkStatus();
}

// Returns whether the staging topic, which has the watermarks `ends`, contains pending blocks.
absl::StatusOr<bool> HasPendingBlocks(Log* log, const std::string& name, const Watermarks& ends) {
  if (ends.log_start_offset == ends.high_watermark) return false;
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log->NewConsumer({.assignment = {{name, 0}}}));
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<PendingBlocks> pending,
                            ReadProgress(&consumer, ends.high_watermark - 1));
  return pending.has_value() && pending->next < pending->end;
}

// Fails if another instance of the application has left blocks unpublished, for example while this
// replica was not the leader. Records appended after them would hide them.
absl::Status CheckNonePending(Log* log, const std::string& name, const Watermarks& ends) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_pending, HasPendingBlocks(log, name, ends));
  if (!has_pending) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kConflict,
                             name + " has unpublished results of another instance");
}

}  // namespace

bool HasPendingResults(Log* log, const std::string& application_id) {
  const std::string name = StagingTopicOf(application_id);
  const absl::StatusOr<TopicDescription> staging = log->DescribeTopic(name);
  return staging.ok() &&
         HasPendingBlocks(log, name, staging->partitions.front().watermarks).value_or(false);
}

absl::Status StagingTopic::Commit(absl::FunctionRef<void(RecordSink sink)> produce,
                                  const ConsumerGroupMetadata& group,
                                  absl::Span<const TopicPartitionOffset> offsets) {
  Log* const log = program_.log;
  const std::string name = StagingTopicOf(program_.options.application_id);
  TopicOptions options;
  if (!log->DescribeTopic(name).ok()) options.durability = program_.plan.durability;
  EVENTLOG_ASSIGN_OR_RETURN(const Topic staging, log->OpenTopic(name, options));
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, staging.GetWatermarks(0));
  may_have_records_ = true;
  EVENTLOG_RETURN_IF_ERROR(CheckNonePending(log, name, ends));
  StagingWrites writes(log, group, staging, ends.high_watermark);
  BlockWriter blocks(log, &writes);
  absl::Status status;
  produce([&](const Topic& topic, const ProducerRecord& record) {
    if (status.ok()) status = blocks.Add(topic, record);
  });
  EVENTLOG_RETURN_IF_ERROR(status);
  EVENTLOG_RETURN_IF_ERROR(blocks.EndBlock());
  EVENTLOG_RETURN_IF_ERROR(writes.Write());
  writes.batch().CommitOffsets(group, offsets);
  return writes.WriteWithProgress({ends.high_watermark, writes.end()});
}

absl::Status StagingTopic::Publish(const ConsumerGroupMetadata& group) {
  if (!may_have_records_) return absl::OkStatus();
  const std::string name = StagingTopicOf(program_.options.application_id);
  const absl::StatusOr<PlannedTopic> staging = FindTopic(program_.log, name);
  if (ReasonOf(staging.status()) != ErrorReason::kUnknownTopic) {
    EVENTLOG_RETURN_IF_ERROR(staging.status());
    const absl::Status status = PublishAndDelete(program_.log, group, *staging);
    if (!status.ok()) return internal::Annotate(status, "cannot publish the results in " + name);
  }
  may_have_records_ = false;
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::streams_internal
