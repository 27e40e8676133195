// Runs all tasks of an application in timestamp order, and writes their output.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "eventlog/consumer.h"
#include "eventlog/log.h"
#include "streams/staging_topic.h"
#include "streams/store_parts.h"
#include "streams/task.h"
#include "streams/workers.h"

namespace eventlog::inline v1::streams_internal {

// Processing a backlog must produce the same results as processing the same records live, for any
// number of partitions and threads. The manager therefore works in rounds, called passes. In each
// pass, all tasks process their records up to the same timestamp.
//
// Within a pass, the sub-topologies run level by level: first those that read only external topics,
// then those that read their output, and so on. The output of each level is written to the log
// before the next level runs. Output is sorted by timestamp only within one log write, so a pass
// must be small enough for one write per level. If a single task has more output than fits in a
// write, that output goes through the StagingTopic.
//
// Not thread-safe. Must not be used after an error, except for ResourceExhausted (kDiskFull), after
// which the next Pass first retries the write.
class TaskManager {
 public:
  // Opens the topics and tasks of an application. The manager holds `commit_mutex` while it changes
  // store contents that queries can see. Returns the errors of Streams::Start.
  static absl::StatusOr<std::unique_ptr<TaskManager>> Open(Log* log, const Topology& topology,
                                                           const StreamsOptions& options,
                                                           Workers* workers,
                                                           internal::Mutex* commit_mutex);

  // Reads the changelogs and global tables to their end. May be called repeatedly before Begin.
  absl::Status Restore();
  // Publishes any staged results, restores the state, and resumes processing at the committed
  // offsets. Later offset commits use `group`.
  absl::Status Begin(const ConsumerGroupMetadata& group);
  bool has_begun() const { return has_begun_; }
  // Returns false if another instance of the application has committed offsets since Begin or the
  // last Pass, which makes the in-memory state outdated.
  bool IsCurrent() const;

  // Runs one round of processing, and writes its output. The round is limited to about as much
  // output as fits in one log write per level of sub-topologies. Returns whether it did any work.
  absl::StatusOr<bool> Pass();
  // Returns whether a record or a user function caused the last error. Such an error recurs until
  // the application is changed.
  bool is_stuck() const { return is_stuck_; }
  const std::vector<FailingRecord>& failing() const { return failing_; }  // if is_stuck

  // HasCaughtUp returns whether all records that existed at BeginCatchUp have been processed,
  // including all records derived from them.
  void BeginCatchUp();
  absl::StatusOr<bool> HasCaughtUp();

  // Returns the time of the next wall-clock punctuation.
  absl::Time NextPunctuation() const;
  // Returns all input partitions, including those of global tables.
  std::vector<TopicPartition> Partitions() const;
  StoreParts::Parts PartsOfStore(std::size_t store) const;
  const std::vector<std::unique_ptr<Task>>& tasks() const { return tasks_; }
  const Plan& plan() const { return program_.plan; }

 private:
  TaskManager(Log* log, const Topology& topology, const StreamsOptions& options, Workers* workers,
              internal::Mutex* commit_mutex);

  absl::Status ForAll(absl::Span<Task* const> tasks,
                      absl::FunctionRef<absl::Status(Task* task)> work);
  absl::Status ReadGlobalTables();
  absl::Status Write(absl::Span<Task* const> tasks);
  // Fills batch_ with the records and offsets of the tasks. Returns false if they exceed one write.
  bool FillBatch(absl::Span<Task* const> tasks);
  void SizeNextPass(int64_t written_bytes, bool has_more);

  Log* const log_;
  Workers* const workers_;
  internal::Mutex* const commit_mutex_;
  Program program_;
  ConsumerGroupMetadata group_;
  std::vector<std::unique_ptr<Task>> tasks_;
  std::vector<std::vector<Task*>> levels_;
  WriteBatch batch_;
  StagingTopic staging_{program_};
  int64_t pass_bytes_;  // Number of bytes that one call of Pass reads from each input partition.
  bool has_begun_ = false;
  // The group's committed offsets as of this instance's last commit. IsCurrent compares them with
  // the offsets in the log.
  std::vector<TopicPartitionOffset> committed_;
  bool is_stuck_ = false;
  std::vector<FailingRecord> failing_;
  // Number of sub-topology levels that have caught up since BeginCatchUp.
  std::size_t awaited_ = 0;
  // Whether HasCaughtUp has saved the input end offsets of the level that it is waiting for.
  bool has_ends_ = false;
};

}  // namespace eventlog::inline v1::streams_internal
