// A dead-letter topic, and which of its records have been retried or discarded.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

// Unlike Log::OpenTopic, never creates the topic.
absl::StatusOr<Topic> OpenExistingTopic(Log* log, std::string_view name);

// A record is *removed* if a killed redrive has passed it, or if the removals topic has a record
// whose key is its ID. Not thread-safe.
class DeadLetterTopic {
 public:
  // Returns false to stop reading.
  using Visitor = absl::FunctionRef<absl::StatusOr<bool>(const RecordView&)>;

  // `log` must outlive this object.
  DeadLetterTopic(Log* log, Topic topic) : log_(log), topic_(std::move(topic)) {}

  const Topic& topic() const { return topic_; }
  // The exclusive group of everything that removes records. It stores the position of a redrive.
  std::string group() const { return std::string(topic_.name()) + ".redrive"; }
  // Reads which records are removed. To remove more, join group() first.
  absl::Status Load();
  // Returns the ID of a record as if it were a job.
  std::string IdOf(const RecordView& letter) const;
  bool IsRemoved(const RecordView& letter) const;
  // Visits all records, including removed ones, by partition and offset.
  // If `first` is the ID of one of them, visits only its partition, from that record on.
  absl::Status Read(Visitor visit, std::string_view first = {}) const;

  // Adds the removal of a record to a write. After a failed write, this object must not be used.
  absl::Status Remove(const RecordView& letter, WriteBatch* batch);
  // Deletes the removed records at the start of each partition, and the records that list them.
  absl::Status DeleteRemoved() const;
  // Deletes records from the start of each partition as long as `deletes` returns true.
  absl::Status DeleteLeading(Visitor deletes) const { return DeleteWhile(topic_, deletes); }

 private:
  absl::Status Read(const Topic& topic, Visitor visit) const;
  // Returns whether it has reached the end of the partition.
  absl::StatusOr<bool> Read(const Topic& topic, int32_t partition, Visitor visit,
                            std::optional<int64_t> from = {}) const;
  // Deletes records from the start of each partition as long as `is_obsolete` returns true.
  absl::Status DeleteWhile(const Topic& topic, Visitor is_obsolete) const;

  Log* log_;
  Topic topic_;
  std::optional<Topic> removals_;
  std::set<std::string, std::less<>> removed_;
  std::vector<TopicPartitionOffset> redriven_;  // the position of a redrive
};

}  // namespace eventlog::inline v1::internal
