// Interactive queries: reads the balance of each account while transfers are processed. The view
// shows only what is already in the log, so a crash cannot roll back a result.
#include <cstdint>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "expect.h"

struct Transfer {
  std::string from;
  std::string to;
  int64_t cents = 0;
};
template <>
struct eventlog::Serde<Transfer>
    : eventlog::MembersSerde<&Transfer::from, &Transfer::to, &Transfer::cents> {};

absl::Status Run() {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.memory = true}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto transfers, log.OpenTopic("transfers", {.partitions = 2}));

  eventlog::StreamsBuilder builder;
  const auto balances =
      builder.Stream<std::string, Transfer>("transfers")
          .FlatMap([](const Transfer& transfer) {
            return std::vector<std::pair<std::string, int64_t>>{{transfer.from, -transfer.cents},
                                                                {transfer.to, transfer.cents}};
          })
          .GroupByKey()
          .Reduce("balances", [](int64_t cents, int64_t balance) { return balance + cents; });

  EVENTLOG_ASSIGN_OR_RETURN(auto streams,
                            eventlog::Streams::Start(log, builder, {.application_id = "bank"}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto view, streams.Store(balances));

  for (int i = 0; i < 100; ++i) {
    const Transfer transfer = {"ada", i % 2 == 0 ? "bob" : "eve", 10};
    EVENTLOG_RETURN_IF_ERROR(
        transfers.Append({.key = std::to_string(i), .value = eventlog::ToBytes(transfer)}));
  }
  EVENTLOG_RETURN_IF_ERROR(streams.CatchUp());

  EVENTLOG_ASSIGN_OR_RETURN(const auto ada, view.Get("ada"));
  EVENTLOG_RETURN_IF_ERROR(Expect(ada == -1000, "Ada has paid 10 cents 100 times"));
  int64_t sum = 0;
  EVENTLOG_RETURN_IF_ERROR(view.All([&](const std::string& account, int64_t cents) {
    std::cout << account << ": " << cents << "\n";
    sum += cents;
    return true;
  }));
  EVENTLOG_RETURN_IF_ERROR(Expect(sum == 0, "the balances sum to zero"));
  return streams.Close();
}

int main() { return ExitCode(Run()); }
