// Orders are rows in PostgreSQL. Applications in any language add them, each with an event in the
// same transaction. This program relays the events to a log, and sums them up in another table.
// Each event counts exactly once, even across crashes.
//
//   postgres_totals CONNECTION DIRECTORY    runs until stdin closes: "dbname=shop" /var/lib/shop
//
// docs/reference/postgres.md has the tables.
#include <iostream>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "eventlog/status_macros.h"

namespace {

constexpr char kAddUp[] = R"(
  INSERT INTO total(customer, amount)
    SELECT key, sum((value->>'amount')::numeric) FROM records GROUP BY key
  ON CONFLICT (customer) DO UPDATE SET amount = total.amount + excluded.amount)";

void Show(const std::string& name, const eventlog::Connector& connector) {
  const auto now = connector.Describe();
  std::cout << name << ": " << now.records << " events";
  if (!now.error.ok()) std::cout << ", waiting since " << now.since << ": " << now.error;
  std::cout << std::endl;
}

absl::Status Run(const std::string& connection, const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("orders", {.partitions = 4}));
  EVENTLOG_ASSIGN_OR_RETURN(
      auto outbox,
      eventlog::Connector::Start(log, eventlog::PostgresOutbox({.connection = connection}),
                                 {.name = "shop-outbox"}));
  EVENTLOG_ASSIGN_OR_RETURN(
      auto totals,
      eventlog::Connector::Start(
          log,
          eventlog::PostgresSink({.connection = connection, .name = "totals", .statement = kAddUp}),
          {.name = "totals", .topics = {"orders"}, .dead_letter_topic = "orders-refused"}));
  for (std::string line; std::getline(std::cin, line);) {
    Show("outbox", outbox);
    Show("totals", totals);
  }
  EVENTLOG_RETURN_IF_ERROR(outbox.CatchUp(absl::Seconds(30)));
  EVENTLOG_RETURN_IF_ERROR(totals.CatchUp(absl::Seconds(30)));
  Show("outbox", outbox);
  Show("totals", totals);
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: postgres_totals CONNECTION DIRECTORY\n";
    return 1;
  }
  const absl::Status status = Run(argv[1], argv[2]);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
