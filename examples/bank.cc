// An event-sourced bank: each account is the history of its bookings. Many threads transfer money
// concurrently, without locks. Each booking names the account version that it was based on, and the
// log rejects it if another booking came first (optimistic concurrency).
//
//   bank DIRECTORY [COMMANDS] [THREADS]      default: 10000 commands by 8 threads
#include <atomic>
#include <cstdlib>
#include <iostream>
#include <map>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"

namespace {

constexpr int kAccounts = 100;
constexpr int64_t kOpeningCents = 10'000;

std::string Number(int account) { return "account-" + std::to_string(account); }

// One thread's cached state of an account. Only bookings that it has not seen yet are read.
struct Account {
  int64_t cents = 0;
  int64_t version = eventlog::kNoRecord;

  void Apply(const eventlog::RecordView& booking) {
    cents += std::atoll(std::string(booking.value()).c_str());
    version = booking.offset();
  }
};

struct Counts {
  std::atomic<int> done{0}, refused{0}, repeated{0};
};

class Teller {
 public:
  Teller(eventlog::Log* log, eventlog::Topic bookings, Counts* counts)
      : log_(log), bookings_(std::move(bookings)), counts_(counts) {}

  absl::Status Transfer(const std::string& from, const std::string& to, int64_t cents) {
    for (;; ++counts_->repeated) {
      Account& payer = accounts_[from];
      EVENTLOG_RETURN_IF_ERROR(CatchUp(from, &payer));
      if (payer.cents < cents) {
        ++counts_->refused;
        return absl::OkStatus();
      }
      // Only the payer can end up below zero, so the payee's version does not matter.
      eventlog::WriteBatch batch;
      batch
          .Append(bookings_,
                  {.key = from, .value = std::to_string(-cents), .expected_version = payer.version})
          .Append(bookings_, {.key = to, .value = std::to_string(cents)});
      const absl::Status written = log_->Write(batch);
      if (absl::IsAborted(written)) continue;  // conflict: reread and retry
      EVENTLOG_RETURN_IF_ERROR(written);
      ++counts_->done;
      return absl::OkStatus();
    }
  }

 private:
  absl::Status CatchUp(const std::string& number, Account* account) {
    EVENTLOG_RETURN_IF_ERROR(bookings_.History(number, account->version + 1, &new_bookings_));
    for (const eventlog::RecordView& booking : new_bookings_) account->Apply(booking);
    return absl::OkStatus();
  }

  eventlog::Log* const log_;
  const eventlog::Topic bookings_;
  Counts* const counts_;
  std::map<std::string, Account> accounts_;
  eventlog::ConsumerRecords new_bookings_;
};

absl::Status OpenAccounts(const eventlog::Topic& bookings) {
  for (int account = 0; account < kAccounts; ++account) {
    const absl::Status opened = bookings
                                    .Append({.key = Number(account),
                                             .value = std::to_string(kOpeningCents),
                                             .expected_version = eventlog::kNoRecord})
                                    .status();
    if (!absl::IsAborted(opened)) EVENTLOG_RETURN_IF_ERROR(opened);  // Aborted: it already exists
  }
  return absl::OkStatus();
}

absl::Status Work(eventlog::Log* log, const eventlog::Topic& bookings, int commands, int threads) {
  Counts counts;
  std::atomic<int> left{commands};
  std::vector<absl::Status> results(static_cast<std::size_t>(threads));
  std::vector<std::thread> tellers;
  for (std::size_t i = 0; i < results.size(); ++i) {
    tellers.emplace_back([&, i] {
      Teller teller(log, bookings, &counts);
      std::minstd_rand random(static_cast<unsigned>(i) + 1);
      while (results[i].ok() && left.fetch_sub(1) > 0) {
        const int from = static_cast<int>(random() % kAccounts);
        const int to =
            static_cast<int>((static_cast<unsigned>(from) + 1 + random() % 99) % kAccounts);
        results[i] = teller.Transfer(Number(from), Number(to), 1 + random() % 5000);
      }
    });
  }
  for (std::thread& teller : tellers) teller.join();
  for (const absl::Status& result : results) EVENTLOG_RETURN_IF_ERROR(result);
  std::cout << counts.done << " transfers, " << counts.refused << " refused for lack of money, "
            << counts.repeated << " decided again\n";
  if (counts.done + counts.refused == commands) return absl::OkStatus();
  return absl::InternalError("a command was lost");
}

// Replays all bookings, and checks that no account was ever overdrawn and the total is unchanged.
absl::Status Audit(eventlog::Log* log) {
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer, log->NewConsumer({.topics = {"bookings"}}));
  std::map<std::string, int64_t> accounts;
  eventlog::ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    for (const eventlog::RecordView& booking : records) {
      int64_t& cents = accounts[std::string(booking.key())];
      cents += std::atoll(std::string(booking.value()).c_str());
      if (cents < 0) return absl::InternalError(std::string(booking.key()) + " was overdrawn");
    }
  } while (!records.caught_up());
  int64_t sum = 0;
  for (const auto& [number, cents] : accounts) sum += cents;
  if (sum != kAccounts * kOpeningCents)
    return absl::InternalError("the sum is " + std::to_string(sum));
  std::cout << accounts.size()
            << " accounts, none was ever overdrawn, and together they still have " << sum
            << " cents\n";
  return absl::OkStatus();
}

absl::Status Run(const std::string& directory, int commands, int threads) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  // With kDisk, the default, a booking also survives power loss, at the cost of an fsync.
  EVENTLOG_ASSIGN_OR_RETURN(auto bookings,
                            log.OpenTopic("bookings", {.partitions = 8,
                                                       .durability = eventlog::Durability::kProcess,
                                                       .key_index = true}));
  EVENTLOG_RETURN_IF_ERROR(OpenAccounts(bookings));
  EVENTLOG_RETURN_IF_ERROR(Work(&log, bookings, commands, threads));
  EVENTLOG_RETURN_IF_ERROR(Audit(&log));
  return log.Close();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::cerr << "usage: bank DIRECTORY [COMMANDS] [THREADS]\n";
    return 2;
  }
  const int commands = argc > 2 ? std::atoi(argv[2]) : 10'000;
  const int threads = argc > 3 ? std::atoi(argv[3]) : 8;
  const absl::Status status = Run(argv[1], commands, threads);
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
