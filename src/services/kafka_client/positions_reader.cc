#include "kafka_client/positions_reader.h"

#include <memory>
#include <optional>
#include <string_view>

#include "eventlog/status_macros.h"
#include "kafka_client/admin_request.h"

namespace eventlog::inline v1::kafka_client {
namespace {

constexpr int kPollMs = 200;
constexpr int kMaxIdlePolls = 50;
constexpr char kReading[] = "reading the mirror's positions";

struct MessageDeleter {
  void operator()(rd_kafka_message_t* message) const { rd_kafka_message_destroy(message); }
};
using Message = std::unique_ptr<rd_kafka_message_t, MessageDeleter>;

absl::Status Take(const rd_kafka_message_t& message, Positions* positions) {
  const std::string_view key(static_cast<const char*>(message.key), message.key_len);
  std::optional<std::string_view> value;
  if (message.payload != nullptr) {
    value.emplace(static_cast<const char*>(message.payload), message.len);
  }
  return positions->Read(key, value);
}

}  // namespace

absl::StatusOr<PositionsReader> PositionsReader::Open(const KafkaClientOptions& options,
                                                      const std::string& topic,
                                                      const std::atomic<bool>* is_ending) {
  PositionsReader reader;
  reader.is_ending_ = is_ending;
  EVENTLOG_ASSIGN_OR_RETURN(reader.client_, Client::Open(RD_KAFKA_CONSUMER, options,
                                                         // required, but the group is never joined
                                                         {{"group.id", topic},
                                                          {"enable.auto.commit", "false"},
                                                          {"enable.partition.eof", "true"},
                                                          {"isolation.level", "read_committed"}}));
  rd_kafka_poll_set_consumer(reader.client_.get());
  const PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), 0)->offset =
      RD_KAFKA_OFFSET_BEGINNING;
  EVENTLOG_RETURN_IF_ERROR(reader.client_.StatusOf(
      rd_kafka_assign(reader.client_.get(), list.get()), "reading topic " + topic));
  return reader;
}

absl::Status PositionsReader::Read(int64_t last, Positions* positions) {
  for (int idle = 0; idle < kMaxIdlePolls && !*is_ending_; ++idle) {
    const Message message(rd_kafka_consumer_poll(client_.get(), kPollMs));
    if (message == nullptr) continue;
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      if (message->offset > last) {
        end_ = message->offset;
        return absl::OkStatus();
      }
      continue;
    }
    // The topic was just created, and this broker does not know it yet.
    if (message->err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) continue;
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) return client_.ErrorOf(message->err, kReading);
    EVENTLOG_RETURN_IF_ERROR(Take(*message, positions));
    idle = 0;
  }
  return client_.ErrorOf(RD_KAFKA_RESP_ERR__TIMED_OUT, kReading);
}

}  // namespace eventlog::inline v1::kafka_client
