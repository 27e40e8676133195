#include "kafka_client/sender.h"

#include <array>
#include <utility>

#include "base/callback_scope.h"
#include "base/error.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "kafka_client/error_codes.h"
#include "kafka_client/produce.h"

namespace eventlog::inline v1::kafka_client {
namespace {

constexpr int kNoticeMs = 100;  // maximum delay until the thread notices Stop
constexpr absl::Duration kFull = absl::Milliseconds(100);

// Per-record state that librdkafka passes back in the record's delivery report.
struct Sent {
  Sender* sender = nullptr;
  SendCallback done;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Sender>> Sender::Open(const KafkaClientOptions& options,
                                                     int64_t batch_bytes) {
  KafkaClientOptions with_defaults = options;
  // Each Append waits for its own record, so lingering for more records only adds latency.
  with_defaults.configs.insert(with_defaults.configs.begin(), {"linger.ms", "0"});
  with_defaults.configs.emplace_back("batch.size", fmt::format("{}", batch_bytes));
  std::unique_ptr<Sender> sender(new Sender(std::move(with_defaults)));
  EVENTLOG_RETURN_IF_ERROR(sender->Start());
  return sender;
}

absl::Status Sender::Start() {
  EVENTLOG_ASSIGN_OR_RETURN(Client client, Client::Open(RD_KAFKA_PRODUCER, options_,
                                                        {{"enable.idempotence", "true"},
                                                         {"allow.auto.create.topics", "false"},
                                                         {"message.max.bytes", "1000000000"},
                                                         {"partitioner", "murmur2_random"}},
                                                        &OnDelivery));
  std::swap(client_, client);
  ends_ = false;
  return thread_.Start("eventlog-kafka", [this] { Run(); });
}

void Sender::Stop() {
  if (!thread_.joinable()) return;
  rd_kafka_purge(client_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  static_cast<void>(Flush(absl::InfiniteDuration()));
  ends_ = true;
  thread_.Join();
}

Sender::~Sender() { Stop(); }

absl::Status Sender::Reopen() {
  internal::MutexLock one_at_a_time(&reopen_mutex_);
  {
    internal::MutexLock lock(&mutex_);
    if (closed_.ok()) closed_ = CheckNoFatalError();
    if (closed_.ok()) return absl::OkStatus();
  }
  Stop();
  EVENTLOG_RETURN_IF_ERROR(Start());
  internal::MutexLock lock(&mutex_);
  closed_ = absl::OkStatus();
  return absl::OkStatus();
}

absl::Status Sender::CheckNoFatalError() const {
  std::array<char, 512> why = {};
  if (rd_kafka_fatal_error(client_.get(), why.data(), why.size()) == RD_KAFKA_RESP_ERR_NO_ERROR) {
    return absl::OkStatus();
  }
  return internal::MakeError(
      ErrorReason::kPoisoned,
      fmt::format("sending a record to the cluster: {}; call Log::Reopen", why.data()));
}

absl::Status Sender::StatusOf(rd_kafka_resp_err_t error) const {
  EVENTLOG_RETURN_IF_ERROR(CheckNoFatalError());
  return WithReason(error, client_.ErrorOf(error, "sending a record to the cluster"));
}

void Sender::Run() {
  while (!ends_) rd_kafka_poll(client_.get(), kNoticeMs);
}

void Sender::OnDelivery(rd_kafka_t* /*client*/, const rd_kafka_message_t* message,
                        void* /*opaque*/) {
  const std::unique_ptr<Sent> sent(static_cast<Sent*>(message->_private));
  absl::StatusOr<RecordMetadata> result = MetadataOf(message);
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    result = sent->sender->StatusOf(message->err);
  }
  {
    const internal::CallbackScope scope;
    std::move(sent->done)(result);
    sent->done = nullptr;  // destructors of its captures also count as a callback
  }
  internal::MutexLock lock(&sent->sender->mutex_);
  --sent->sender->in_flight_;
  sent->sender->changed_.NotifyAll();
}

absl::Status Sender::Send(const std::string& topic, const ProducerRecord& record,
                          SendCallback done) {
  auto sent = std::make_unique<Sent>(Sent{this, std::move(done)});
  {
    internal::MutexLock lock(&mutex_);
    if (!closed_.ok()) return internal::OwnCopy(closed_);
    ++in_flight_;
  }
  while (true) {
    rd_kafka_error_t* const error = Produce(client_.get(), topic, record, sent.get());
    if (error == nullptr) {
      static_cast<void>(sent.release());  // OnDelivery owns it now
      return absl::OkStatus();
    }
    const rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    rd_kafka_error_destroy(error);
    internal::MutexLock lock(&mutex_);
    // Do not wait for queue space inside a callback. Callbacks run on the thread that frees the
    // space, so waiting would deadlock.
    if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL || internal::CallbackScope::Active()) {
      --in_flight_;
      changed_.NotifyAll();
      return StatusOf(code);
    }
    changed_.WaitFor(&mutex_, kFull);  // deliveries free queue space
  }
}

absl::Status Sender::Flush(absl::Duration timeout) {
  const absl::Duration deadline = Clock::System()->Monotonic() + timeout;
  internal::MutexLock lock(&mutex_);
  while (in_flight_ > 0) {
    const absl::Duration left = deadline - Clock::System()->Monotonic();
    if (left <= absl::ZeroDuration()) {
      return internal::MakeError(ErrorReason::kTimedOut,
                                 "timed out waiting for records to be acknowledged");
    }
    changed_.WaitFor(&mutex_, left);
  }
  return absl::OkStatus();
}

SendCallback SentRecords::CallbackFor(std::size_t i) {
  return [this, i](const absl::StatusOr<RecordMetadata>& result) { Take(i, result); };
}

void SentRecords::Take(std::size_t i, const absl::StatusOr<RecordMetadata>& result) {
  internal::MutexLock lock(&mutex_);
  results_[i] = result;
  ++taken_;
  changed_.NotifyAll();
}

std::vector<absl::StatusOr<RecordMetadata>> SentRecords::Await() {
  internal::MutexLock lock(&mutex_);
  while (taken_ < results_.size()) changed_.Wait(&mutex_);
  return std::move(results_);
}

}  // namespace eventlog::inline v1::kafka_client
