// Workloads of librdkafka clients, which bootstrap from the Kafka server of their own process. A
// client's error becomes Unavailable, with the name of the Kafka error at the start of the message.
#include <librdkafka/rdkafka.h>

#include <array>
#include <map>
#include <memory>
#include <string>

#include "base/assert.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

constexpr int kTimeoutMs = 3000;

absl::Status ToStatus(rd_kafka_resp_err_t code, const char* detail = "") {
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  return absl::UnavailableError(fmt::format("{}: {}", rd_kafka_err2name(code), detail));
}

absl::Status ToStatus(rd_kafka_error_t* error) {
  if (error == nullptr) return absl::OkStatus();
  const absl::Status status = ToStatus(rd_kafka_error_code(error), rd_kafka_error_string(error));
  rd_kafka_error_destroy(error);
  return status;
}

// Uses one client until its first error.
class KafkaWorkload : public Workload {
 public:
  using Workload::Workload;

  absl::Status Change() final {
    absl::Status status = client_ == nullptr ? Connect() : absl::OkStatus();
    if (status.ok()) status = UseClient();
    if (!status.ok()) client_.reset();
    return status;
  }

 protected:
  virtual absl::Status Connect() = 0;
  virtual absl::Status UseClient() = 0;

  absl::Status NewClient(rd_kafka_type_t type, std::map<std::string, std::string> configs) {
    EVENTLOG_ASSIGN_OR_RETURN(configs["bootstrap.servers"], member_.KafkaAddress());
    configs["log_level"] = "0";
    rd_kafka_conf_t* const conf = rd_kafka_conf_new();
    for (const auto& [name, value] : configs) {
      EVENTLOG_ASSERT(rd_kafka_conf_set(conf, name.c_str(), value.c_str(), nullptr, 0) == 0);
    }
    rd_kafka_conf_set_opaque(conf, &delivered_);
    rd_kafka_conf_set_log_cb(conf, nullptr);
    rd_kafka_conf_set_dr_msg_cb(conf, [](rd_kafka_t*, const rd_kafka_message_t* sent, void* to) {
      static_cast<absl::Status*>(to)->Update(ToStatus(sent->err));
    });
    char error[256];
    client_.reset(rd_kafka_new(type, conf, error, sizeof error));
    EVENTLOG_ASSERT(client_ != nullptr);
    // Until it has the metadata of a topic, librdkafka requests it only once a second.
    const rd_kafka_metadata_t* metadata = nullptr;
    EVENTLOG_RETURN_IF_ERROR(
        ToStatus(rd_kafka_metadata(client(), 1, nullptr, &metadata, kTimeoutMs)));
    rd_kafka_metadata_destroy(metadata);
    return absl::OkStatus();
  }
  absl::Status Produce(const char* topic, std::string key, std::string value) {
    // The server rejects timestamps from the future, and its clock jumps.
    constexpr int64_t kTimestampMs = 1'700'000'000'000;
    const std::array<rd_kafka_vu_t, 5> fields = {
        {{.vtype = RD_KAFKA_VTYPE_TOPIC, .u = {.cstr = topic}},
         {.vtype = RD_KAFKA_VTYPE_KEY, .u = {.mem = {key.data(), key.size()}}},
         {.vtype = RD_KAFKA_VTYPE_VALUE, .u = {.mem = {value.data(), value.size()}}},
         {.vtype = RD_KAFKA_VTYPE_TIMESTAMP, .u = {.i64 = kTimestampMs}},
         {.vtype = RD_KAFKA_VTYPE_MSGFLAGS, .u = {.i = RD_KAFKA_MSG_F_COPY}}}};
    return ToStatus(rd_kafka_produceva(client(), fields.data(), fields.size()));
  }
  absl::Status Flush() {
    delivered_ = absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(ToStatus(rd_kafka_flush(client(), kTimeoutMs)));
    return delivered_;
  }
  rd_kafka_t* client() const { return client_.get(); }

 private:
  absl::Status delivered_;
  std::unique_ptr<rd_kafka_t, void (*)(rd_kafka_t*)> client_{nullptr, rd_kafka_destroy};
};

class KafkaProducers final : public KafkaWorkload {
 public:
  using KafkaWorkload::KafkaWorkload;

  absl::Status Open() override {
    Topic topic;
    return OpenTopic("kafka.produced", &topic);
  }
  absl::StatusOr<int64_t> Check() override { return reader_.Read(log_, is_current()); }

 private:
  absl::Status Connect() override {
    return NewClient(RD_KAFKA_PRODUCER, {{"enable.idempotence", "true"},
                                         {"compression.type", rng_.Chance(128) ? "lz4" : "none"}});
  }
  absl::Status UseClient() override {
    absl::Status status;
    for (uint64_t count = 1 + rng_.Below(16); count > 0 && status.ok(); --count) {
      const Item item = writer_.Next();
      status = Produce("kafka.produced", item.key(), item.value());
    }
    return writer_.Finish(status.ok() ? Flush() : status);
  }

  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "kafka.produced"};
};

// Commits each item to two topics, and aborts transactions whose records are not items.
class KafkaTransactions final : public KafkaWorkload {
 public:
  using KafkaWorkload::KafkaWorkload;

  absl::Status Open() override {
    Topic topic;
    for (const char* name : kTopics) EVENTLOG_RETURN_IF_ERROR(OpenTopic(name, &topic));
    return absl::OkStatus();
  }
  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t first, first_.Read(log_, /*is_immediate=*/false));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t second, second_.Read(log_, /*is_immediate=*/false));
    return std::min(first, second);
  }

 private:
  static constexpr std::array kTopics = {"kafka.first", "kafka.second"};

  absl::Status Connect() override {
    EVENTLOG_RETURN_IF_ERROR(NewClient(RD_KAFKA_PRODUCER, {{"transactional.id", "transactions"}}));
    return ToStatus(rd_kafka_init_transactions(client(), kTimeoutMs));
  }
  absl::Status UseClient() override {
    if (rng_.Chance(48)) {
      EVENTLOG_RETURN_IF_ERROR(ProduceInTransaction("key", "aborted"));
      return ToStatus(rd_kafka_abort_transaction(client(), kTimeoutMs));
    }
    const Item item = writer_.Next();
    const absl::Status produced = ProduceInTransaction(item.key(), item.value());
    return writer_.Finish(
        produced.ok() ? ToStatus(rd_kafka_commit_transaction(client(), kTimeoutMs)) : produced);
  }
  absl::Status ProduceInTransaction(const std::string& key, const std::string& value) {
    EVENTLOG_RETURN_IF_ERROR(ToStatus(rd_kafka_begin_transaction(client())));
    for (const char* topic : kTopics) EVENTLOG_RETURN_IF_ERROR(Produce(topic, key, value));
    return Flush();
  }

  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader first_{&facts_.series[0], kTopics[0]};
  SeriesReader second_{&facts_.series[0], kTopics[1]};
};

// A consumer must begin at the group's committed offset, and read on without a gap. It is a static
// member, so that it need not wait for the session of a killed predecessor. The consumers of all
// replicas reach the same server, so each has its own group.
class KafkaGroups final : public KafkaWorkload {
 public:
  using KafkaWorkload::KafkaWorkload;

  absl::Status Open() override {
    facts_.series[1].lanes = 1;
    return OpenTopic("kafka.consumed", &topic_, {.partitions = 1});
  }
  absl::StatusOr<int64_t> Check() override { return consumed_; }

 private:
  bool is_replica() const { return member_.plan().deployment == Deployment::kReplicated; }

  absl::Status Connect() override {
    least_start_ = is_current() ? committed_.load() : 0;
    next_.reset();
    const std::string group = fmt::format("consumers-{}", is_replica() ? member_.index() : 0);
    EVENTLOG_RETURN_IF_ERROR(NewClient(RD_KAFKA_CONSUMER, {{"group.id", group},
                                                           {"group.instance.id", "only"},
                                                           {"auto.offset.reset", "earliest"},
                                                           {"enable.auto.commit", "false"},
                                                           {"fetch.wait.max.ms", "20"}}));
    rd_kafka_topic_partition_list_t* const topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, "kafka.consumed", RD_KAFKA_PARTITION_UA);
    const absl::Status subscribed = ToStatus(rd_kafka_subscribe(client(), topics));
    rd_kafka_topic_partition_list_destroy(topics);
    return subscribed;
  }
  absl::Status UseClient() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    for (int timeout_ms = kTimeoutMs, count = 0; count < 100; timeout_ms = 0, ++count) {
      const std::unique_ptr<rd_kafka_message_t, void (*)(rd_kafka_message_t*)> message(
          rd_kafka_consumer_poll(client(), timeout_ms), rd_kafka_message_destroy);
      if (message == nullptr && count == 0) return ToStatus(RD_KAFKA_RESP_ERR__TIMED_OUT, "poll");
      if (message == nullptr) break;
      EVENTLOG_RETURN_IF_ERROR(ToStatus(message->err));
      EVENTLOG_RETURN_IF_ERROR(Consume(message->offset));
    }
    EVENTLOG_RETURN_IF_ERROR(ToStatus(rd_kafka_commit(client(), nullptr, /*async=*/0)));
    RaiseTo(&committed_, *next_);
    least_start_ = *next_;
    return absl::OkStatus();
  }
  absl::Status Consume(int64_t offset) {
    // After a failover, the client may join again and repeat what it has not committed.
    const int64_t least = next_.has_value() && !is_replica() ? *next_ : least_start_;
    const bool is_expected = offset >= least && offset <= next_.value_or(processed_);
    if (!is_expected) {
      return Violation(
          fmt::format("consumed offset {} instead of {}", offset, next_.value_or(least_start_)));
    }
    next_ = offset + 1;
    consumed_ = std::max(consumed_, *next_);
    RaiseTo(&processed_, *next_);
    return absl::OkStatus();
  }

  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::atomic<int64_t>& committed_ = facts_.series[1].acknowledged[0];
  // It is not in a lane, so a restore does not lower it.
  std::atomic<int64_t>& processed_ = facts_.series[1].acknowledged[1];
  int64_t least_start_ = 0;
  std::optional<int64_t> next_;  // of the current client
  int64_t consumed_ = 0;
};

}  // namespace

std::unique_ptr<Workload> NewKafkaWorkload(const WorkloadRequest& request) {
  if (request.feature == "Kafka producers") return request.New<KafkaProducers>();
  if (request.feature == "Kafka transactions") return request.New<KafkaTransactions>();
  if (request.feature == "Kafka consumer groups") return request.New<KafkaGroups>();
  return nullptr;
}

}  // namespace eventlog::test::modes
