// The compacted topic `<store>.snapshots`, which holds snapshots and reservations. The store is
// correct without its records, so it may be deleted at any time.
#pragma once

#include <cstdint>
#include <string>

#include "base/mutex.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::event_store_internal {

// Thread-safe. Methods may block on the disk.
class CacheTopic {
 public:
  struct Current {
    Topic topic;
    Watermarks watermarks;
  };

  // `log` must outlive this object.
  CacheTopic(Log* log, const std::string& store) : log_(log), name_(store + ".snapshots") {}

  // Creates the topic if it does not exist.
  absl::StatusOr<Current> Get();
  // Erases its records.
  absl::Status Clear();

 private:
  Log* const log_;
  const std::string name_;
  internal::Mutex mutex_;
  Topic topic_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
