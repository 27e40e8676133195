// One replica of the service for network_test.sh. While it is the leader, it appends numbered
// orders and prints each one once it is acknowledged.
//   order_taker ETCD_URL DIRECTORY ADDRESS
#include <iostream>
#include <string>

#include "absl/time/clock.h"
#include "eventlog/etcd_coordinator.h"
#include "eventlog/replica.h"
#include "eventlog/status_macros.h"
#include "eventlog/tcp_transport.h"

namespace eventlog::test {
namespace {

absl::Status TakeOrders(Log& log) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic orders,
                            log.OpenTopic("orders", {.durability = Durability::kReplicated}));
  while (true) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, orders.GetWatermarks(0));
    const std::string order = std::to_string(marks.high_watermark + 1);
    EVENTLOG_RETURN_IF_ERROR(orders.Append({.value = order}));
    std::cout << "taken " << order << std::endl;
    absl::SleepFor(absl::Milliseconds(5));
  }
}

absl::Status Run(const std::string& etcd, const std::string& directory,
                 const std::string& address) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto coordinator,
                            NewEtcdCoordinator({.endpoints = {etcd}, .key = "/orders"}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto network, NewTcpTransport({.insecure_plaintext = true}));
  EVENTLOG_ASSIGN_OR_RETURN(
      Replica replica,
      Replica::Open({.directory = directory}, {.transport = network.get(),
                                               .address = address,
                                               .coordinator = coordinator.get(),
                                               .replica_lag_time_max = absl::Seconds(1)}));
  while (true) {
    EVENTLOG_RETURN_IF_ERROR(replica.AwaitLeadership());
    std::cout << TakeOrders(replica.log()) << std::endl;
  }
}

}  // namespace
}  // namespace eventlog::test

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  std::cout << eventlog::test::Run(argv[1], argv[2], argv[3]) << "\n";
  return 1;
}
