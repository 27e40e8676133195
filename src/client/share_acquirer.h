// Acquires records from one partition of a work queue, on behalf of a share consumer or the Kafka
// protocol server.
//
// When a worker fails, every record that it holds counts as a failed delivery, even if the worker
// had not started on that record. A record with a high delivery count is therefore delivered in a
// smaller batch, and alone on its final attempt. See WorkerProcess for the death of a process.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/log_time.h"
#include "engine/engine.h"
#include "engine/topics/topic_state.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

// A topic partition together with a share group's state for it.
struct SharedPartition {
  std::shared_ptr<TopicState> topic = {};
  std::shared_ptr<ShareQueue> queue = {};

  int32_t number() const { return queue->key.partition; }
  Partition* partition() const { return topic->partition(number()).get(); }
};

// Reads the records being acquired and stores them for the worker.
class ShareReader {
 public:
  struct Found {
    int64_t offset = 0;
    int64_t not_before_ms = 0;  // Unix time until which the record is delayed; 0: deliver it now
  };

  ShareReader() = default;
  virtual ~ShareReader() = default;
  ShareReader(const ShareReader&) = delete;
  ShareReader& operator=(const ShareReader&) = delete;

  // The end offset of the records that are visible to the worker.
  virtual int64_t end() const = 0;
  // Reads up to `most` records from the offset range `offer` and appends them to *found. Returns
  // the offset at which reading stopped. That is `offer.begin` if the reader has no space for the
  // first record.
  virtual absl::StatusOr<int64_t> Read(const SharePartition::Offer& offer, std::size_t most,
                                       std::vector<Found>* found) = 0;
};

// The number of records that one poll may deliver, across all partitions.
struct ShareBudget {
  explicit ShareBudget(std::size_t its_most) : most(its_most), limit(its_most) {}
  std::size_t left() const { return limit - std::min(taken, limit); }

  const std::size_t most;
  std::size_t limit;  // lowered below `most` by a record with a high delivery count
  std::size_t taken = 0;
};

// What a poll does with a record that has reached its delivery count limit.
enum class DeadLetters {
  kWrite,
  kDefer,  // fail with Unavailable, because writing it waits for an fsync
};

// The worker for which records are acquired.
struct ShareWorker {
  ShareHolder holder = 0;
  WorkerProcessId process = 0;
  // With kAll, lost records are redelivered immediately and like any others, as in Kafka.
  ShareScope scope = ShareScope::kAll;
  DeadLetters dead_letters = DeadLetters::kWrite;
};

class ShareAcquirer {
 public:
  // `retries` sets the backoff for an unreadable record, and the number of deliveries after which a
  // record moves to `dead_letter_topic`. All arguments must outlive this object.
  ShareAcquirer(Engine* engine, const SharedPartition& from, const ShareRetries& retries,
                std::string_view dead_letter_topic, const LogMoment& now)
      : engine_(engine),
        from_(from),
        retries_(retries),
        dead_letter_topic_(dead_letter_topic),
        now_(now) {}

  // Acquires up to `most` records for `worker`, increments their delivery counts, and returns them
  // in offset order. Only one poll at a time searches a partition, so no two polls find the same
  // record. If an error is returned, no records are held. If an error occurs after some records
  // were acquired, those records are returned and the next call reports the error. Blocks on disk
  // I/O.
  absl::StatusOr<std::vector<ShareRange>> Take(const ShareWorker& worker, std::size_t most,
                                               ShareReader* reader, ShareBudget* room);

 private:
  struct Taking {
    ShareWorker worker;
    std::size_t most;
    ShareReader* reader;
    ShareBudget* room;
    std::vector<ShareRange> taken = {};

    std::size_t left() const { return std::min(most - taken.size(), room->left()); }
  };

  absl::Status ScheduleLost(ShareScope scope);
  absl::Status TakeOffers(Taking* taking);
  // Acquires the records in the offset range `offer`. Returns whether the poll can take more
  // records.
  absl::StatusOr<bool> TakeOffer(const SharePartition::Offer& offer, Taking* taking);
  absl::Status DeadLetterExhausted(const SharePartition::Offer& offer, const ShareWorker& worker);

  Engine* const engine_;
  const SharedPartition& from_;
  const ShareRetries& retries_;
  const std::string_view dead_letter_topic_;
  const LogMoment now_;
};

}  // namespace eventlog::inline v1::internal
