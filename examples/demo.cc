// An order service that survives SIGKILL. Each command stores an event and an outgoing email
// atomically, a projection writes the invoices, and a relay sends the emails. The program kills the
// service while it is working, restarts it, repeats all requests, and checks the result.
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <set>
#include <thread>

#include "eventlog/aggregates.h"
#include "eventlog/projection.h"
#include "eventlog/status_macros.h"

namespace {

constexpr int64_t kOrders = 1000;
constexpr int64_t kOrdersBeforeKill = 400;

struct Sold {
  static constexpr std::string_view kType = "Sold";
  std::string order;
  using Serde = eventlog::MembersSerde<&Sold::order>;
};
struct Stock {
  using Event = std::variant<Sold>;
  int64_t left = kOrders;
  void Apply(const Sold& /*event*/) { --left; }
};

void ExitAfterError(const absl::Status& status) {
  if (status.ok()) return;
  std::cerr << status << "\n";
  _exit(1);
}

// Stands in for a mail server. It commits after it has sent, so a crash can repeat an email.
// Once `is_done` is set, it sends the remaining ones and returns.
absl::Status SendEmails(eventlog::Log& log, const std::string& file,
                        const std::atomic<bool>& is_done) {
  EVENTLOG_ASSIGN_OR_RETURN(auto relay, log.NewConsumer({.group = "relay", .topics = {"emails"}}));
  std::ofstream sent(file, std::ios::app);
  eventlog::ConsumerRecords emails;
  for (bool is_last = false; !is_last || !emails.caught_up();) {
    is_last = is_done;
    EVENTLOG_RETURN_IF_ERROR(relay.Poll(absl::Milliseconds(10), &emails));
    for (const auto& email : emails) sent << email.value() << "\n";
    if (!sent.flush()) return absl::UnavailableError("cannot write " + file);
    EVENTLOG_RETURN_IF_ERROR(relay.Commit());
  }
  return absl::OkStatus();
}

// Handles all orders, and writes one byte per response: 'n' if it was new, 'd' for a duplicate.
absl::Status Serve(const std::string& directory, int responses) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory + "/log"}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, eventlog::EventStore::Open(log, "shop"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto emails, log.OpenTopic("emails"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto invoices, log.OpenTopic("invoices"));

  const auto invoice = [&](const eventlog::EventView& event, eventlog::WriteBatch& batch) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto sold, eventlog::DecodeEvent<Sold>(event));
    batch.Append(invoices, {.value = sold.order});  // stored together with the checkpoint
    return absl::OkStatus();
  };
  EVENTLOG_ASSIGN_OR_RETURN(
      auto projection, eventlog::Projection::Start(store, {.name = "billing", .apply = invoice}));
  std::atomic<bool> is_done = false;
  std::thread relay([&] { ExitAfterError(SendEmails(log, directory + "/sent", is_done)); });

  const eventlog::Aggregates<Stock> stocks(store);
  for (int64_t number = 0; number < kOrders; ++number) {
    const std::string order = "order-" + std::to_string(number);
    const auto sell = [&](eventlog::Command& command) {
      EVENTLOG_ASSIGN_OR_RETURN(const Stock stock, stocks.Load(command, "stock-tea"));
      if (stock.left == 0) return absl::FailedPreconditionError("sold out");
      command.Append(eventlog::EncodeEvent("stock-tea", Sold{order}));
      command.batch().Append(emails, {.value = order});
      return absl::OkStatus();
    };
    const auto result = store.Execute(/*command_id=*/order, sell);
    ExitAfterError(result.status());
    if (write(responses, result->is_duplicate ? "d" : "n", 1) != 1) _exit(1);
  }
  is_done = true;
  relay.join();
  return projection.CatchUp(absl::InfiniteDuration());
}

// Runs the service in a child process, kills it after `limit` responses, and returns all of them.
std::string RunService(const std::string& directory, int64_t limit) {
  int ends[2];
  const pid_t child = pipe(ends) == 0 ? fork() : -1;
  if (child == -1) return "";
  if (child == 0) {
    ExitAfterError(Serve(directory, ends[1]));
    _exit(0);
  }
  close(ends[1]);
  std::string responses;
  for (char response = 0; read(ends[0], &response, 1) == 1;) {
    responses += response;
    if (std::ssize(responses) == limit) kill(child, SIGKILL);
  }
  close(ends[0]);
  waitpid(child, nullptr, 0);
  return responses;
}

absl::Status Check(std::string_view what, int64_t actual, int64_t expected) {
  std::cout << "  " << what << ": " << actual << " of " << expected << "\n";
  return actual == expected ? absl::OkStatus() : absl::InternalError("the result is wrong");
}

absl::Status Run(const std::string& directory) {
  std::cout << "A service handles " << kOrders << " orders. Each is durable before its response.\n"
            << std::flush;
  const std::string responses = RunService(directory, kOrdersBeforeKill);
  std::cout << "SIGKILL ends it after " << responses.size() << " responses.\n"
            << "It restarts, and the clients repeat all orders.\n\n"
            << std::flush;
  const std::string repeated = RunService(directory, INT64_MAX);
  const int64_t kept = std::ranges::count(repeated.substr(0, responses.size()), 'd');
  EVENTLOG_RETURN_IF_ERROR(
      Check("acknowledged orders that it recognized", kept, std::ssize(responses)));

  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory + "/log"}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, eventlog::EventStore::Open(log, "shop"));
  EVENTLOG_ASSIGN_OR_RETURN(const Stock stock,
                            eventlog::Aggregates<Stock>(store).Load("stock-tea"));
  EVENTLOG_RETURN_IF_ERROR(Check("events in the store", kOrders - stock.left, kOrders));

  EVENTLOG_ASSIGN_OR_RETURN(auto invoices, log.NewConsumer({.topics = {"invoices"}}));
  std::vector<std::string> invoiced;
  for (eventlog::ConsumerRecords records; !records.caught_up();) {
    EVENTLOG_RETURN_IF_ERROR(invoices.Poll(absl::ZeroDuration(), &records));
    for (const auto& record : records) invoiced.emplace_back(record.value());
  }
  EVENTLOG_RETURN_IF_ERROR(Check("invoices from the projection", std::ssize(invoiced), kOrders));

  std::ifstream sent(directory + "/sent");
  const std::multiset<std::string> emails(std::istream_iterator<std::string>(sent), {});
  const std::set<std::string> orders(invoiced.begin(), invoiced.end());
  const auto has_email = [&](const std::string& order) { return emails.contains(order); };
  EVENTLOG_RETURN_IF_ERROR(
      Check("invoiced orders with an email", std::ranges::count_if(orders, has_email), kOrders));
  std::cout << "  emails sent again, because the kill preceded their commit: "
            << std::ssize(emails) - kOrders << "\n\nNo order was lost or stored twice.\n";
  return absl::OkStatus();
}

}  // namespace

int main() {
  std::string directory = std::filesystem::temp_directory_path() / "eventlog-demo.XXXXXX";
  if (mkdtemp(directory.data()) == nullptr) {
    std::cerr << "cannot create " << directory << "\n";
    return 1;
  }
  const absl::Status status = Run(directory);
  std::filesystem::remove_all(directory);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
