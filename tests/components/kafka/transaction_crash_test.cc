// Tests transactions with a simulated power loss at every file system call, and with concurrent
// backups. In every resulting state, read_committed consumers must see each transaction completely,
// including its offset commits, or not at all.
#include <memory>
#include <set>
#include <string>

#include "backup/backup.h"
#include "client/handle_access.h"
#include "components/kafka/requests.h"
#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "kafka/topics/records.h"
#include "kafka/transactions/transaction_coordinator.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"
#include "support/worlds.h"

namespace eventlog::kafka {
namespace {

using Survival = test::SimulatedDisk::Survival;

constexpr int kTransactions = 4;
constexpr char kGroup[] = "g";

// The components of a server, without its sockets.
struct Endpoint {
  Endpoint(FileSystem* disk, const std::string& directory, Clock* clock)
      : log(*Log::Open({.directory = directory, .clock = clock, .file_system = disk})),
        engine(internal::HandleAccess::State(log)) {}

  // Returns the transactions that a consumer sees. Each has two records in topic "a" and one in
  // "b".
  std::set<int> Seen(const std::string& topic, std::string* wrong) {
    std::multiset<int> seen;
    Consumer consumer =
        *log.NewConsumer({.topics = {topic}, .isolation_level = IsolationLevel::kReadCommitted});
    ConsumerRecords polled;
    do {
      if (!consumer.Poll(absl::ZeroDuration(), &polled).ok()) *wrong = "Poll failed";
      for (const RecordView& record : polled) seen.insert(std::stoi(std::string(record.value())));
    } while (wrong->empty() && !polled.caught_up());
    const std::size_t each = topic == "a" ? 2 : 1;
    for (const int number : seen) {
      if (seen.count(number) != each)
        *wrong = fmt::format("transaction {} is only partly visible", number);
    }
    return {seen.begin(), seen.end()};
  }

  Log log;
  std::shared_ptr<internal::Engine> engine;
  TopicFinder topics{engine.get()};
  Producers producers;
  TransactionCoordinator transactions{engine.get(), &producers};
  LogSizeLimit size_limit{engine.get(), INT64_MAX};
  Records records{engine.get(), &topics, &producers, &transactions, &size_limit};
};

Clock* AtTimeOfBatches(ManualClock* clock) {
  clock->Advance(absl::FromUnixMillis(1'700'000'000'000) - clock->Now());
  return clock;
}

class History {
 public:
  History() {
    for (const char* const topic : {"a", "b"}) REQUIRE(endpoint_.log.CreateTopic(topic).ok());
  }

  // Simulates a crash before each file system call. Returns the first violation, if any.
  std::string Run() {
    calls_.Intercept([this](const FaultFileSystem::Call& call) {
      if (wrong_.empty()) Crash(fmt::format("before {} of {}", call.name, call.path));
      return absl::OkStatus();
    });
    Begin();
    for (int i = 0; i < kTransactions; ++i) {
      Transact();
      must_be_seen_ = may_be_seen_;
    }
    calls_.Heal();
    return wrong_;
  }

  // Like Run, but for backups: runs a transaction before each file system call of a backup in turn.
  std::string BackUp() {
    Begin();
    FaultFileSystem stopping(&disk_);
    bool stopped = true;
    for (int64_t call = 1; stopped && wrong_.empty(); ++call) {
      stopped = false;
      must_be_seen_ = may_be_seen_;
      stopping.ResetCounts();
      stopping.Intercept([&](const FaultFileSystem::Call& next) {
        if (next.number == call) {
          stopped = true;
          Transact();
        }
        return absl::OkStatus();
      });
      const absl::Status copied = internal::BackUp(
          {.file_system = &stopping, .log_directory = "/log", .directory = "/copy"});
      const auto left = disk_.AfterKill();
      if (copied.ok()) test::TurnIntoLog("/copy", left.get());
      wrong_ = copied.ok() ? CheckRecovery(left.get(), "/copy") : copied.ToString();
      if (!wrong_.empty()) wrong_ = fmt::format("before call {}: {}", call, wrong_);
    }
    return wrong_;
  }

 private:
  void Begin() {
    InitProducerIdRequest init;
    init.transactional_id = "p";
    init.transaction_timeout_ms = 60'000;
    const auto begun = endpoint_.transactions.Init(init, api::kInitProducerId.max_version);
    REQUIRE(begun.error_code == ErrorCode::kNone);
    producer_ = {begun.producer_id, begun.producer_epoch};
  }

  void Transact() {
    const int number = next_++;
    for (const std::string topic : {"a", "b"}) {
      const int count = topic == "a" ? 2 : 1;
      for (int32_t sequence = 0; sequence < count; ++sequence) {
        const auto batch = std::make_shared<const std::string>(
            BatchOf({std::to_string(number)}, producer_.producer_id, sequence,
                    producer_.producer_epoch, true));
        ProduceRequest request = ProduceTo(topic, *batch);
        request.transactional_id = "p";
        const auto response = endpoint_.records.Produce(request, 12, batch).response();
        REQUIRE(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
      }
    }
    TxnOffsetCommitRequest commit;
    commit.transactional_id = "p";
    commit.producer_id = producer_.producer_id;
    commit.producer_epoch = producer_.producer_epoch;
    const internal::OffsetCommits offsets = {kGroup, {{"a", 0, number + 1}}};
    REQUIRE(endpoint_.transactions.CommitOffsets(commit, 5, offsets) == ErrorCode::kNone);
    const bool commits = number % 2 == 0;
    if (commits) may_be_seen_.insert(number);
    const auto ended = endpoint_.transactions.End(
        {"p", producer_.producer_id, producer_.producer_epoch, commits}, 5);
    REQUIRE(ended.error_code == ErrorCode::kNone);
    producer_ = {ended.producer_id, ended.producer_epoch};
  }

  void Crash(const std::string& when) {
    for (int i = 0; i < 4 && wrong_.empty(); ++i) {
      const auto survival = i == 0   ? Survival::kNothing
                            : i == 1 ? Survival::kEverything
                                     : Survival::kSome;
      const auto left = i == 2 ? disk_.AfterKill() : disk_.AfterPowerLoss(survival, ++seed_);
      const std::string wrong = CheckRecovery(left.get(), "/log");
      if (!wrong.empty()) wrong_ = fmt::format("{}, crash {}: {}", when, i, wrong);
    }
  }

  std::string CheckRecovery(test::SimulatedDisk* disk, const std::string& directory) {
    std::string wrong;
    ManualClock clock;
    Endpoint endpoint(disk, directory, &clock);
    for (const char* const topic : {"a", "b"}) endpoint.Seen(topic, &wrong);
    if (!endpoint.transactions.Load().ok()) return "cannot load the transaction state";
    // A new producer aborts any transaction that is still open.
    InitProducerIdRequest init;
    init.transactional_id = "p";
    init.transaction_timeout_ms = 60'000;
    if (endpoint.transactions.Init(init, api::kInitProducerId.max_version).error_code !=
        ErrorCode::kNone)
      return "InitProducerId failed";
    const std::set<int> seen = endpoint.Seen("a", &wrong);
    if (!wrong.empty()) return wrong;
    if (endpoint.Seen("b", &wrong) != seen) return "the two topics show different transactions";
    if (seen != must_be_seen_ && seen != may_be_seen_)
      return "the visible transactions differ from the committed ones";
    const auto offsets = endpoint.engine->offsets()->Committed(kGroup);
    const int64_t offset = offsets.empty() ? 0 : offsets[0].offset;
    const int64_t expected = seen.empty() ? 0 : *seen.rbegin() + 1;
    if (offset != expected)
      return fmt::format("the committed offset is {}, expected {}", offset, expected);
    return wrong;
  }

  ManualClock clock_;
  test::SimulatedDisk disk_;
  FaultFileSystem calls_{&disk_};
  Endpoint endpoint_{&calls_, "/log", AtTimeOfBatches(&clock_)};
  internal::WriterIdentity producer_;
  int next_ = 0;  // number of the next transaction
  std::set<int> must_be_seen_;
  std::set<int> may_be_seen_;
  uint64_t seed_ = 0;
  std::string wrong_;
};

}  // namespace

TEST_CASE("transactions are atomic after a crash at any file system call", "[kafka][once]") {
  CHECK(History().Run() == "");
}

TEST_CASE("a backup contains each concurrent transaction completely or not at all",
          "[kafka][promise:backup][once]") {
  CHECK(History().BackUp() == "");
}

}  // namespace eventlog::kafka
