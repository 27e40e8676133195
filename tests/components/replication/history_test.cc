// Random histories of real replicas with simulated disks, an unreliable network and virtual time.
// No acknowledged record may be lost, no erased value may remain in a file, and all replicas must
// end with the same log.
#include <map>
#include <optional>
#include <random>
#include <utility>

#include "components/replication/replica_set.h"
#include "eventlog/errors.h"
#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

class History {
 public:
  explicit History(uint64_t seed) : random_(seed) {
    nodes_.resize(3 + RandomBelow(3));
    rolls_back_ = RandomBelow(2) == 0;
    for (Node& node : nodes_) Start(&node);
  }

  void Run(int steps) {
    for (int i = 0; i < steps; ++i) {
      RandomBelow(8) == 0 ? Operate() : Step();
      records_.push_back(record_.entry);
    }
  }

  // Ends all faults. All replicas must then be identical and have every acknowledged record.
  void Heal() {
    HealAll();
    Wait(absl::Seconds(15));  // until then, a leader may still resign because of the faults
    Node* const leader = AwaitLeader();
    auto topic = Must(leader->replica->log().OpenTopic("t"));
    REQUIRE(topic.Append({.value = "healed"}).status() == absl::OkStatus());
    const std::string contents = Contents(leader);
    for (const std::string& value : acknowledged_) {
      INFO("lost " << value);
      REQUIRE(contents.find(value) != std::string::npos);
    }
    for (Node& node : nodes_) {
      for (int i = 0; i < 100 && Contents(&node) != contents; ++i) Wait(absl::Seconds(1));
      CHECK(Contents(&node) == contents);
    }
    Wait(absl::Seconds(5));
    for (const Node& node : nodes_) CheckErased(node);
  }

  // Event counts, which prove that the histories exercise these cases.
  struct Stats {
    int acknowledged = 0;
    int leaders = 0;
    int lost_disks = 0;
    int step_downs = 0;
    int erasures = 0;
    int rollbacks = 0;
  };
  Stats stats;

 private:
  struct Node {
    std::unique_ptr<MemoryFileSystem> disk = std::make_unique<MemoryFileSystem>();
    std::unique_ptr<RecordClient> coordinator = {};
    std::optional<Replica> replica = {};
  };

  std::size_t RandomBelow(std::size_t below) { return random_() % below; }
  std::string NameOf(const Node& node) const { return fmt::format("node{}", &node - &nodes_[0]); }

  void Start(Node* node) {
    LogOptions log = {.directory = "log", .clock = &clock_, .file_system = node->disk.get()};
    log.max_write_bytes = log.max_record_bytes = 512 << 10;
    log.tuning.journal_bytes = 1 << 20;  // replicas discard entries early, which forces full copies
    ReplicaOptions options = network_.Node(NameOf(*node));
    node->coordinator =
        std::make_unique<RecordClient>(&record_, coordination_.Node(NameOf(*node)).coordinator);
    options.coordinator = node->coordinator.get();
    node->replica = Must(Replica::Open(log, options));
  }

  void Wait(absl::Duration time) {
    const absl::Duration end = clock_.Monotonic() + time;
    while (clock_.Monotonic() < end) {
      clock_.Advance(absl::Milliseconds(250));
      for (Node& node : nodes_) {
        if (node.replica.has_value()) REQUIRE(node.replica->log().RunMaintenance().ok());
      }
    }
  }

  Node* AwaitLeader() {
    for (int i = 0; i < 200; ++i) {
      for (Node& node : nodes_) {
        if (node.replica->AwaitLeadership(absl::Milliseconds(500)).ok()) return &node;
      }
    }
    for (Node& node : nodes_) WARN(NameOf(node) << ": " << node.replica->Describe().problem);
    FAIL("no leader was elected");
    return nullptr;
  }

  void Append(Node* node) {
    auto topic = node->replica->log().OpenTopic("t");
    if (!topic.ok()) return;
    const std::string value =
        fmt::format("<{}>{}", ++last_value_, std::string(RandomBelow(4) == 0 ? 50'000 : 0, 'x'));
    if (!topic->Append({.value = value}).ok()) return;
    acknowledged_.push_back(value.substr(0, value.find('>') + 1));
    ++stats.acknowledged;
    stats.leaders += std::exchange(last_leader_, node) == node ? 0 : 1;
  }

  void Step() {
    Node& node = nodes_[RandomBelow(nodes_.size())];
    const std::size_t what = RandomBelow(100);
    if (what < 60) {
      if (node.replica.has_value()) Append(&node);
    } else if (what < 80) {
      Wait(absl::Milliseconds(RandomBelow(5000)));
    } else if (what < 85) {
      Isolate(node);
    } else if (what < 90) {
      if (RandomBelow(4) != 0) network_.Heal();
      if (RandomBelow(4) != 0) coordination_.Heal();
    } else if (what < 94) {
      network_.Disturb(random_());
    } else if (what == 94) {
      LoseDisk(&node);
    } else if (!node.replica.has_value()) {
      Start(&node);
    } else {
      if (RandomBelow(2) == 0) node.disk->CutPower();
      node.replica.reset();
    }
  }

  void Operate() {
    const std::size_t what = RandomBelow(10);
    if (what < 2 && rolls_back_) return RollBack();
    for (Node& node : nodes_) {
      if (!node.replica.has_value() || !node.replica->log().CheckWritable().ok()) continue;
      if (what < 4) {
        stats.step_downs += node.replica->StepDown().ok() ? 1 : 0;
        return;
      }
      const auto keys =
          node.replica->log().OpenTopic("keys", {.cleanup_policy = CleanupPolicy::kCompact});
      if (!keys.ok()) return;
      if (!secrets_.empty() && what < 8) return Erase(&node, *keys);
      secrets_.push_back(std::to_string(++last_value_));
      static_cast<void>(keys->Append({.key = secrets_.back(), .value = SecretOf(secrets_.back())}));
      return;
    }
  }

  static std::string SecretOf(const std::string& key) { return "SECRET-" + key + "."; }

  void Erase(Node* leader, const Topic& keys) {
    if (!keys.Append({.key = secrets_.front()}).ok() || !keys.Compact().ok()) return;
    erased_.push_back(secrets_.front());
    secrets_.erase(secrets_.begin());
    ++stats.erasures;
    for (const ReplicaDescription& replica : leader->replica->Describe().replicas) {
      for (const Node& node : nodes_) {
        if (replica.is_in_sync && replica.name == NameOf(node)) CheckErased(node);
      }
    }
  }

  void CheckErased(const Node& node) const {
    for (const std::string& key : erased_) {
      CAPTURE(NameOf(node), key);
      CHECK(FilesContaining(node.disk.get(), SecretOf(key)) == "");
    }
  }

  // The coordinator fails over to a standby that lacks its last changes.
  void RollBack() {
    if (records_.empty()) return;
    records_.resize(records_.size() - RandomBelow(std::min<std::size_t>(records_.size(), 20)));
    if (records_.back().version == 0) return;
    record_.RollBack(records_.back());
    ++stats.rollbacks;
  }

  // Cuts a node off from the other nodes, the coordinator or both, or stops the coordinator.
  void Isolate(const Node& node) {
    const std::size_t what = RandomBelow(4);
    if (what < 2) network_.Isolate(NameOf(node));
    if (what > 0) coordination_.Isolate(NameOf(node));
    if (what < 3) return;
    for (const Node& each : nodes_) coordination_.Isolate(NameOf(each));
  }

  // Loses a disk only when another replica has all data, so first runs for a while without faults.
  // A rolled-back record that lists the lost replica would need an operator.
  void LoseDisk(Node* node) {
    if (rolls_back_) return;
    HealAll();
    Wait(absl::Seconds(40));
    node->replica.reset();
    node->disk = std::make_unique<MemoryFileSystem>();
    ++stats.lost_disks;
  }

  void HealAll() {
    network_.Heal();
    coordination_.Heal();
    for (Node& node : nodes_) {
      if (!node.replica.has_value()) Start(&node);
    }
  }

  static std::string Contents(Node* node) {
    std::string contents;
    auto consumer = node->replica->log().NewConsumer({.assignment = {{"t", 0}}});
    if (!consumer.ok()) return contents;
    ConsumerRecords records;
    do {
      REQUIRE(consumer->Poll({}, &records).ok());
      for (const RecordView& record : records) {
        contents += fmt::format("{}{} ", record.offset(), record.value().substr(0, 20));
      }
    } while (!records.empty());
    return contents;
  }

  std::mt19937_64 random_;
  ManualClock clock_;
  FaultNetwork network_{&clock_};
  FaultNetwork coordination_{&clock_};  // decides which nodes reach record_
  StoredRecord record_;
  std::vector<Coordinator::Entry> records_;  // after each step
  bool rolls_back_ = false;
  std::vector<Node> nodes_;
  std::vector<std::string> secrets_;  // the keys whose values are not erased yet
  std::vector<std::string> erased_;
  std::vector<std::string> acknowledged_;
  int last_value_ = 0;
  Node* last_leader_ = nullptr;
};

TEST_CASE("replicas lose no acknowledged record under random faults",
          "[replication][promise:failover]") {
  const uint64_t seeds = FromEnvironment("EVENTLOG_REPLICATION_SEEDS", 1000) / 20;
  const uint64_t first = FromEnvironment("EVENTLOG_SEED", 1);
  History::Stats all;
  for (uint64_t seed = first; seed <= first + seeds; ++seed) {
    INFO("EVENTLOG_SEED=" << seed);
    History history(seed);
    history.Run(200);
    history.Heal();
    all.acknowledged += history.stats.acknowledged;
    all.leaders += history.stats.leaders;
    all.lost_disks += history.stats.lost_disks;
    all.step_downs += history.stats.step_downs;
    all.erasures += history.stats.erasures;
    all.rollbacks += history.stats.rollbacks;
  }
  if (seeds < 10) return;
  CAPTURE(all.acknowledged, all.leaders);
  CHECK(all.acknowledged > 10 * static_cast<int>(seeds));
  CHECK(all.leaders > static_cast<int>(seeds));
  CHECK(all.lost_disks > 0);
  CHECK(all.step_downs > 0);
  CHECK(all.erasures > 0);
  CHECK(all.rollbacks > 0);
}

}  // namespace
}  // namespace eventlog::test
