// Backpressure for writers that fill the journal faster than checkpoints free it. Once the journal
// is half full, writes are spread over the rest of its space until a checkpoint ends (see
// engine/maintenance/write_rate.h). Each write is then delayed a little, where otherwise all would
// stop at a full journal until the end of the checkpoint.
//
// Send and pipelined Kafka requests count against that space when they are queued, and other writes
// when they reach the journal. The less space there is, the longer each write is delayed, so do not
// lower journal_bytes in a log with many busy partitions: a checkpoint needs an fsync for each.
// Without a background thread there is no throttling, and the append that finds the journal full
// makes the checkpoint.
#pragma once

#include <cstdint>
#include <optional>

#include "base/mutex.h"
#include "engine/maintenance/write_rate.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Times are real, not those of the log's clock, because the disk determines them.
class WriteThrottle {
 public:
  // Tells the throttle that a checkpoint runs while this object exists.
  class Checkpointing {
   public:
    explicit Checkpointing(WriteThrottle* throttle);
    ~Checkpointing();
    Checkpointing(const Checkpointing&) = delete;
    Checkpointing& operator=(const Checkpointing&) = delete;

    // Call it once the checkpoint has freed the journal. Otherwise it counts as failed.
    void NoteFreed() { has_freed_ = true; }

   private:
    WriteThrottle* const throttle_;
    const int64_t begun_ns_;
    bool has_freed_ = false;
  };

  // `storage` and `topics` must outlive it.
  WriteThrottle(const LogStorage* storage, const OpenTopics* topics)
      : storage_(storage), topics_(topics) {}

  // Blocks until it is a write's turn. `queued_bytes` is the size of a write whose caller does not
  // wait for the journal, and 0 for any other. Returns false if the caller must free the journal
  // itself, because it has no space left or no other thread has begun a checkpoint in time.
  bool Admit(int64_t queued_bytes) EVENTLOG_LOCKS(mutex_);
  // Ends the throttling. Call it after a recovery.
  void Reset() EVENTLOG_LOCKS(mutex_);

 private:
  // Lasts from the first write to a half-full journal until the end of the next checkpoint.
  struct Period {
    WriteRate rate;
    int64_t begun_ns = 0;
    int64_t overdue_ns = 0;  // a checkpoint should have begun by then
    int64_t base_bytes = 0;  // JournalFiles::written_bytes once the earlier records are written
    int64_t used_bytes = 0;
  };
  Period NewPeriod() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndPeriod() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const LogStorage* const storage_;
  const OpenTopics* const topics_;
  Mutex mutex_;
  CondVar period_ended_;
  std::optional<Period> period_ ABSL_GUARDED_BY(mutex_);
  uint64_t ended_periods_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_checkpointing_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_checkpoint_failed_ ABSL_GUARDED_BY(mutex_) = false;  // the last one
  int64_t last_checkpoint_ns_ ABSL_GUARDED_BY(mutex_) = 0;      // its duration
};

}  // namespace eventlog::inline v1::internal
