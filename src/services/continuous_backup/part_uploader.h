// Uploads the parts of the next point while its records are being read, so that a backlog of any
// size needs little memory.
//
// A point has parts if its records exceed 4 MiB. They are uploaded in parallel.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "continuous_backup/chunk_writer.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. After an error of the store, Add and Finish fail with Unknown, which the callers
// cannot mistake for a concurrent change of the log. TakeError returns the cause.
class PartUploader {
 public:
  explicit PartUploader(ChunkWriter* writer) : writer_(writer) {}

  // Begins an attempt. Parts that an earlier attempt for the same point has stored are skipped.
  void Begin(int64_t after_point);
  absl::StatusOr<ChunkRef> Add(std::map<PartitionKey, std::string> batches);
  // Returns once all added parts are stored.
  absl::Status Finish();
  absl::Status TakeError() { return std::exchange(error_, absl::OkStatus()); }

 private:
  ChunkWriter* const writer_;
  int64_t after_point_ = 0;
  std::vector<NewChunk> waiting_;
  std::set<ChunkRef> stored_;
  absl::Status error_;
};

}  // namespace eventlog::inline v1::internal
