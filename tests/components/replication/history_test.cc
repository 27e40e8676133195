// Random histories of real replicas with simulated disks, an unreliable network and virtual time.
// No acknowledged record may be lost, and all replicas must end with the same log.
#include <map>
#include <optional>
#include <random>
#include <utility>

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
    for (Node& node : nodes_) Start(&node);
  }

  void Run(int steps) {
    for (int i = 0; i < steps; ++i) Step();
  }

  // Ends all faults. All replicas must then be identical and have every acknowledged record.
  void Heal() {
    HealAll();
    Node* const leader = AwaitLeader();
    auto topic = Must(leader->replica->log().OpenTopic("t"));
    REQUIRE(topic.Append({.value = "healed"}).ok());
    const std::string contents = Contents(leader);
    for (const std::string& value : acknowledged_) {
      INFO("lost " << value);
      REQUIRE(contents.find(value) != std::string::npos);
    }
    for (Node& node : nodes_) {
      for (int i = 0; i < 100 && Contents(&node) != contents; ++i) Wait(absl::Seconds(1));
      CHECK(Contents(&node) == contents);
    }
  }

  // Event counts, which prove that the histories exercise these cases.
  struct Stats {
    int acknowledged = 0;
    int leaders = 0;
    int lost_disks = 0;
  };
  Stats stats;

 private:
  struct Node {
    std::unique_ptr<MemoryFileSystem> disk = std::make_unique<MemoryFileSystem>();
    std::optional<Replica> replica = {};
  };

  std::size_t RandomBelow(std::size_t below) { return random_() % below; }
  std::string NameOf(const Node& node) const { return fmt::format("node{}", &node - &nodes_[0]); }

  void Start(Node* node) {
    LogOptions log = {.directory = "log", .clock = &clock_, .file_system = node->disk.get()};
    log.max_write_bytes = log.max_record_bytes = 512 << 10;
    log.tuning.journal_bytes = 1 << 20;  // replicas discard entries early, which forces full copies
    auto replica = Must(Replica::Open(log, network_.Node(NameOf(*node))));
    node->replica = std::move(replica);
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
      network_.Isolate(NameOf(node));
    } else if (what < 90) {
      network_.Heal();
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

  // Loses a disk only when another replica has all data, so first runs for a while without faults.
  void LoseDisk(Node* node) {
    HealAll();
    Wait(absl::Seconds(40));
    node->replica.reset();
    node->disk = std::make_unique<MemoryFileSystem>();
    ++stats.lost_disks;
  }

  void HealAll() {
    network_.Heal();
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
  std::vector<Node> nodes_;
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
  }
  if (seeds < 10) return;
  CAPTURE(all.acknowledged, all.leaders, all.lost_disks);
  CHECK(all.acknowledged > 10 * static_cast<int>(seeds));
  CHECK(all.leaders > static_cast<int>(seeds));
  CHECK(all.lost_disks > 0);
}

}  // namespace
}  // namespace eventlog::test
