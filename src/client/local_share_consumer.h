// Implements a ShareConsumer for a log in this process. Thread-safe.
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
#include "client/held_back_notice.h"
#include "client/poll_wait.h"
#include "client/record_pins.h"
#include "client/share_acquirer.h"
#include "client/share_consumer_state.h"
#include "engine/engine.h"
#include "engine/queues/acknowledgements.h"
#include "engine/topics/topic_state.h"
#include "eventlog/share_consumer.h"
#include "group/share_groups.h"
#include "group/subscription.h"
#include "group/worker_process.h"

namespace eventlog::inline v1::internal {

// A partition from which a share consumer acquires records.
struct ShareSource {
  ShareSource(SharedPartition partition, bool named)
      : of(std::move(partition)), is_named(named), fetcher(of.topic, of.number()) {}

  const SharedPartition of;
  const bool is_named;       // subscribed by name, so deleting the topic is an error
  PartitionFetcher fetcher;  // reads never-delivered records; guarded by of.queue->reading
};

class LocalShareConsumer final : public ShareConsumerState,
                                 public std::enable_shared_from_this<LocalShareConsumer> {
 public:
  // Validates the options, joins the group and resolves the topics. Fails like
  // Log::NewShareConsumer. `guest` is set if the consumer polls on behalf of a guest or a remote
  // client, and must outlive it.
  static absl::StatusOr<std::shared_ptr<LocalShareConsumer>> Create(
      std::shared_ptr<Engine> engine, ShareConsumerOptions options,
      WorkerProcess* guest = nullptr) ABSL_NO_THREAD_SAFETY_ANALYSIS;
  ~LocalShareConsumer() override;

  Engine* engine() const { return engine_.get(); }
  const ShareConsumerOptions& options() const { return options_; }
  const ShareRetries& retries() const { return retries_; }
  // Makes the group hold its unfinished jobs. If the log cannot be written now, as on a follower,
  // Poll retries. The caller must hold a Call.
  void HoldJobs();
  void Close() override;
  void Dispose() override;
  bool IsInCall() const override;

  // --- polling (share_poll.cc)
  // The caller must not hold a Call (see call.h). Poll holds one while it acquires records, and
  // releases it while it waits.
  absl::Status Poll(absl::Duration timeout, ConsumerRecords* records) override
      EVENTLOG_LOCKS(readiness_mutex_) EVENTLOG_LOCKS(sources_mutex_);
  // Like Poll without a timeout, for the owner of a shared log. `records` must be empty.
  absl::Status PollOnce(ConsumerRecords* records, DeadLetters dead_letters = DeadLetters::kWrite)
      EVENTLOG_LOCKS(sources_mutex_);
  absl::StatusOr<int> ReadyFd() override EVENTLOG_LOCKS(readiness_mutex_)
      EVENTLOG_LOCKS(sources_mutex_);
  // has_updates returns whether a poll would return records or an error. UntilDue returns the time
  // until the next delayed or retried record can be delivered.
  bool has_updates() EVENTLOG_LOCKS(sources_mutex_);
  absl::Duration UntilDue() EVENTLOG_LOCKS(sources_mutex_);
  // Sets `event` whenever has_updates may have become true. This stops when the returned object is
  // destroyed.
  std::shared_ptr<void> Watch(Event* event) EVENTLOG_LOCKS(sources_mutex_);

  // --- acknowledgements
  absl::Status Accept(const RecordView& record) override;
  absl::Status Release(const RecordView& record, absl::Duration delay) override;
  absl::Status Reject(const RecordView& record, const Rejection& why) override;
  absl::Status GiveBack(const RecordView& record, absl::Duration delay) override;
  absl::Status Exempt(const RecordView& record) override;

 private:
  using Sources = std::vector<std::shared_ptr<ShareSource>>;

  LocalShareConsumer(std::shared_ptr<Engine> engine, ShareConsumerOptions options,
                     WorkerProcess* guest);
  absl::Status Subscribe() EVENTLOG_LOCKS(sources_mutex_);
  // Returns the current partitions of all subscribed topics.
  std::shared_ptr<const Sources> FollowTopics() EVENTLOG_LOCKS(sources_mutex_);
  // Updates matching_, the topics that match the subscribed patterns. Returns true if it is
  // unchanged.
  bool FindMatching() ABSL_EXCLUSIVE_LOCKS_REQUIRED(sources_mutex_);
  // Calls `change` with the log's Mutations and the held record.
  template <typename Change>
  absl::Status Acknowledge(const RecordView& record, Change change);

  // Whether a job that seems lost may be running on a remote client that has not reconnected yet.
  bool AwaitsHolder(const Sources& sources) const;
  WorkerProcess::LostJob FindLost(const Sources& sources, const LogMoment& now) const;
  // Each returns the first error, also if it has acquired records.
  absl::Status TakeLost(const Sources& sources, const WorkerProcess::LostJob& lost,
                        const LogMoment& now, DeadLetters dead_letters, ConsumerRecords* to);
  absl::Status TakeOthers(const Sources& sources, const LogMoment& now, DeadLetters dead_letters,
                          ConsumerRecords* to);
  absl::Status TakeFrom(ShareSource* source, const ShareWorker& worker, const LogMoment& now,
                        ShareBudget* room, ConsumerRecords* to);
  absl::Status TakeFromOwner(ConsumerRecords* to) EVENTLOG_LOCKS(sources_mutex_);
  // Reports the open transactions that hide jobs from an empty poll.
  void NoteHeldBack(const Sources& sources, ConsumerRecords* records);
  absl::Status AddJobs(absl::Span<const GuestJob> jobs, ConsumerRecords* to);
  std::vector<WaitSet*> WaitSets(const Sources& sources);
  void UpdateReadiness() EVENTLOG_LOCKS(readiness_mutex_) EVENTLOG_LOCKS(sources_mutex_);
  // Leaks readiness_ and registration_ in a forked child. Their destructors take locks that a
  // thread of the parent may have held during the fork.
  void AbandonReadiness() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    static_cast<void>(readiness_.release());
    static_cast<void>(registration_.release());
  }

  const std::shared_ptr<Engine> engine_;
  const ShareConsumerOptions options_;
  const ShareRetries retries_;
  WorkerProcess* const process_;
  bool joined_ = false;
  std::unique_ptr<WorkerRegistration> registration_;  // set for a shared log's own workers
  std::atomic<bool> closed_{false};
  std::atomic<bool> holds_jobs_{false};
  std::atomic<std::size_t> next_{0};  // the partition that the next poll reads first
  HeldBackNotice held_back_;
  Mutex waiters_mutex_;
  WaitSet waiters_{&waiters_mutex_};  // notified when closed_ is set

  Mutex readiness_mutex_;  // acquired before all other locks
  std::unique_ptr<Readiness> readiness_ ABSL_GUARDED_BY(readiness_mutex_);
  // The partitions whose wait sets readiness_ is registered with.
  std::shared_ptr<const Sources> watched_ ABSL_GUARDED_BY(readiness_mutex_);

  const Subscription subscription_;
  std::vector<std::shared_ptr<TopicState>> named_;  // never changes after Subscribe
  Mutex sources_mutex_;
  int64_t seen_topic_changes_ ABSL_GUARDED_BY(sources_mutex_) = 0;
  std::vector<std::shared_ptr<TopicState>> matching_ ABSL_GUARDED_BY(sources_mutex_);
  std::shared_ptr<const Sources> sources_ ABSL_GUARDED_BY(sources_mutex_);
};

class LocalShareHold final : public ShareHold {
 public:
  LocalShareHold(std::shared_ptr<const LocalShareConsumer> consumer, const SharedPartition& of,
                 ShareHolder holder, std::vector<ShareRange> records)
      : consumer_(std::move(consumer)),
        topic_(KeepWith(consumer_, of.topic)),  // a WriteBatch may outlive this hold
        queue_(of.queue),
        holder_(holder),
        records_(std::move(records)) {}
  ~LocalShareHold() override;
  LocalShareHold(const LocalShareHold&) = delete;
  LocalShareHold& operator=(const LocalShareHold&) = delete;

  const ShareConsumerState* consumer() const override { return consumer_.get(); }
  HeldRecord At(int64_t offset) const override { return {topic_, queue_, offset, holder_}; }
  int32_t DeliveriesOf(int64_t offset) const override;
  // Removes and returns the records, so that the destructor does not release them. See LentJobs.
  std::vector<ShareRange> Detach() const { return std::exchange(records_, {}); }

 private:
  const std::shared_ptr<const LocalShareConsumer> consumer_;
  const std::shared_ptr<TopicState> topic_;
  const std::shared_ptr<ShareQueue> queue_;
  const ShareHolder holder_;
  mutable std::vector<ShareRange> records_;
};

}  // namespace eventlog::inline v1::internal
