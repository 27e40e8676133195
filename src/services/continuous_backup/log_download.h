// Downloads one point into a directory, and verifies the resulting log.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "continuous_backup/history.h"
#include "continuous_backup/log_builder.h"
#include "continuous_backup/point_selection.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

// For one use.
class LogDownload {
 public:
  using Warn = std::function<void(const std::string&)>;

  // Uses the options `topic`, `salvage`, `on_progress` and `file_system`. See LogBuilder for
  // `directory`.
  LogDownload(const StoreRestoreOptions& options, ObjectStore* store, const PointHeader& point,
              std::string directory, Warn warn);

  // Leaves a durable backup in the directory. DataLoss: an object is missing or corrupt.
  absl::Status Run();
  // These are valid after success. A salvage may end before the requested point.
  const PointHeader& point() const { return point_; }
  const std::vector<LostRecords>& losses() const { return builder_.losses(); }
  // Valid after DataLoss.
  const LostObject& lost() const { return lost_; }

 private:
  // Returns `status`, or OK after a warning if it is a loss that a salvage tolerates.
  absl::Status Tolerate(const absl::Status& status, const LostObject& object);
  absl::StatusOr<Manifest> FindManifest();
  absl::Status AddBase();
  absl::Status AddChunk(const ChunkRef& chunk, const absl::StatusOr<std::string>& bytes);
  absl::Status AddChain();
  absl::Status CheckFollows(int64_t previous);
  absl::Status AddPoint(const StoredPoint& point);
  absl::Status Verify() const;
  void AddProgress(int64_t bytes);

  const StoreRestoreOptions& options_;
  ObjectStore* const store_;
  const std::string directory_;
  const Warn warn_;
  PointHeader point_;
  LogBuilder builder_;
  BaseRef base_;
  int64_t applied_ = 0;  // the number of the point whose state the builder has
  std::map<int64_t, absl::Status> unreadable_;  // listed points after that one
  std::map<PartitionKey, int64_t> ends_;
  PointHeader last_;  // the last applied point of the chain; number 0 if there is none
  int64_t restored_bytes_ = 0;
  LostObject lost_;
};

}  // namespace eventlog::inline v1::internal
