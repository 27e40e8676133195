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
  // Joins group(), and also reads the topic if `reads`. FailedPrecondition (kGroupActive).
  absl::StatusOr<Consumer> Join(bool reads) const;
  // Call it before the methods below. To remove records, call Join first.
  absl::Status Load();
  // Returns the ID of a record as if it were a job.
  std::string IdOf(const RecordView& letter) const;
  absl::StatusOr<bool> IsRemoved(const RecordView& letter) const;
  // Visits a partition's records from an offset on, including removed ones. Returns whether it has
  // reached the end.
  absl::StatusOr<bool> Read(int32_t partition, int64_t from, Visitor visit) const {
    return Read(topic_, partition, from, visit);
  }
  // Returns the number of offsets whose records are not removed. Reads only the removals.
  absl::StatusOr<int64_t> CountOffsets() const;

  // Adds the removal of a record to a write.
  absl::Status Remove(const RecordView& letter, WriteBatch* batch);
  // Deletes the removed records at the start of each partition, and the records that list them.
  absl::Status DeleteRemoved();
  // Deletes records from the start of each partition as long as `deletes` returns true.
  absl::Status DeleteLeading(Visitor deletes) const { return DeleteWhile(topic_, deletes); }

 private:
  absl::Status LoadRemovals();
  // Returns the first offset that is neither deleted nor passed by a redrive, and the end.
  absl::StatusOr<std::pair<int64_t, int64_t>> BoundsOf(int32_t partition) const;
  absl::StatusOr<bool> Read(const Topic& topic, int32_t partition, int64_t from,
                            Visitor visit) const;
  // Deletes records from the start of each partition as long as `is_obsolete` returns true.
  absl::Status DeleteWhile(const Topic& topic, Visitor is_obsolete) const;

  Log* log_;
  Topic topic_;
  std::optional<Topic> removals_;
  bool looks_up_removals_ = false;  // removals_ has records and a key index
  // All keys of removals_, if version 0.2.0 has created that topic without a key index.
  std::set<std::string, std::less<>> removed_;
  std::vector<TopicPartitionOffset> redriven_;  // the position of a redrive
};

}  // namespace eventlog::inline v1::internal
