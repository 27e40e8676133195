// Queues the records that a guest's producers have sent. The send task forwards them to the owner
// process with only one request in flight, which preserves their order across an owner failover.
// Records that are queued while a request is in flight go into the next request.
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
#include "base/gate.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "engine/role.h"
#include "engine/send/send_queue.h"
#include "engine/sharing.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal {

// The parts of the log that the Sender and its GuestSends use. They must outlive them.
struct SenderEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  Gate* gate = nullptr;
  Scheduler* scheduler = nullptr;
  const LogRole* role = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  std::function<void()> after_task = {};  // see Scheduler
};

// Thread-safe. Lock order: mutex_, then ProducerState::mutex_.
class GuestSends {
 public:
  explicit GuestSends(const SenderEnvironment& environment) : environment_(environment) {}

  enum class Pushed {
    kNo,  // this process is the owner and the queue is empty, so the caller must append the record
    kLingers,
    kDue,  // the partition has a full batch, or the topic has no linger time
  };
  // Queues a copy of the validated record and consumes *send. Fails with FailedPrecondition
  // (kClosed).
  absl::StatusOr<Pushed> Push(const TopicState& topic, int32_t partition,
                              const ProducerRecord& record, SendQueue::Send* send);
  // Sends one request to the owner and reports the results to the producers. Returns whether
  // records remain queued. Called by the send task.
  bool Run() EVENTLOG_LOCKS(mutex_);
  // Fails the queued records of one producer with the error `why`. See SendQueue::Disown.
  void Disown(const SendSink* sink, const absl::Status& why);
  // Rejects further records. Returns whether any records are still queued.
  bool Close();

 private:
  struct Item {
    SendQueue::Send send;   // send.sink is null once the result is reported
    std::string encoded;    // the key, value and headers
    ProducerRecord record;  // points into `encoded`
    bool is_alone = false;  // must be sent in a GuestPart of its own
  };
  struct Queue {
    std::shared_ptr<TopicState> topic;
    std::list<Item> items;  // a list, because items must not move
    std::size_t bytes = 0;  // of the items
  };
  using Key = std::pair<int32_t, int32_t>;  // the topic's id and the partition

  // Builds the next request from the oldest queued records, with one GuestPart per partition, until
  // the request is full. The parts point into *records.
  std::vector<GuestPart> Collect(std::vector<std::vector<ProducerRecord>>* records)
      EVENTLOG_LOCKS(mutex_);
  void Finish(const GuestPart& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Report(Item* item, absl::StatusOr<RecordMetadata> result)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void FlushResults() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const SenderEnvironment environment_;
  Mutex mutex_;
  std::map<Key, Queue> queues_ ABSL_GUARDED_BY(mutex_);  // only non-empty queues
  // The partition at which the next request starts, so that the partitions are served round-robin.
  Key next_ ABSL_GUARDED_BY(mutex_);
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  // Results that are waiting to be passed to results_sink_.
  std::vector<SendResult> results_ ABSL_GUARDED_BY(mutex_);
  SendSink* results_sink_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace eventlog::inline v1::internal
