// An application with a mirrored log, which the crash test kills: mirror_program BROKERS DIRECTORY.
// It appends orders and consumes them as the group `billing` until it is killed. With a third
// argument, it instead waits until the mirror has caught up.
#include <iostream>
#include <string>
#include <thread>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/status_macros.h"

namespace {

constexpr int32_t kPartitions = 3;

absl::Status AppendOrders(const eventlog::Topic& orders) {
  int64_t number = 0;
  for (int32_t i = 0; i < kPartitions; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto ends, orders.GetWatermarks(i));
    number += ends.high_watermark;
  }
  for (;; ++number) {
    EVENTLOG_RETURN_IF_ERROR(
        orders.Append({.key = std::to_string(number % 40), .value = std::to_string(number)}));
    if (number % 64 == 0) absl::SleepFor(absl::Milliseconds(1));
  }
}

absl::Status ReadOrders(eventlog::Log& log) {
  EVENTLOG_ASSIGN_OR_RETURN(
      auto billing,
      log.NewConsumer({.group = "billing", .topics = {"orders"}, .max_poll_records = 37}));
  for (eventlog::ConsumerRecords records;;) {
    EVENTLOG_RETURN_IF_ERROR(billing.Poll(absl::Seconds(1), &records));
    EVENTLOG_RETURN_IF_ERROR(billing.Commit());
    absl::SleepFor(absl::Milliseconds(5));
  }
}

absl::Status Run(const std::string& brokers, const std::string& directory, bool ends) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto orders, log.OpenTopic("orders", {.partitions = kPartitions,
                                                  .durability = eventlog::Durability::kProcess}));
  EVENTLOG_ASSIGN_OR_RETURN(
      auto mirror, eventlog::KafkaMirror::Start(log, {.kafka = {.bootstrap_servers = brokers},
                                                      .name = "shop",
                                                      .topics = {"orders"},
                                                      .groups = {"billing"}}));
  if (ends) {
    EVENTLOG_RETURN_IF_ERROR(mirror.CatchUp(absl::Minutes(3)));
    for (const auto& [group, why] : mirror.Describe().groups_left) {
      return absl::InternalError(group + ": " + why);
    }
    return mirror.Close();
  }
  std::thread reader([&log] { std::cerr << ReadOrders(log) << "\n"; });
  const absl::Status status = AppendOrders(orders);
  reader.join();
  return status;
}

}  // namespace

int main(int count, char** words) {
  const absl::Status status = Run(words[1], words[2], count > 3);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
