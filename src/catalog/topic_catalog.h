// The topics of a log, on disk and in memory. A change is completely on disk before it is visible
// here. The catalog changes first, then the files (R13). Topic ids come from a counter that never
// goes back.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "base/uuid.h"
#include "catalog/catalog_writer.h"
#include "catalog/topic_config.h"
#include "eventlog/file_system.h"
#include "eventlog/random.h"
#include "format/catalog_file.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Changes run one at a time and block on the disk. Each change may also return the
// errors of CatalogWriter. After such an error nothing has changed in memory, but the disk may have
// either version.
class TopicCatalog {
 public:
  // A null `file_system` is for a memory log, whose catalog is not stored.
  TopicCatalog(FileSystem* file_system, const std::string& log_directory);

  // Writes an empty catalog for a new log.
  absl::Status Create(const Uuid& log_id);
  // Reads the catalog of a log on disk. NotFound; DataLoss (kCorruptData); Unimplemented
  // (kNewerFormat, also for unknown configs).
  absl::Status Load();
  // Makes durable what Load has read. Call it before anything is written that relies on that.
  absl::Status Settle();
  // As Load, with what was read already. Unimplemented (kNewerFormat: unknown configs).
  absl::Status Take(CatalogFile stored);

  Uuid log_id() const;
  HandOver hand_over() const;
  int32_t next_topic_id() const;
  std::vector<CatalogTopic> topics() const;

  // Adds a new topic to `drafts`, which are for one Put. No other may be put in between. The caller
  // knows that the name is free.
  void Draft(std::string_view name, const TopicConfig& config, int64_t created_ms, Random* random,
             std::vector<CatalogTopic>* drafts) const;
  // The topic for Put with this config, which has its number of partitions too. NotFound
  // (kUnknownTopic).
  absl::StatusOr<CatalogTopic> Altered(int32_t id, const TopicConfig& config) const;
  // Adds each topic, or puts it in the place of the one with its id: all or none.
  absl::Status Put(std::vector<CatalogTopic> topics);
  // Gives no ids below `next_topic_id` to new topics.
  absl::Status SkipIds(int32_t next_topic_id);
  // NotFound (kUnknownTopic).
  absl::Status Remove(int32_t id);
  absl::Status SetHandOver(HandOver hand_over);

 private:
  absl::Status Change(CatalogChange change) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mutex_);
  absl::Status Replace(CatalogFile changed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mutex_);
  CatalogFile Copy() const;

  const bool is_stored_;
  const std::string path_;
  Mutex change_mutex_;  // one change at a time; taken before mutex_
  CatalogWriter file_ ABSL_GUARDED_BY(change_mutex_);
  mutable Mutex mutex_;
  CatalogFile catalog_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
