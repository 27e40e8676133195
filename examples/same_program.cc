// One program that runs on either a directory or a Kafka cluster. It writes exactly one invoice per
// order, even if it is killed and restarted.
//
//   same_program shop                     a log in the directory `shop`
//   same_program kafka://localhost:9092   a cluster
#include <iostream>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/status_macros.h"

namespace {

absl::StatusOr<eventlog::Log> Open(const std::string& place) {
  constexpr std::string_view kScheme = "kafka://";
  if (place.starts_with(kScheme)) {
    return eventlog::OpenKafka({.bootstrap_servers = place.substr(kScheme.size())}, "billing");
  }
  return eventlog::Log::Open({.directory = place});
}

absl::Status Run(const std::string& place) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, Open(place));
  EVENTLOG_ASSIGN_OR_RETURN(auto orders, log.OpenTopic("orders", {.partitions = 4}));
  EVENTLOG_ASSIGN_OR_RETURN(auto invoices, log.OpenTopic("invoices"));
  EVENTLOG_RETURN_IF_ERROR(orders.Append({.key = "ann", .value = "a lamp"}));
  EVENTLOG_RETURN_IF_ERROR(orders.Append({.key = "ben", .value = "a chair"}));

  EVENTLOG_ASSIGN_OR_RETURN(auto consumer,
                            log.NewConsumer({.group = "billing", .topics = {"orders"}}));
  eventlog::ConsumerRecords records;
  eventlog::WriteBatch batch;
  int64_t written = 0;
  while (!records.caught_up()) {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::Seconds(1), &records));
    batch.Clear();
    for (const auto& order : records) batch.Append(invoices, {.key = order.key(), .value = "42"});
    batch.CommitOffsets(consumer.GroupMetadata(), records.NextOffsets());
    EVENTLOG_RETURN_IF_ERROR(log.Write(batch));  // both or none
    written += static_cast<int64_t>(records.size());
  }
  std::cout << written << " invoices\n";
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: same_program DIRECTORY|kafka://HOST:PORT\n";
    return 2;
  }
  const absl::Status status = Run(argv[1]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
