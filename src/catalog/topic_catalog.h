// The list of a log's topics, on disk and in memory. A change is made durable before it becomes
// visible in memory. When a topic is created or deleted, the catalog is updated first and the
// topic's files afterwards (R13). Topic ids come from a counter that never decreases.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/change_table.h"
#include "base/mutex.h"
#include "base/uuid.h"
#include "catalog/catalog_writer.h"
#include "catalog/topic_config.h"
#include "eventlog/file_system.h"
#include "eventlog/random.h"
#include "format/catalog_file.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Changes run one at a time and block on disk I/O. Each change may also return the
// errors of CatalogWriter. After such an error the catalog in memory is unchanged, but the file may
// contain either the old or the new catalog.
class TopicCatalog {
 public:
  // A null `file_system` is for a memory log, whose catalog is not stored.
  TopicCatalog(FileSystem* file_system, const std::string& log_directory);

  // Writes an empty catalog for a new log.
  absl::Status Create(const Uuid& log_id) EVENTLOG_LOCKS(mutex_);
  // Reads the catalog of a log on disk. Errors: NotFound; DataLoss (kCorruptData); Unimplemented
  // (kNewerFormat, also for unknown topic configs).
  absl::Status Load();
  // Makes the loaded catalog durable. Call it before writing anything that depends on the catalog.
  absl::Status Settle();
  // Like Load, for a catalog file that the caller has already read. Fails with Unimplemented
  // (kNewerFormat) if a topic has an unknown config.
  absl::Status Take(CatalogFile stored);
  // Like Take, for a change that the writer has appended to the file that was last taken.
  absl::Status Take(CatalogChange stored);
  // Announces all later changes in this table, or in none if it is null.
  void AnnounceIn(ChangeTable* changes);

  Uuid log_id() const;
  HandOver hand_over() const;
  int32_t next_topic_id() const;
  std::vector<CatalogTopic> topics() const EVENTLOG_LOCKS(mutex_);
  // Returns an empty string if no topic has this id.
  std::string NameOf(int32_t id) const;

  // Builds the catalog entry for a new topic and adds it to `drafts`, without changing the catalog.
  // The caller later passes all drafts to a single Put, and no other Put may run in between. The
  // caller must have checked that the name is unused.
  void Draft(std::string_view name, const TopicConfig& config, int64_t created_ms, Random* random,
             std::vector<CatalogTopic>* drafts) const;
  // Returns a copy of the topic's entry with the given config and partition count, to be passed to
  // Put. Fails with NotFound (kUnknownTopic).
  absl::StatusOr<CatalogTopic> Altered(int32_t id, const TopicConfig& config) const;
  // Atomically adds each topic, or replaces the existing topic with the same id.
  absl::Status Put(std::vector<CatalogTopic> topics) EVENTLOG_LOCKS(mutex_);
  // Ensures that new topics get no id below `next_topic_id`.
  absl::Status SkipIds(int32_t next_topic_id) EVENTLOG_LOCKS(mutex_);
  // Removes a topic. Fails with NotFound (kUnknownTopic) if it does not exist.
  absl::Status Remove(int32_t id) EVENTLOG_LOCKS(mutex_);
  absl::Status SetHandOver(HandOver hand_over) EVENTLOG_LOCKS(mutex_);

 private:
  absl::Status Change(CatalogChange change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mutex_)
      EVENTLOG_LOCKS(mutex_);
  absl::Status Replace(CatalogFile changed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mutex_)
      EVENTLOG_LOCKS(mutex_);
  CatalogFile Copy() const EVENTLOG_LOCKS(mutex_);
  absl::Status CheckConfigs(const std::vector<CatalogTopic>& topics) const;

  const bool is_stored_;
  const std::string path_;
  Mutex change_mutex_;  // serializes changes; acquired before mutex_
  CatalogWriter file_ ABSL_GUARDED_BY(change_mutex_);
  ChangeTable* changes_ ABSL_GUARDED_BY(change_mutex_) = nullptr;
  mutable Mutex mutex_;
  CatalogFile catalog_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
