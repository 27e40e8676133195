#include "support/lab/power_loss.h"

#include <memory>
#include <random>

#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"

namespace eventlog::test {
namespace {

using Survival = SimulatedDisk::Survival;
constexpr int kDeepest = 3;
constexpr uint64_t kCallsPerCrashAfterFault = 16;  // after a fault, one in this many calls crashes
constexpr uint64_t kRecoveriesPerEarlyCrash =
    4;  // one in this many recoveries is also crashed before Close

class PowerLossCampaign {
 public:
  PowerLossCampaign(const CrashOptions& options, CrashStats* stats)
      : options_(options), stats_(stats), rng_(options.seed) {}

  std::string Run(const Scenario& scenario);
  // Verifies the possible outcomes of a crash at this point.
  void CrashNow(const SimulatedDisk& disk, const Oracle& oracle, ManualClock* clock,
                const std::string& where);
  // Verifies one random outcome. `crash` determines which losses are allowed.
  void CrashOnce(const SimulatedDisk& disk, const Oracle& oracle, Crash crash, ManualClock* clock,
                 const std::string& where);
  const std::string& wrong() const { return wrong_; }
  uint64_t NextRandom() { return rng_(); }

 private:
  void Crashed(std::unique_ptr<SimulatedDisk> disk, Oracle oracle, Crash crash, ManualClock* now,
               const std::string& where, int depth);
  void CrashAt(const SimulatedDisk& disk, const Oracle& oracle, Crash crash, ManualClock* clock,
               const std::string& where, int depth);

  const CrashOptions options_;
  CrashStats* const stats_;
  std::mt19937_64 rng_;
  int64_t recovery_calls_ = 1;  // calls of the last recovery; range for the next nested crash
  std::string wrong_;           // first violation
};

std::string PowerLossCampaign::Run(const Scenario& scenario) {
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  ManualClock clock;
  Oracle oracle;
  Application application(&clock, options_.seed, [&](const Fact& fact) { oracle.Learn(fact); });
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    const std::string where = fmt::format("{}, seed {}, before call {}, {} of {}", scenario.name,
                                          options_.seed, call.number, call.name, call.path);
    application.Look();
    const bool crash = rng_() % static_cast<uint64_t>(options_.every) == 0;
    if (crash && wrong_.empty()) CrashNow(disk, oracle, &clock, where);
    return absl::OkStatus();
  });
  absl::Status status = application.Open(application.Options(&calls));
  if (status.ok()) status = scenario.run(&application);
  if (wrong_.empty()) CrashNow(disk, oracle, &clock, fmt::format("{}, at its end", scenario.name));
  calls.Heal();
  if (wrong_.empty() && !status.ok())
    return fmt::format("{}: {}", scenario.name, status.ToString());
  return wrong_;
}

void PowerLossCampaign::CrashNow(const SimulatedDisk& disk, const Oracle& oracle,
                                 ManualClock* clock, const std::string& where) {
  ++stats_->kills;
  Crashed(disk.AfterKill(), oracle, Crash::kKill, clock, where + ": a kill", 1);
  const auto cut = [&](Survival survival, const std::string& outcome) {
    ++stats_->power_losses;
    Crashed(disk.AfterPowerLoss(survival, rng_()), oracle, Crash::kPowerLoss, clock,
            where + ": " + outcome, 1);
  };
  cut(Survival::kNothing, "a power loss that drops all unsynced data");
  cut(Survival::kEverything, "a power loss that keeps all data");
  for (int i = 0; i < options_.random_outcomes; ++i) {
    cut(Survival::kSome, fmt::format("random power loss {}", i));
  }
}

void PowerLossCampaign::CrashOnce(const SimulatedDisk& disk, const Oracle& oracle, Crash crash,
                                  ManualClock* clock, const std::string& where) {
  if (wrong_.empty()) CrashAt(disk, oracle, crash, clock, where, kDeepest - 1);
}

// Recovers and verifies twice, because a second recovery must change nothing.
void PowerLossCampaign::Crashed(std::unique_ptr<SimulatedDisk> disk, Oracle oracle, Crash crash,
                                ManualClock* now, const std::string& where, int depth) {
  ManualClock clock;
  clock.AdvanceTo(now->Monotonic());
  clock.SetWall(now->Now());
  FaultFileSystem calls(disk.get());
  Application application(&clock, options_.seed + 1, [](const Fact&) {});
  const auto options = application.Options(&calls);
  if (depth < kDeepest) {
    const auto again_at = 1 + static_cast<int64_t>(rng_() % static_cast<uint64_t>(recovery_calls_));
    calls.Intercept([&, again_at](const FaultFileSystem::Call& call) {
      if (call.number == again_at && wrong_.empty()) {
        ++stats_->nested;
        CrashAt(*disk, oracle, crash, &clock,
                fmt::format("{}; again before call {}, {} of {}", where, call.number, call.name,
                            call.path),
                depth + 1);
      }
      return absl::OkStatus();
    });
  }
  const absl::Status opened = application.Open(options);
  calls.Heal();
  recovery_calls_ = calls.Count();
  std::string wrong = opened.ok() ? oracle.Verify(application.log(), crash, clock.Monotonic())
                                  : "recovery failed: " + opened.ToString();
  if (wrong.empty() && rng_() % kRecoveriesPerEarlyCrash == 0)
    wrong = VerifyRecovered(*disk, oracle, &clock);
  if (wrong.empty()) {
    const absl::Status again = application.Restart();
    wrong = again.ok() ? oracle.Verify(application.log(), Crash::kNone, clock.Monotonic())
                       : "the second recovery failed: " + again.ToString();
  }
  stats_->records_verified += oracle.records_verified();
  if (!wrong.empty() && wrong_.empty()) wrong_ = fmt::format("{}: {}", where, wrong);
}

// Verifies one random outcome. A kill after a power loss still allows that power loss's data loss.
void PowerLossCampaign::CrashAt(const SimulatedDisk& disk, const Oracle& oracle, Crash crash,
                                ManualClock* clock, const std::string& where, int depth) {
  if (rng_() % 4 == 0) {
    ++stats_->kills;
    return Crashed(disk.AfterKill(), oracle, crash, clock, where + ", a kill", depth);
  }
  ++stats_->power_losses;
  const auto survival = rng_() % 4 == 0 ? Survival::kNothing : Survival::kSome;
  Crashed(disk.AfterPowerLoss(survival, rng_()), oracle, Crash::kPowerLoss, clock,
          where + ", a power loss", depth);
}

// One run of a scenario in which one call fails.
class FailingRun {
 public:
  FailingRun(const Scenario& scenario, uint64_t seed, PowerLossCampaign* campaign)
      : scenario_(scenario),
        campaign_(campaign),
        application_(&clock_, seed, [this](const Fact& fact) { oracle_.Learn(fact); }) {}

  ~FailingRun() { calls_.Heal(); }

  // Runs the scenario and fails call number `failing` (0 for none). Returns the application's
  // status.
  absl::Status Work(int64_t failing);
  int64_t calls() const { return calls_.Count(); }
  // Reopens and uses the log that Work left. Returns the violation, if any.
  std::string ReopenAndContinue();
  const std::string& where() const { return where_; }

 private:
  absl::Status Before(const FaultFileSystem::Call& call);
  absl::Status Fail(const FaultFileSystem::Call& call);
  void CrashNow(const std::string& when) {
    application_.Look();
    campaign_->CrashOnce(disk_, oracle_, forgiven_, &clock_, where_ + when);
  }
  std::string Reopen();
  std::vector<TopicPartition> Everywhere();
  absl::Status AppendEverywhere();

  const Scenario& scenario_;
  PowerLossCampaign* const campaign_;
  SimulatedDisk disk_;
  FaultFileSystem calls_{&disk_};
  ManualClock clock_;
  Oracle oracle_;
  int64_t failing_ = 0;
  // A failed fsync may drop unwritten data from the page cache, so the log no longer trusts that
  // data. Until it is reopened, it may lose as much as in a power loss.
  Crash forgiven_ = Crash::kKill;
  bool lost_by_segment_ = false;  // if false, all data is in memory and Reopen loses nothing
  std::string where_;             // empty until a call has failed
  Application application_;
};

// Injects the failure: either arms the disk to fail this call, or returns an error directly.
absl::Status FailingRun::Fail(const FaultFileSystem::Call& call) {
  using Fault = FaultFileSystem::Fault;
  constexpr Fault kFaults[] = {Fault::kIoError, Fault::kDiskFull, Fault::kTooManyOpenFiles};
  constexpr const char* kNames[] = {"fails", "finds a full disk", "finds too many open files"};
  const auto say = [&](const char* how) {
    where_ = fmt::format("{}, call {}, {} of {}, {}", scenario_.name, call.number, call.name,
                         call.path, how);
  };
  const uint64_t random_value = campaign_->NextRandom();
  if (call.name == "SyncData") {
    disk_.FailNextSync(random_value % 2 == 0 ? Survival::kNothing : Survival::kSome, random_value);
    forgiven_ = Crash::kPowerLoss;
    lost_by_segment_ = call.path.find("/journal/") == call.path.npos;
    say(random_value % 2 == 0 ? "loses all its data" : "loses some data");
    return absl::OkStatus();
  }
  if (call.name == "WriteAt" && random_value % 2 == 0) {
    disk_.FailNextWrite(static_cast<int64_t>(random_value % 9000));
    say("writes only a prefix");
    return absl::OkStatus();
  }
  say(kNames[random_value % 3]);
  return FaultFileSystem::ErrorOf(kFaults[random_value % 3], call);
}

absl::Status FailingRun::Before(const FaultFileSystem::Call& call) {
  if (call.number == failing_) return Fail(call);
  if (!where_.empty() && campaign_->NextRandom() % kCallsPerCrashAfterFault == 0) {
    CrashNow(fmt::format("; before call {}, {} of {}", call.number, call.name, call.path));
  }
  return absl::OkStatus();
}

absl::Status FailingRun::Work(int64_t failing) {
  failing_ = failing;
  calls_.Intercept([this](const FaultFileSystem::Call& call) { return Before(call); });
  absl::Status status = application_.Open(application_.Options(&calls_));
  if (status.ok()) status = scenario_.run(&application_);
  where_ += "; the application got " + status.ToString();
  return status;
}

// Everything that Reopen recovers must be durable. If the log has not failed, this only opens the
// topics, including one whose creation returned an error after it was committed.
std::string FailingRun::Reopen() {
  const ErrorReason why = ReasonOf(application_.Maintain(absl::ZeroDuration()));
  const absl::Status reopened = why == ErrorReason::kClosed
                                    ? application_.Open(application_.Options(&calls_))
                                    : application_.Reopen();
  if (!reopened.ok()) return reopened.ToString();
  if (why != ErrorReason::kClosed && why != ErrorReason::kPoisoned) return "";
  const Crash crash = lost_by_segment_ ? Crash::kPowerLoss : Crash::kNone;
  std::string wrong = oracle_.Verify(application_.log(), crash, clock_.Monotonic());
  forgiven_ = Crash::kKill;  // only now does the oracle know what the failed fsync has lost
  return wrong.empty() ? VerifyRecovered(disk_, oracle_, &clock_) : wrong;
}

std::vector<TopicPartition> FailingRun::Everywhere() {
  std::vector<TopicPartition> places;
  const std::vector<std::string> topics = application_.log()->ListTopics().value();
  for (const std::string& name : topics) {
    const auto partitions = application_.log()->DescribeTopic(name)->partitions.size();
    for (std::size_t i = 0; i < partitions; ++i) places.push_back({name, static_cast<int32_t>(i)});
  }
  return places;
}

absl::Status FailingRun::AppendEverywhere() {
  for (const TopicPartition& place : Everywhere()) {
    EVENTLOG_RETURN_IF_ERROR(application_.Append(place, 600));
  }
  return application_.Maintain(absl::Minutes(2));
}

std::string FailingRun::ReopenAndContinue() {
  CrashNow("; after the scenario");
  if (std::string wrong = Reopen(); !wrong.empty()) return "Reopen: " + wrong;
  CrashNow("; reopened");
  if (const absl::Status written = application_.Write(Everywhere(), 100); !written.ok()) {
    return "a write after Reopen failed: " + written.ToString();
  }
  CrashNow("; reopened and written to");
  if (const absl::Status appended = AppendEverywhere(); !appended.ok()) {
    return "an append after Reopen failed: " + appended.ToString();
  }
  CrashNow("; reopened and appended to");
  calls_.Heal();
  return "";
}

}  // namespace

std::string VerifyRecovered(const SimulatedDisk& disk, const Oracle& oracle, ManualClock* clock) {
  for (const Crash crash : {Crash::kKill, Crash::kPowerLoss}) {
    const auto left = crash == Crash::kKill ? disk.AfterKill()
                                            : disk.AfterPowerLoss(Survival::kNothing, /*seed=*/0);
    Application application(clock, /*seed=*/1, [](const Fact&) {});
    const absl::Status opened = application.Open(application.Options(left.get()));
    const std::string wrong =
        opened.ok() ? Oracle(oracle).Verify(application.log(), Crash::kNone, clock->Monotonic())
                    : "recovery failed: " + opened.ToString();
    if (wrong.empty()) continue;
    return fmt::format("{} right after the recovery: {}",
                       crash == Crash::kKill ? "a kill" : "a power loss", wrong);
  }
  return "";
}

std::string CrashEverywhere(const Scenario& scenario, const CrashOptions& options,
                            CrashStats* stats) {
  return PowerLossCampaign(options, stats).Run(scenario);
}

std::string FailAndCrashEverywhere(const Scenario& scenario, const CrashOptions& options,
                                   CrashStats* stats) {
  PowerLossCampaign campaign(options, stats);
  FailingRun first(scenario, options.seed, &campaign);
  if (const absl::Status status = first.Work(/*failing=*/0); !status.ok()) {
    return fmt::format("{}: {}", scenario.name, status.ToString());
  }
  for (int64_t failing = 1; failing <= first.calls(); ++failing) {
    if (campaign.NextRandom() % static_cast<uint64_t>(options.every) != 0) continue;
    ++stats->fault_points;
    FailingRun run(scenario, options.seed, &campaign);
    run.Work(failing).IgnoreError();  // the injected failure may surface here
    const std::string wrong = run.ReopenAndContinue();
    if (!campaign.wrong().empty()) return campaign.wrong();
    if (!wrong.empty()) return fmt::format("{}, seed {}: {}", run.where(), options.seed, wrong);
  }
  return "";
}

}  // namespace eventlog::test
