// Enriches each order with the customer's data at that time (a stream-table join).
#include <optional>
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

struct Customer {
  std::string name;
  std::string country;
};
template <>
struct eventlog::Serde<Customer> : eventlog::MembersSerde<&Customer::name, &Customer::country> {};

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  const auto customers = builder.Table<std::string, Customer>("customers", "customers");
  const auto orders = builder.Stream<std::string, std::string>("orders");  // by customer
  orders
      .Join(customers,
            [](const std::string& order, const Customer& customer) {
              return order + " to " + customer.name + ", " + customer.country;
            })
      .To("shipments");
  orders
      .LeftJoin(customers,
                [](const std::string& order, const std::optional<Customer>& customer) {
                  return customer.has_value() ? std::string() : order;
                })
      .Filter([](const std::string& order) { return !order.empty(); })
      .To("orders-of-strangers");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("orders", "c1", "tea"));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("customers", "c1", Customer{"Ada", "UK"}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("orders", "c1", "coffee"));

  EVENTLOG_ASSIGN_OR_RETURN(const auto shipments,
                            (test.ReadRecords<std::string, std::string>("shipments")));
  EVENTLOG_RETURN_IF_ERROR(
      Expect(shipments.size() == 1 && shipments[0].value == "coffee to Ada, UK",
             "the second order goes to Ada"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto strangers,
                            (test.ReadRecords<std::string, std::string>("orders-of-strangers")));
  return Expect(strangers.size() == 1 && strangers[0].value == "tea",
                "the customer of the first order was unknown");
}

int main() { return ExitCode(Run()); }
