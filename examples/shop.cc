// An event-sourced shop. An order and the debit of its account are one commit, together with an
// email job. Commands can be repeated safely, and a projection counts the events.
//
//   shop DIRECTORY
#include <future>
#include <iostream>
#include <map>

#include "eventlog/aggregates.h"
#include "eventlog/status_macros.h"

namespace {

struct Deposited {
  static constexpr std::string_view kType = "Deposited";
  int64_t cents = 0;
  using Serde = eventlog::MembersSerde<&Deposited::cents>;
};
struct Debited {
  static constexpr std::string_view kType = "Debited";
  int64_t cents = 0;
  using Serde = eventlog::MembersSerde<&Debited::cents>;
};
struct OrderPlaced {
  static constexpr std::string_view kType = "OrderPlaced";
  std::string account, item;
  using Serde = eventlog::MembersSerde<&OrderPlaced::account, &OrderPlaced::item>;
};

struct Account {
  using Event = std::variant<Deposited, Debited>;
  int64_t cents = 0;
  using Serde = eventlog::MembersSerde<&Account::cents>;  // for snapshots

  void Apply(const Deposited& event) { cents += event.cents; }
  void Apply(const Debited& event) { cents -= event.cents; }
};

struct Shop {
  eventlog::EventStore store;
  eventlog::Topic emails;
  eventlog::Aggregates<Account> accounts{store,
                                         {.snapshot_every = 100, .snapshot_format = "Account/1"}};

  // The order's ID is the command ID, so a client can retry. If the account changes concurrently,
  // the handler runs again.
  absl::Status Order(const std::string& id, const OrderPlaced& order, int64_t cents) const {
    const auto handler = [&](eventlog::Command& command) {
      EVENTLOG_ASSIGN_OR_RETURN(const Account account, accounts.Load(command, order.account));
      if (account.cents < cents) return absl::OutOfRangeError("insufficient funds");
      command.Append(eventlog::EncodeEvent(id, order));
      command.Append(eventlog::EncodeEvent(order.account, Debited{cents}));
      command.batch().Append(emails, {.key = order.account, .value = order.item});
      return absl::OkStatus();
    };
    return store.Execute(id, handler).status();
  }

  // A poll ends with a complete commit, so the counts never show an order without its debit.
  absl::Status Report() const {
    EVENTLOG_ASSIGN_OR_RETURN(auto subscription, store.Subscribe({}));
    std::map<std::string, int> counts;
    for (eventlog::EventPage page; !page.caught_up();) {
      EVENTLOG_RETURN_IF_ERROR(subscription.Poll(absl::ZeroDuration(), &page));
      for (const eventlog::EventView& event : page) ++counts[std::string(event.type())];
    }
    std::cout << counts["OrderPlaced"] << " orders, " << counts["Debited"] << " debits\n";
    return absl::OkStatus();
  }
};

absl::Status Run(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto store, eventlog::EventStore::Open(log, "shop"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto emails, log.OpenTopic("emails"));
  const Shop shop = {store, emails};
  EVENTLOG_RETURN_IF_ERROR(store.Append({eventlog::EncodeEvent("account-7", Deposited{1000})},
                                        {.command_id = "deposit-1"}));

  // Eight orders arrive twice each, concurrently. The balance covers three.
  std::vector<std::future<absl::Status>> requests;
  for (int i = 0; i < 16; ++i) {
    requests.push_back(std::async(std::launch::async, [&shop, i] {
      return shop.Order("order-" + std::to_string(i / 2), {"account-7", "tea"}, 300);
    }));
  }
  for (auto& request : requests) {
    if (const auto status = request.get(); !status.ok() && !absl::IsOutOfRange(status))
      return status;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Account account, shop.accounts.Load("account-7"));
  std::cout << account.cents << " cents left\n";
  return shop.Report();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc == 2 ? Run(argv[1]) : absl::InvalidArgumentError("usage: shop DIRECTORY");
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
