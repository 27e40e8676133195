// Reads the dead letters that a DeadJobsOptions selects, during one call of DeadJobs.
//
// The group's index (see engine/queues/job_index.h) leads to a job's dead letter. Those that
// version 0.2.0 has written have no entry. They precede all others, and are searched by reading
// them.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "client/dead_letter_topic.h"
#include "client/job_index_topic.h"
#include "eventlog/dead_jobs.h"

namespace eventlog::inline v1::internal {

struct LetterPosition {
  int32_t partition = 0;
  int64_t offset = 0;
  friend auto operator<=>(const LetterPosition&, const LetterPosition&) = default;
};

struct FoundLetter {
  LetterPosition position = {};
  bool is_removed = false;
};

// Not thread-safe. Methods block and fail like those of DeadJobs.
class DeadJobReader {
 public:
  using Found = std::map<std::string, FoundLetter, std::less<>>;  // by the ID that was asked for

  // The arguments must outlive this object.
  DeadJobReader(Log* log, const DeadJobsOptions& options)
      : log_(log), options_(options), index_(log, options.group) {}

  absl::Status Open();
  // Null if the topic does not exist. Otherwise, load it before calling the methods below.
  DeadLetterTopic* letters() { return letters_.has_value() ? &*letters_ : nullptr; }
  JobIndexTopic* index() { return &index_; }

  bool IsSelected(const RecordView& letter) const;
  // Visits the selected dead letters from `first` on that are not removed.
  absl::Status Read(const LetterPosition& first, DeadLetterTopic::Visitor visit) const;
  // Visits one dead letter, unless it has been deleted.
  absl::Status ReadAt(const LetterPosition& position, DeadLetterTopic::Visitor visit) const;
  // Returns the last dead letter of each job that still has one.
  absl::StatusOr<Found> Locate(absl::Span<const std::string> ids);
  absl::StatusOr<DeadJob> Describe(const RecordView& letter);
  absl::StatusOr<int64_t> Count() const;

 private:
  struct Search;

  // Searches a partition up to the group's first indexed dead letter.
  absl::Status SearchUnindexed(int32_t partition, Search* search);
  absl::Status SearchIndexed(const std::string& id, Search* search);
  // Returns the offset of the dead letter's entry in the index, if it has one.
  absl::StatusOr<std::optional<int64_t>> EntryOf(const RecordView& letter);
  // Notes the dead letter under each wanted ID that names it.
  absl::Status Match(const RecordView& letter, Search* search);
  absl::StatusOr<std::string> IdOf(const RecordView& letter);
  absl::StatusOr<bool> SelectsWholeTopic() const;

  Log* const log_;
  const DeadJobsOptions& options_;
  JobIndexTopic index_;
  std::optional<DeadLetterTopic> letters_;
  std::map<std::string, std::optional<Topic>> topics_;  // of the jobs
};

}  // namespace eventlog::inline v1::internal
