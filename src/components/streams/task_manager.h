// All tasks of a program: lets them process records in the order of time, and writes what they have
// done.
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
#include "streams/store_parts.h"
#include "streams/task.h"
#include "streams/workers.h"

namespace eventlog::inline v1::streams_internal {

// A backlog gives the results that live records have given, whatever the number of partitions and
// threads. So one pass goes up to a common time: first all parts that read only topics of others,
// then those that read their results, and so on, each level after the write of the one before. Each
// write has the results in the order of time. So a pass has to be small enough for one.
//
// One thread at a time uses it. After an error it must not be used any more, but for
// ResourceExhausted (kDiskFull): then the next Pass writes first.
class TaskManager {
 public:
  // Opens the topics and tasks of a program. It holds `commit_mutex` while what queries see of the
  // stores changes. Errors as those of Streams::Start.
  static absl::StatusOr<std::unique_ptr<TaskManager>> Open(Log* log, const Topology& topology,
                                                           const StreamsOptions& options,
                                                           Workers* workers,
                                                           internal::Mutex* commit_mutex);

  // Reads the changelogs and global tables up to their end. May be called again, until Begin.
  absl::Status Restore();
  // Goes on behind the last write. `group` commits from now on.
  absl::Status Begin(const ConsumerGroupMetadata& group);
  bool has_begun() const { return has_begun_; }
  // Nobody else has committed since Begin or the last Pass.
  bool IsCurrent() const;

  // Processes what there is, up to about one write for each level. Returns whether there was
  // anything.
  absl::StatusOr<bool> Pass();
  // The last error was that of a record or a function: it comes again until the program changes.
  bool is_stuck() const { return is_stuck_; }

  // Whether everything is processed that was in the topics at BeginCatchUp, and all that followed
  // from it.
  void BeginCatchUp();
  absl::StatusOr<bool> HasCaughtUp();

  // When time alone gives something to do.
  absl::Time NextPunctuation() const;
  // All that it reads.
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
  void FillBatch(absl::Span<Task* const> tasks);
  void SizeNextPass(int64_t written_bytes, bool has_more);

  Log* const log_;
  Workers* const workers_;
  internal::Mutex* const commit_mutex_;
  Program program_;
  ConsumerGroupMetadata group_;
  std::vector<std::unique_ptr<Task>> tasks_;
  std::vector<std::vector<Task*>> levels_;
  WriteBatch batch_;
  int64_t pass_bytes_;  // that a pass takes from each partition
  bool has_begun_ = false;
  std::vector<TopicPartitionOffset> committed_;  // the last time
  bool is_stuck_ = false;
  std::size_t awaited_ = 0;  // the levels that HasCaughtUp has waited for
  bool has_ends_ = false;    // of the next one
};

}  // namespace eventlog::inline v1::streams_internal
