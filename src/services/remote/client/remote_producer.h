// Implements Producer on a remote log.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "client/send_buffer.h"
#include "remote/client/remote_topic.h"

namespace eventlog::inline v1::remote {

// Sends the records of all producers of a log, in order. Each call takes all that have arrived
// during the previous one. Thread-safe.
class RemoteSender {
 public:
  explicit RemoteSender(std::shared_ptr<Link> link) : link_(std::move(link)) {}

  // Starts the thread if necessary. Fails like Thread::Start, and with kClosed.
  absl::Status Start();
  // Fails with FailedPrecondition (kClosed) after Stop.
  absl::Status Add(const Topic& topic, const ProducerRecord& record,
                   const internal::SendBuffer* producer, SendCallback done);
  // Runs the producer's pending callbacks with DeadlineExceeded (kTimedOut).
  void GiveUp(const internal::SendBuffer* producer);
  // Sends the remaining records, and joins the thread.
  void Stop();

 private:
  struct Pending {
    const internal::SendBuffer* producer = nullptr;
    SendCallback done;  // null once it has run
  };
  struct Batch {
    internal::WriteBatchState records;
    std::vector<Pending> pending;
  };

  void Run();
  // Runs the callbacks of the first batch, and removes it.
  void Complete(const absl::StatusOr<SendResults>& results) EVENTLOG_LOCKS(mutex_);

  const std::shared_ptr<Link> link_;
  internal::Mutex mutex_;
  internal::CondVar added_;
  std::deque<Batch> batches_ ABSL_GUARDED_BY(mutex_);
  bool is_sending_ ABSL_GUARDED_BY(mutex_) = false;  // the first batch
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  internal::Mutex thread_mutex_;
  internal::Thread thread_ ABSL_GUARDED_BY(thread_mutex_);
};

class RemoteProducer final : public internal::ClusterProducer {
 public:
  RemoteProducer(std::shared_ptr<Link> link, std::shared_ptr<RemoteSender> sender,
                 ProducerOptions options)
      : link_(std::move(link)), sender_(std::move(sender)), options_(std::move(options)) {}
  ~RemoteProducer() override;
  RemoteProducer(const RemoteProducer&) = delete;
  RemoteProducer& operator=(const RemoteProducer&) = delete;

  absl::Status Send(const Topic& topic, const ProducerRecord& record, SendCallback done) override;
  absl::Status Flush(absl::Duration timeout) override;
  absl::Status Close(absl::Duration timeout) override;

 private:
  const std::shared_ptr<Link> link_;
  const std::shared_ptr<RemoteSender> sender_;
  const ProducerOptions options_;
  const std::shared_ptr<internal::SendBuffer> buffer_ =
      std::make_shared<internal::SendBuffer>(options_);
  std::atomic<bool> is_closed_ = false;
};

}  // namespace eventlog::inline v1::remote
