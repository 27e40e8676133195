// The records that the producers of a guest have sent, on their way to the owner. The send task
// takes them there, one request at a time, so they keep their order when the owner changes. What is
// sent meanwhile goes with the next request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/send_queue.h"
#include "engine/sharing.h"

namespace eventlog::inline v1::internal {

class Engine;

// Thread-safe. Lock order: mutex_, then a producer's.
class GuestSends {
 public:
  explicit GuestSends(Engine* engine) : engine_(engine) {}

  // Queues a copy of the checked record, which takes *send. False: the caller has to append it,
  // because this process is the owner and has no earlier records here. FailedPrecondition
  // (kClosed).
  absl::StatusOr<bool> Push(const TopicState& topic, int32_t partition,
                            const ProducerRecord& record, SendQueue::Send* send);
  // For the send task. Makes one request and reports its results. Returns whether records are left.
  bool Run();
  // As SendQueue::Disown.
  void Disown(const SendSink* sink, const absl::Status& why);
  // Refuses further records. Returns whether any are left.
  bool Close();

 private:
  struct Item {
    SendQueue::Send send;   // without a sink: nobody waits for the result any more
    std::string encoded;    // the key, value and headers
    ProducerRecord record;  // points into `encoded`
    bool is_alone = false;  // in its part of a request
  };
  struct Queue {
    std::shared_ptr<TopicState> topic;
    std::list<Item> items;  // which never move
  };
  using Key = std::pair<int32_t, int32_t>;  // the topic's id and the partition

  // Chooses the first records of as many partitions as one request takes. The parts point into
  // *records.
  std::vector<GuestPart> Collect(std::vector<std::vector<ProducerRecord>>* records);
  void Finish(const GuestPart& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Report(Item* item, absl::StatusOr<RecordMetadata> result)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void HandResults() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Engine* const engine_;
  Mutex mutex_;
  std::map<Key, Queue> queues_ ABSL_GUARDED_BY(mutex_);  // those with records
  Key next_ ABSL_GUARDED_BY(mutex_);                     // where the next request begins
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  // These are handed to results_sink_ next.
  std::vector<SendResult> results_ ABSL_GUARDED_BY(mutex_);
  SendSink* results_sink_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace eventlog::inline v1::internal
