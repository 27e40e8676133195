// Reads a log externally before each file system call of its application. Any call may be the last
// before a kill or a power loss, after which a reader must see what the recovery will find.
// EVENTLOG_CRASH_SEED=N starts with another seed, and EVENTLOG_CRASH_EVERY=1 crashes at every call.
#include <memory>
#include <random>
#include <string>

#include "core/inspect/external_reader.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/random_work.h"
#include "support/lab/scenarios.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

class ObservedLog {
 public:
  explicit ObservedLog(uint64_t seed)
      : dice_(seed),
        every_(FromEnvironment("EVENTLOG_CRASH_EVERY", 160)),
        application_(&clock_, seed, [this](const Fact& fact) { oracle_.Learn(fact); }),
        external_reader_(&disk_, [this](const Fact& fact) { oracle_.Learn(fact); }),
        subscriber_(&disk_, [this](const Fact& fact) {
          oracle_.Learn(fact);
          read_ += fact.kind == Fact::Kind::kRead ? 1 : 0;
        }) {
    calls_.Intercept([this](const FaultFileSystem::Call& call) {
      if (wrong_.empty()) Observe(fmt::format("before call {}, {}", call.number, call.path));
      return absl::OkStatus();
    });
  }
  ~ObservedLog() { calls_.Heal(); }

  // Returns a description of the first problem, or an empty string.
  template <typename Work>
  std::string Run(Work work) {
    absl::Status status = application_.Open(application_.Options(&calls_));
    if (status.ok()) status = work(&application_);
    if (wrong_.empty()) Observe("at the end");
    return wrong_.empty() && !status.ok() ? status.ToString() : wrong_;
  }
  std::mt19937_64* dice() { return &dice_; }
  int crashes() const { return crashes_; }
  int read() const { return read_; }  // records read by the subscriber

 private:
  void Observe(const std::string& when) {
    wrong_ = subscriber_.Follow();
    if (wrong_.empty() && dice_() % every_ == 0) {
      application_.Look();
      wrong_ = external_reader_.Look(application_);
      if (wrong_.empty()) wrong_ = Crashed(disk_.AfterKill(), Crash::kKill);
      for (const auto survival :
           {SimulatedDisk::Survival::kNothing, SimulatedDisk::Survival::kSome}) {
        if (!wrong_.empty()) break;
        wrong_ = Crashed(disk_.AfterPowerLoss(survival, dice_()), Crash::kPowerLoss);
      }
    }
    if (!wrong_.empty()) wrong_ = when + ": " + wrong_;
  }

  // Recovers the crashed disk while a reader observes it.
  std::string Crashed(std::unique_ptr<SimulatedDisk> left, Crash crash) {
    ++crashes_;
    Oracle oracle = oracle_;
    ManualClock clock;
    clock.AdvanceTo(clock_.Monotonic());
    clock.SetWall(clock_.Now());
    FaultFileSystem calls(left.get());
    Application recovered(&clock, /*seed=*/1, [](const Fact&) {});
    ExternalReader external_reader(left.get(), [&](const Fact& fact) { oracle.Learn(fact); });
    std::string wrong = external_reader.Look(recovered);
    calls.Intercept([&](const FaultFileSystem::Call& call) {
      if (!wrong.empty() || dice_() % 8 != 0) return absl::OkStatus();
      wrong = external_reader.Look(recovered);
      if (!wrong.empty()) wrong = fmt::format("call {}, {}: {}", call.number, call.path, wrong);
      return absl::OkStatus();
    });
    const absl::Status opened = recovered.Open(recovered.Options(&calls));
    calls.Heal();
    if (wrong.empty() && !opened.ok()) wrong = opened.ToString();
    if (wrong.empty()) wrong = external_reader.Compare(recovered);
    if (wrong.empty()) wrong = oracle.Verify(recovered.log(), crash, clock.Monotonic());
    if (wrong.empty()) return "";
    return (crash == Crash::kKill ? "a kill: " : "a power loss: ") + wrong;
  }

  std::mt19937_64 dice_;
  const uint64_t every_;
  SimulatedDisk disk_;
  FaultFileSystem calls_{&disk_};
  ManualClock clock_;
  Oracle oracle_;
  Application application_;
  ExternalReader external_reader_;
  Subscriber subscriber_;
  std::string wrong_;  // the first problem found
  int crashes_ = 0;
  int read_ = 0;
};

TEST_CASE("a read-only log sees the same records as the writer, and none that a crash can lose",
          "[inspect][promise:tool-shows-all]") {
  const uint64_t seed = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  int crashes = 0;
  int read = 0;
  for (const Scenario& scenario : Scenarios()) {
    ObservedLog log(seed);
    const std::string wrong = log.Run(scenario.run);
    if (!wrong.empty()) FAIL_CHECK(scenario.name << ", seed " << seed << ", " << wrong);
    crashes += log.crashes();
    read += log.read();
  }
  CHECK(crashes > 0);
  CHECK(read > 0);
}

TEST_CASE("a read-only log sees only crash-safe, complete data during a random workload",
          "[inspect]") {
  const uint64_t first = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  for (uint64_t seed = first; seed < first + 3; ++seed) {
    ObservedLog log(seed);
    const std::string wrong = log.Run([&log](Application* application) {
      RandomWork work(application, log.dice());
      absl::Status status = work.MakeTopics();
      for (int i = 0; i < 60 && status.ok(); ++i) status = work.Operate();
      return status;
    });
    if (!wrong.empty()) FAIL("seed " << seed << ", " << wrong);
  }
}

}  // namespace
}  // namespace eventlog::test
