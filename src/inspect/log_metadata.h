// The current catalog and checkpoint of a log. Another process may concurrently replace them or
// delete the log.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/change_table.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "inspect/current_catalog.h"
#include "inspect/current_file.h"
#include "inspect/stored_file.h"

namespace eventlog::inline v1::inspect {

// Not thread-safe: all objects that share an instance must be used by one thread at a time.
class LogMetadata {
 public:
  // Reads both files. NotFound (kDirectoryNotFound): the directory is missing or contains no log;
  // DataLoss (kCorruptData, kDurableDataMissing); Unimplemented (kNewerFormat).
  static absl::StatusOr<std::shared_ptr<LogMetadata>> Open(FileSystem* file_system,
                                                           const std::string& directory);

  // Rereads the catalog and the checkpoint if they were replaced. Returns the same errors as Open.
  // Also fails if the log was deleted, or was replaced by another log or by a copy such as a
  // backup. Call Open again to read the replacement.
  absl::Status Refresh();
  // Like Refresh, but checks the files even if the change table announces no change.
  absl::Status RefreshFromFiles();
  // Lets Refresh skip the files while the writer announces no change in this table, which may be
  // null.
  void UseChangeTable(std::shared_ptr<const internal::ChangeTable> changes);
  const internal::ChangeTable* changes() const { return changes_.get(); }

  FileSystem* file_system() const { return file_system_; }
  const std::string& directory() const { return directory_; }
  // The contents as of the last Refresh. The two version counters increase each time the
  // corresponding file is replaced.
  const internal::CatalogFile& catalog() const { return catalog_.contents(); }
  const internal::Checkpoint& checkpoint() const { return checkpoint_.contents(); }
  int64_t catalog_version() const { return catalog_.version(); }
  int64_t checkpoint_version() const { return checkpoint_.version(); }
  // See CurrentCatalog::TakeChanges.
  std::optional<CurrentCatalog::Changes> TakeCatalogChanges() { return catalog_.TakeChanges(); }

  // Returns the topic with this ID, or null if it no longer exists. Valid until the next Refresh.
  const internal::CatalogTopic* FindTopic(int32_t topic_id) const;
  // Returns the partition's checkpoint entry.
  internal::PartitionCheckpoint EntryOf(const PartitionKey& partition) const;

 private:
  LogMetadata(FileSystem* file_system, const std::string& directory);
  absl::Status ReadBoth();
  bool IsReplacedByCopy() const;
  void RecordPosition();
  absl::Status GoneError() const;
  absl::Status NoCheckpointError() const;

  FileSystem* const file_system_;
  const std::string directory_;
  CurrentCatalog catalog_;
  CurrentFile<internal::Checkpoint> checkpoint_;
  std::optional<internal::Uuid> log_id_;  // nullopt until the first read
  // Journal position and leader epoch of the last checkpoint read. They are used to detect that the
  // log was replaced by a copy.
  std::pair<uint64_t, uint64_t> last_position_ = {};  // generation, sequence
  int32_t leader_epoch_ = 0;
  bool is_replaced_ = false;  // the log was replaced by a copy
  std::shared_ptr<const internal::ChangeTable> changes_;
  std::optional<uint64_t> read_version_;  // the table's version before the last successful Refresh
};

}  // namespace eventlog::inline v1::inspect
