// The state behind a ShareConsumer handle. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "client/fetcher.h"
#include "client/poll_wait.h"
#include "client/record_pins.h"
#include "client/share_taker.h"
#include "engine/acknowledgements.h"
#include "engine/engine.h"
#include "engine/topic_state.h"
#include "eventlog/share_consumer.h"
#include "group/share_groups.h"
#include "group/subscription.h"

namespace eventlog::inline v1::internal {

// A partition from which a share consumer takes records.
struct ShareSource {
  ShareSource(SharedPartition partition, bool named)
      : of(std::move(partition)), is_named(named), fetcher(of.topic, of.number()) {}

  const SharedPartition of;
  const bool is_named;       // not by a pattern, so it is an error when the topic is deleted
  PartitionFetcher fetcher;  // of untouched records; used under of.queue->reading
};

class ShareConsumerState : public std::enable_shared_from_this<ShareConsumerState> {
 public:
  // Checks the options, joins the group and finds the topics. Errors as Log::NewShareConsumer.
  static absl::StatusOr<std::shared_ptr<ShareConsumerState>> Create(std::shared_ptr<Engine> engine,
                                                                    ShareConsumerOptions options);
  ~ShareConsumerState();

  Engine* engine() const { return engine_.get(); }
  const ShareRetries& retries() const { return retries_; }
  void Close();
  // Leaves the group, too. Call it when the handle goes; records may keep this object.
  void Dispose();

  // --- polling (share_poll.cc)
  // Call it outside the gate. It enters the gate to take records and waits outside.
  absl::Status Poll(absl::Duration timeout, ConsumerRecords* records);
  absl::StatusOr<int> ReadyFd();
  // Whether a poll would return something, and when it will without a change of anything else.
  bool has_news();
  absl::Duration UntilDue();
  // Sets the event whenever has_news may have become true, as long as the result is kept.
  std::shared_ptr<void> Watch(Event* event);

  // --- acknowledging. Call them inside the gate.
  absl::Status Accept(const RecordView& record);
  absl::Status Release(const RecordView& record, absl::Duration delay);
  absl::Status Reject(const RecordView& record, std::string_view reason);

 private:
  using Sources = std::vector<std::shared_ptr<ShareSource>>;

  ShareConsumerState(std::shared_ptr<Engine> engine, ShareConsumerOptions options);
  absl::Status Subscribe();
  // The partitions of all topics now.
  std::shared_ptr<const Sources> FollowTopics();
  // Whether they are the same as before.
  bool FindMatching() ABSL_EXCLUSIVE_LOCKS_REQUIRED(sources_mutex_);
  HeldRecord HeldBy(const RecordView& record) const;

  absl::Status PollOnce(ConsumerRecords* records);
  absl::Status TakeFrom(ShareSource* source, ShareRoom* room, ConsumerRecords* to);
  absl::Status TakeFromOwner(ConsumerRecords* to);
  absl::Status AddJobs(absl::Span<const GuestJob> jobs, ConsumerRecords* to);
  std::vector<WaitSet*> WaitSets(const Sources& sources);
  void UpdateReadiness();
  // For a forked child, where the locks may be held for ever.
  void AbandonReadiness() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    static_cast<void>(readiness_.release());
    static_cast<void>(seat_.release());
  }

  const std::shared_ptr<Engine> engine_;
  const ShareConsumerOptions options_;
  const ShareRetries retries_;
  bool joined_ = false;
  std::unique_ptr<WorkerSeat> seat_;  // null unless it was made in a guest
  std::atomic<bool> closed_{false};
  std::atomic<std::size_t> next_{0};  // the partition that the next poll looks at first
  Mutex waiters_mutex_;
  WaitSet waiters_{&waiters_mutex_};  // notified when closed_ is set

  Mutex readiness_mutex_;  // taken before all others
  std::unique_ptr<Readiness> readiness_ ABSL_GUARDED_BY(readiness_mutex_);
  std::shared_ptr<const Sources> watched_ ABSL_GUARDED_BY(readiness_mutex_);  // by readiness_

  const Subscription subscription_;
  std::vector<std::shared_ptr<TopicState>> named_;  // never changes after Subscribe
  Mutex sources_mutex_;
  int64_t seen_topic_changes_ ABSL_GUARDED_BY(sources_mutex_) = 0;
  std::vector<std::shared_ptr<TopicState>> matching_ ABSL_GUARDED_BY(sources_mutex_);
  std::shared_ptr<const Sources> sources_ ABSL_GUARDED_BY(sources_mutex_);
};

// The records of one partition that one poll has handed out, for as long as its ConsumerRecords has
// them. Its end lets go of those that were not acknowledged.
class ShareHold {
 public:
  ShareHold(std::shared_ptr<const ShareConsumerState> consumer, const SharedPartition& of,
            ShareHolder holder, std::vector<ShareRange> records)
      : consumer_(std::move(consumer)),
        topic_(KeepWith(consumer_, of.topic)),  // a WriteBatch may have it for longer
        queue_(of.queue),
        holder_(holder),
        records_(std::move(records)) {}
  ~ShareHold();
  ShareHold(const ShareHold&) = delete;
  ShareHold& operator=(const ShareHold&) = delete;

  // The hold of a record. Null: no share consumer has handed it out.
  static const ShareHold* Of(const RecordView& record);
  const ShareConsumerState* consumer() const { return consumer_.get(); }
  HeldRecord At(int64_t offset) const { return {topic_, queue_, offset, holder_}; }
  // How often the record was handed out. 0: it is not among them.
  int32_t DeliveriesOf(int64_t offset) const;
  // Returns the records, which the end of this object then leaves held. For the owner of a shared
  // log, which holds them for a guest.
  std::vector<ShareRange> HandOver() const { return std::exchange(records_, {}); }

 private:
  const std::shared_ptr<const ShareConsumerState> consumer_;
  const std::shared_ptr<TopicState> topic_;
  const std::shared_ptr<ShareQueue> queue_;
  const ShareHolder holder_;
  mutable std::vector<ShareRange> records_;
};

}  // namespace eventlog::inline v1::internal
