// Adds one topic of a restored copy to a closed log, atomically (see catalog/pending_catalog.h).
//
// The topic keeps its UUID, which seeds its checksums and is the ID that readers know. It receives
// a new numeric ID, because the log never uses one twice (R13).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

class TopicImport {
 public:
  // Recovers and locks the log in options.directory. AlreadyExists: it has options.topic. Also
  // fails like Log::Open. `options` must outlive the result.
  static absl::StatusOr<std::unique_ptr<TopicImport>> Open(const StoreRestoreOptions& options);
  // Removes the staging directory, unless KeepStaging was called.
  ~TopicImport();
  TopicImport(const TopicImport&) = delete;
  TopicImport& operator=(const TopicImport&) = delete;

  // The directory in which the caller assembles the copy. See RestoreTarget.
  const std::string& staging() const { return staging_; }
  void KeepStaging() { staging_lock_.reset(); }
  // Moves the topic into the log. The copy has the leader epoch `leader_epoch`, and was made
  // directly before the topic's deletion if `precedes_deletion`. NotFound (kUnknownTopic): it lacks
  // the topic.
  absl::Status Commit(int32_t leader_epoch, bool precedes_deletion);

 private:
  explicit TopicImport(const StoreRestoreOptions& options);
  absl::Status Prepare();
  absl::Status AddGroups(const CatalogTopic& topic, int32_t new_id, bool precedes_deletion);
  absl::Status MoveSegments(const Checkpoint& copy, int32_t old_id, int32_t new_id);

  const StoreRestoreOptions& options_;
  FileSystem* const file_system_;
  const std::string& directory_;
  const std::string staging_;
  std::unique_ptr<File> lock_;
  std::unique_ptr<File> staging_lock_;
  LogMetadataFiles log_;
};

}  // namespace eventlog::inline v1::internal
