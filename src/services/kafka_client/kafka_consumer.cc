#include "kafka_client/kafka_consumer.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "client/record_pins.h"
#include "engine/call.h"
#include "fmt/format.h"
#include "format/record.h"
#include "format/records_access.h"
#include "kafka_client/error_codes.h"

namespace eventlog::inline v1::kafka_client {
namespace {

// Maximum duration of one blocking wait, so that Poll notices when the log is closed.
constexpr absl::Duration kMaxWait = absl::Milliseconds(100);
constexpr absl::Duration kCheckInterval = absl::Seconds(1);
constexpr int kCheckMs = 1'000;

// Encodes the headers as RecordView expects them: a count, then each header in Kafka's format.
std::shared_ptr<const std::string> EncodedHeadersOf(const rd_kafka_message_t* message) {
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return nullptr;
  const std::size_t count = rd_kafka_header_cnt(headers);
  const auto encoded = std::make_shared<std::string>(internal::kMaxVarintBytes, '\0');
  char* const end = internal::StoreVarint(encoded->data(), static_cast<int64_t>(count));
  encoded->resize(static_cast<std::size_t>(end - encoded->data()));
  for (std::size_t i = 0; i < count; ++i) {
    const char* key = nullptr;
    const void* value = nullptr;
    std::size_t size = 0;
    rd_kafka_header_get_all(headers, i, &key, &value, &size);
    internal::AppendEncodedHeader(
        encoded.get(), key,
        value == nullptr ? BytesView()
                         : BytesView(std::string_view(static_cast<const char*>(value), size)));
  }
  return encoded;
}

RecordView ViewOf(const rd_kafka_message_t* message, const internal::BatchSource* source,
                  const std::string* headers) {
  internal::EncodedRecord record;
  record.key = static_cast<const char*>(message->key);
  record.key_size = static_cast<uint32_t>(message->key_len);
  record.value = static_cast<const char*>(message->payload);
  record.value_size = static_cast<uint32_t>(message->len);
  if (headers != nullptr) record.headers_with_count = headers->data();
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  return internal::RecordsAccess::MakeView(source, record, message->offset,
                                           rd_kafka_message_timestamp(message, &type));
}

}  // namespace

KafkaConsumer::KafkaConsumer(std::shared_ptr<Session> session, ConsumerOptions options)
    : session_(std::move(session)), options_(std::move(options)), subscription_(options_.topics) {}

Configs KafkaConsumer::OwnConfigs() const {
  const char* reset = "error";
  if (options_.auto_offset_reset == AutoOffsetReset::kEarliest) reset = "earliest";
  if (options_.auto_offset_reset == AutoOffsetReset::kLatest) reset = "latest";
  Configs configs = {// librdkafka requires a group ID even if the consumer never commits.
                     {"group.id", has_group() ? options_.group : "eventlog-" + session_->name()},
                     {"enable.auto.commit", "false"},
                     {"enable.auto.offset.store", "false"},
                     {"enable.partition.eof", "true"},
                     {"isolation.level", reads_committed() ? "read_committed" : "read_uncommitted"},
                     {"auto.offset.reset", reset}};
  if (is_member()) configs.emplace_back("group.instance.id", instance_);
  return configs;
}

absl::StatusOr<std::unique_ptr<KafkaConsumer>> KafkaConsumer::Create(
    std::shared_ptr<Session> session, ConsumerOptions options) {
  std::unique_ptr<KafkaConsumer> consumer(
      new KafkaConsumer(std::move(session), std::move(options)));
  EVENTLOG_RETURN_IF_ERROR(consumer->Start());
  return consumer;
}

absl::Status KafkaConsumer::Start() {
  if (is_member()) {
    EVENTLOG_ASSIGN_OR_RETURN(instance_, session_->Join(options_.group, options_.assignor));
  }
  KafkaClientOptions with_defaults = session_->options();
  with_defaults.configs.insert(
      with_defaults.configs.begin(),
      {{"fetch.wait.max.ms", "100"},  // bounds the delay in detecting a partition's end
       {"partition.assignment.strategy", "cooperative-sticky"},
       {"topic.metadata.refresh.interval.ms", "10000"}});
  EVENTLOG_ASSIGN_OR_RETURN(Client client,
                            Client::Open(RD_KAFKA_CONSUMER, with_defaults, OwnConfigs(), nullptr,
                                         RD_KAFKA_EVENT_REBALANCE));
  client_ = std::make_shared<Client>(std::move(client));
  queue_.reset(rd_kafka_queue_get_consumer(client_->get()));
  next_commit_ = Now() + options_.auto_commit_interval;
  if (!options_.assignment.empty()) return Assign(options_.assignment);
  if (options_.topics.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(UpdateSubscription(/*is_first=*/true));
  return is_member() ? AwaitGroup() : absl::OkStatus();
}

absl::Status KafkaConsumer::CheckOpen() const {
  if (session_->Forked()) return session_->Enter();
  if (closed_) return internal::ClosedError("the consumer");
  return session_->is_open() ? absl::OkStatus() : internal::ClosedError("the log");
}

// fmt throws only for an invalid format string, which is a compile error.
// NOLINTNEXTLINE(bugprone-exception-escape)
KafkaConsumer::~KafkaConsumer() {
  if (session_->Forked()) {
    static_cast<void>(queue_.release());
    // Leak the client: its threads exist only in the parent process and cannot be joined.
    new std::shared_ptr<Client>(std::move(client_));
    return;
  }
  static_cast<void>(Close());
}

absl::Status KafkaConsumer::Poll(absl::Duration timeout, ConsumerRecords* records) {
  records->Clear();
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  const SessionCall call(session_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  if (has_reported_revoked_) Release();
  EVENTLOG_RETURN_IF_ERROR(CommitWhenDue());
  if (Now() >= next_subscription_update_)
    EVENTLOG_RETURN_IF_ERROR(UpdateSubscription(/*is_first=*/false));
  // The records of other partitions must not hide the error of a stopped one.
  if (std::exchange(had_records_, false)) EVENTLOG_RETURN_IF_ERROR(RestartStoppedPartitions());
  Collect(timeout);
  had_records_ = !arrived_.empty();
  absl::Status status;
  if (arrived_.empty()) {
    if (woken_up_.exchange(false)) {
      status = internal::MakeError(ErrorReason::kWokenUp, "the consumer was woken up");
    } else if (!session_->is_open()) {
      status = internal::ClosedError("the log");
    } else if (!failure_.ok()) {
      status = std::exchange(failure_, absl::OkStatus());
    } else if (!revoked_.empty()) {
      if (uncommitted_ && options_.auto_commit_interval != absl::InfiniteDuration()) {
        static_cast<void>(CommitPositions());
      }
      internal::ConsumerRecordsAccess::SetRevoked(records, revoked_);
      has_reported_revoked_ = true;
    } else if (has_stopped_partition()) {
      status = RestartStoppedPartitions();
    } else if (timeout > absl::ZeroDuration() && !caught_up()) {
      status = CheckClusterReachable();
    }
  }
  if (status.ok()) Deliver(records);
  UpdateReadiness();
  return status;
}

void KafkaConsumer::Collect(absl::Duration timeout) {
  const absl::Duration deadline = Now() + timeout;
  const auto most = static_cast<std::size_t>(options_.max_poll_records);
  while (arrived_.size() < most && revoked_.empty() && failure_.ok() && !woken_up_ &&
         session_->is_open()) {
    const bool waits = arrived_.empty() && !has_stopped_partition();
    const absl::Duration left = waits ? deadline - Now() : absl::ZeroDuration();
    if (TakeEvent(std::clamp(left, absl::ZeroDuration(), kMaxWait))) continue;
    if (left <= absl::ZeroDuration() || (options_.until.has_value() && caught_up())) return;
  }
}

bool KafkaConsumer::TakeEvent(absl::Duration timeout) {
  Event event(
      rd_kafka_queue_poll(queue_.get(), static_cast<int>(absl::ToInt64Milliseconds(timeout))));
  if (event == nullptr) return false;
  switch (rd_kafka_event_type(event.get())) {
    case RD_KAFKA_EVENT_FETCH:
      OnRecord(std::move(event));
      break;
    case RD_KAFKA_EVENT_REBALANCE:
      OnRebalance(event.get());
      break;
    case RD_KAFKA_EVENT_ERROR:
      OnError(event.get());
      break;
    default:
      break;
  }
  return true;
}

void KafkaConsumer::OnRecord(Event event) {
  const rd_kafka_message_t* const message = rd_kafka_event_message_next(event.get());
  const Arrived* const last = arrived_.empty() ? nullptr : &arrived_.back();
  const bool is_same_partition = last != nullptr && last->message->rkt == message->rkt &&
                                 last->message->partition == message->partition;
  const auto state = is_same_partition
                         ? last->state
                         : assigned_.find({rd_kafka_topic_name(message->rkt), message->partition});
  // Discard records that were in flight when the partition was paused. They are fetched again after
  // Resume.
  if (state == assigned_.end() || state->second.paused) return;
  if (state->second.until.has_value() && message->offset >= *state->second.until) {
    state->second.end = *state->second.until;
    return;
  }
  state->second.end.reset();
  // Each record keeps the client alive, because the client must outlive its events.
  arrived_.push_back({message, state,
                      std::shared_ptr<rd_kafka_event_t>(
                          event.release(), [client = client_](rd_kafka_event_t* owner) {
                            rd_kafka_event_destroy(owner);
                          })});
}

void KafkaConsumer::OnError(rd_kafka_event_t* event) {
  rd_kafka_resp_err_t error = rd_kafka_event_error(event);
  const Owned<rd_kafka_topic_partition_t, rd_kafka_topic_partition_destroy> partition(
      rd_kafka_event_topic_partition(event));
  const std::string where = partition == nullptr
                                ? "reading from the cluster"
                                : fmt::format("{}-{}", partition->topic, partition->partition);
  switch (error) {
    case RD_KAFKA_RESP_ERR__PARTITION_EOF: {
      const auto state = assigned_.find({partition->topic, partition->partition});
      if (state == assigned_.end()) return;
      state->second.end = std::min(partition->offset, state->second.until.value_or(INT64_MAX));
      return;
    }
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET: {
      // The event may be older than a Seek, so Poll checks the position before it fails.
      const auto state = assigned_.find({partition->topic, partition->partition});
      if (state != assigned_.end()) state->second.stopped = true;
      return;
    }
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      // The deletion of a topic that the consumer reads through a pattern is not an error.
      if (partition != nullptr && subscription_.MatchesPattern(partition->topic)) return;
      break;
    case RD_KAFKA_RESP_ERR__MAX_POLL_EXCEEDED:  // the next poll rejoins the group
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:  // see CheckClusterReachable
      return;
    case RD_KAFKA_RESP_ERR__FATAL:
      error = rd_kafka_fatal_error(client_->get(), nullptr, 0);
      break;
    default:
      break;
  }
  failure_ = WithReason(error, client_->ErrorOf(error, where));
}

// Sends a metadata request to check that the cluster is reachable. librdkafka itself retries
// forever without reporting an error.
absl::Status KafkaConsumer::CheckClusterReachable() {
  if (Now() < next_check_) return absl::OkStatus();
  next_check_ = Now() + kCheckInterval;
  const rd_kafka_metadata_t* metadata = nullptr;
  const rd_kafka_resp_err_t error =
      rd_kafka_metadata(client_->get(), /*all_topics=*/0, nullptr, &metadata, kCheckMs);
  if (metadata != nullptr) rd_kafka_metadata_destroy(metadata);
  return client_->StatusOf(error, "reading from the cluster");
}

void KafkaConsumer::Deliver(ConsumerRecords* records) {
  std::stable_sort(arrived_.begin(), arrived_.end(), [](const Arrived& a, const Arrived& b) {
    return a.state != b.state && a.state->first < b.state->first;
  });
  internal::RecordPins* const pins = internal::ConsumerRecordsAccess::pins(records);
  std::vector<RecordView>* const views = internal::ConsumerRecordsAccess::records(records);
  const internal::BatchSource* source = nullptr;
  const Arrived* last = nullptr;
  for (const Arrived& arrived : arrived_) {
    if (last == nullptr || last->state != arrived.state) {
      source = pins->AddSource({std::make_shared<const std::string>(arrived.state->first.topic),
                                arrived.state->first.partition, /*leader_epoch=*/-1});
    }
    last = &arrived;
    const auto headers = EncodedHeadersOf(arrived.message);
    const RecordView view = ViewOf(arrived.message, source, headers.get());
    arrived.state->second.position = arrived.message->offset + 1;
    uncommitted_ = true;
    if (options_.filter && !options_.filter(view)) continue;
    views->push_back(view);
    pins->Pin(arrived.event);
    if (headers != nullptr) pins->Pin(headers);
  }
  arrived_.clear();
  // In partitions that were read to the end, advance the position past any transaction marker that
  // follows the last record.
  for (auto& [partition, state] : assigned_) {
    if (state.end.has_value()) state.position = std::max(*state.end, state.position.value_or(0));
  }
  internal::ConsumerRecordsAccess::SetHeldBack(records, is_held_back());
  internal::ConsumerRecordsAccess::Finish(records, caught_up());
}

// librdkafka reports the end of a partition at its last stable offset, and caches the high
// watermark of the last fetch.
bool KafkaConsumer::is_held_back() const {
  return reads_committed() &&
         std::any_of(assigned_.begin(), assigned_.end(), [this](const auto& entry) {
           const PartitionState& state = entry.second;
           if (state.paused || !state.end.has_value() || state.end == state.until) return false;
           int64_t low = 0;
           int64_t high = 0;
           rd_kafka_get_watermark_offsets(client_->get(), entry.first.topic.c_str(),
                                          entry.first.partition, &low, &high);
           return *state.end < high;
         });
}

bool KafkaConsumer::caught_up() const {
  return std::all_of(assigned_.begin(), assigned_.end(), [](const auto& entry) {
    const PartitionState& state = entry.second;
    return state.paused || state.end.has_value() ||
           (state.until.has_value() && state.position >= state.until);
  });
}

bool KafkaConsumer::has_stopped_partition() const {
  return stops() && std::any_of(assigned_.begin(), assigned_.end(), [](const auto& entry) {
           return entry.second.stopped && !entry.second.paused;
         });
}

void KafkaConsumer::Wakeup() {
  if (closed_ || session_->Forked()) return;
  woken_up_ = true;
  rd_kafka_queue_yield(queue_.get());
}

absl::StatusOr<int> KafkaConsumer::ReadyFd() {
  static constexpr uint64_t kOne = 1;  // the value to write to an eventfd
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (!ready_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(internal::EventFd fd, internal::EventFd::Create());
    ready_.emplace(std::move(fd));
    rd_kafka_queue_io_event_enable(queue_.get(), ready_->fd(), &kOne, sizeof kOne);
    UpdateReadiness();
  }
  return ready_->fd();
}

void KafkaConsumer::UpdateReadiness() {
  if (!ready_.has_value()) return;
  ready_->Lower();
  if (rd_kafka_queue_length(queue_.get()) > 0 || !revoked_.empty() || !failure_.ok() || woken_up_ ||
      has_stopped_partition()) {
    ready_->Raise();
  }
}

absl::Status KafkaConsumer::Close() {
  if (closed_) return absl::OkStatus();
  absl::Status status;
  if (client_ != nullptr && uncommitted_ &&
      options_.auto_commit_interval != absl::InfiniteDuration()) {
    status = CommitPositions();
  }
  closed_ = true;
  if (is_member() && client_ != nullptr) LeaveGroup();
  if (is_member()) session_->LeaveGroup(options_.group, instance_);
  if (ready_.has_value()) rd_kafka_queue_io_event_enable(queue_.get(), -1, nullptr, 0);
  arrived_.clear();
  assigned_.clear();
  queue_.reset();
  client_.reset();
  return status;
}

}  // namespace eventlog::inline v1::kafka_client
