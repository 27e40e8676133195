// Runs a source, a log and a sink under random faults: task calls fail before or after taking
// effect, connectors restart, and the log's machine loses power.
#include <map>
#include <random>
#include <string>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

class RandomHistory {
 public:
  explicit RandomHistory(uint64_t seed) : random_(seed) {
    target_.offsets.emplace();
    const Fault fault = [this](std::string_view call, bool /*done*/) {
      return fails_ && Below(8) == 0 ? absl::UnavailableError(std::string(call) + " failed")
                                     : absl::OkStatus();
    };
    target_.fault = fault;
    origin_.fault = fault;
  }

  void Run() {
    for (int round = 0; round < 30; ++round) {
      Open();
      origin_.end += Below(40);
      for (int i = Below(4); i > 0; --i) {
        static_cast<void>((Below(2) == 0 ? source_ : sink_).CatchUp(absl::Seconds(Below(5))));
      }
      if (Below(3) == 0) sink_ = Connector();
      if (Below(3) == 0) source_ = Connector();
      if (Below(3) == 0) {
        disk_.CutPower();
        log_ = Log();
      }
    }
    fails_ = false;
    Open();
    REQUIRE(source_.CatchUp(absl::Hours(1)) == absl::OkStatus());
    REQUIRE(sink_.CatchUp(absl::Hours(1)) == absl::OkStatus());
  }

  // Checks that each number arrived once, and in order within its key.
  void Check() const {
    CHECK(target_.rows.size() == static_cast<std::size_t>(origin_.end));
    std::map<std::string, int> last;
    for (const Record& row : target_.rows) {
      const int value = std::stoi(*row.value);
      const auto [at, is_first] = last.emplace(*row.key, value);
      CHECK(value == (is_first ? std::stoi(*row.key) : at->second + 10));
      at->second = value;
    }
  }

 private:
  int Below(int end) { return std::uniform_int_distribution(0, end - 1)(random_); }

  // Reopens the log and restarts the connectors if they are not running.
  void Open() {
    if (log_.cluster_id().empty()) {
      log_ = *Log::Open({.directory = "log", .clock = &clock_, .file_system = &disk_});
      REQUIRE(log_.OpenTopic("numbers", {.partitions = 3}).ok());
    }
    if (source_.Describe().state == ConnectorDescription::State::kClosed) {
      source_ = *Connector::Start(log_, std::make_unique<OriginTask>(&origin_), {.name = "source"});
    }
    if (sink_.Describe().state == ConnectorDescription::State::kClosed) {
      sink_ = *Connector::Start(
          log_, std::make_unique<TargetTask>(&target_),
          {.name = "sink", .topics = {"numbers"}, .max_poll_records = 1 + Below(20)});
    }
  }

  std::mt19937_64 random_;
  ManualClock clock_;
  MemoryFileSystem disk_;
  Origin origin_;
  Target target_;
  bool fails_ = true;
  Log log_;
  Connector source_;
  Connector sink_;
};

TEST_CASE("connectors deliver each record once and in order under random faults", "[once]") {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    INFO("seed " << seed);
    RandomHistory history(seed);
    history.Run();
    history.Check();
  }
}

}  // namespace
}  // namespace eventlog::test
