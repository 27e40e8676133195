// ./dev torture: runs all campaigns with equal time until the time is up. A campaign runs in short
// slices ("shares"), each in its own process and with the next seed.
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "base/assert.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "support/child_report.h"
#include "support/lab/compaction_history.h"
#include "support/lab/damage.h"
#include "support/lab/ext4_power_loss.h"
#include "support/lab/failovers.h"
#include "support/lab/kills.h"
#include "support/lab/mixed_backups.h"
#include "support/lab/mixed_points.h"
#include "support/lab/power_loss.h"
#include "support/lab/produce_history.h"
#include "support/lab/random_history.h"
#include "support/lab/scenarios.h"
#include "support/lab/shared_memory.h"
#include "support/memory_directory.h"
#include "system/modes/campaign.h"
#include "system/syscalls/syscall_faults.h"

namespace eventlog::test {
namespace {

constexpr char kSkipped[] = "is skipped: ";
constexpr absl::Duration kBetweenReports = absl::Seconds(10);
constexpr unsigned kLongestShareSeconds = 600;  // a longer slice is considered hung

struct Stats {
  int64_t simulated_power_cuts = 0;
  int64_t fault_points = 0;
  int64_t sigkills = 0;
  int64_t corruptions = 0;
  int64_t ext4_cuts = 0;
  int64_t backups = 0;
  int64_t failovers = 0;
  int64_t mode_faults = 0;
  modes::Coverage mode_coverage;
};

struct Place {
  std::string memory;
  std::string disk;
};

struct Campaign {
  const char* name;
  const char* unit;
  int64_t Stats::* counted;
  // Runs one slice of about a second. Returns the violation, or an empty string.
  std::string (*run)(uint64_t seed, const Place& place, Stats* stats);

  uint64_t shares = 0;
  absl::Duration took = absl::ZeroDuration();
  int64_t count = 0;
  bool stopped = false;  // it found a violation, or cannot run on this machine
};

const Scenario& ScenarioOf(uint64_t seed) { return Scenarios()[seed % Scenarios().size()]; }

std::string CrashScenario(uint64_t seed, const Place&, Stats* stats) {
  CrashStats found;
  std::string wrong = CrashEverywhere(ScenarioOf(seed), {.seed = seed, .every = 16}, &found);
  if (wrong.empty()) {
    wrong = FailAndCrashEverywhere(ScenarioOf(seed), {.seed = seed, .every = 100}, &found);
  }
  stats->simulated_power_cuts += found.power_losses;
  stats->fault_points += found.fault_points;
  return wrong;
}

std::string CrashHistory(uint64_t seed, const Place&, Stats* stats) {
  RandomHistory history(seed);
  std::string wrong = history.Run(/*crashes=*/6, /*operations=*/40);
  stats->simulated_power_cuts += history.stats().power_losses;
  return wrong;
}

std::string CrashCompaction(uint64_t seed, const Place&, Stats* stats) {
  CompactionHistory history(seed);
  std::string wrong = history.Run(/*crashes=*/6, /*operations=*/60);
  stats->simulated_power_cuts += history.stats().power_losses;
  return wrong;
}

// Runs mostly on tmpfs for speed. A real disk and a new log expose different crash points.
std::string Kill(uint64_t seed, const Place& place, Stats* stats) {
  const bool disk = seed % 16 == 0;
  KillStats found;
  std::string wrong =
      RunKills({.directory = fmt::format("{}/kills-{}", disk ? place.disk : place.memory, seed),
                .seed = seed,
                .kills = seed % 4 == 0 ? 5 : 50,
                .threads = seed % 3 == 0},
               &found);
  stats->sigkills += found.kills;
  return wrong;
}

// Takes backups while processes compact, expire and delete records until they are killed.
std::string BackUp(uint64_t seed, const Place& place, Stats* stats) {
  KillStats found;
  std::string wrong = RunKills({.directory = fmt::format("{}/backups-{}", place.memory, seed),
                                .seed = seed,
                                .kills = 15,
                                .threads = seed % 3 == 0,
                                .backups = true},
                               &found);
  stats->sigkills += found.kills;
  stats->backups += found.backups;
  return wrong;
}

#ifdef EVENTLOG_HAS_MIXED_LOAD
std::string CrashProducers(uint64_t seed, const Place&, Stats* stats) {
  constexpr int kCrashes = 20;
  stats->simulated_power_cuts += kCrashes;
  return RunProduceHistory(seed, kCrashes);
}

std::string BackUpUnderMixedLoad(uint64_t seed, const Place& place, Stats* stats) {
  MixedBackupStats found;
  std::string wrong = RunMixedBackups(
      {.directory = fmt::format("{}/cuts-{}", seed % 4 == 0 ? place.disk : place.memory, seed),
       .seed = seed,
       .backups = 25},
      &found);
  stats->backups += found.backups;
  return wrong;
}

std::string RestorePoints(uint64_t seed, const Place& place, Stats* stats) {
  MixedPointStats found;
  std::string wrong = RunMixedPoints(
      {.directory = fmt::format("{}/points-{}", seed % 4 == 0 ? place.disk : place.memory, seed),
       .seed = seed,
       .restores = 20},
      &found);
  stats->backups += found.restores;
  stats->sigkills += found.writer_kills + found.backup_kills;
  return wrong;
}
#endif

#ifdef EVENTLOG_HAS_MODES
std::string CombineFeatures(uint64_t seed, const Place& place, Stats* stats) {
  const auto plan = modes::Plan::FromSeed(
      seed, fmt::format("{}/modes-{}", seed % 4 == 0 ? place.disk : place.memory, seed));
  // Until every combination is checked, most plans that would check no new one are skipped.
  const modes::Coverage& coverage = stats->mode_coverage;
  if (seed % 13 != 0 && !coverage.IsComplete() && !coverage.IsExtendedBy(plan)) return "";
  stats->mode_faults += std::ssize(plan.faults);
  return modes::RunCampaign(plan, &stats->mode_coverage);
}
#endif

std::string KillOwners(uint64_t seed, const Place& place, Stats* stats) {
  FailoverStats found;
  const std::string& parent = seed % 3 == 0 ? place.disk : place.memory;
  std::string wrong =
      RunFailovers({.directory = fmt::format("{}/shared-{}", parent, seed), .seed = seed}, &found);
  stats->sigkills += found.kills;
  stats->failovers += found.failovers;
  return wrong;
}

std::string CrashExt4(uint64_t seed, const Place& place, Stats* stats) {
  Ext4Stats found;
  std::string wrong =
      RunExt4PowerLosses({.directory = place.memory, .seed = seed, .cuts = 30}, &found);
  stats->ext4_cuts += found.cuts;
  if (found.damaged > 0) {
    fmt::print(stderr,
               "ext4, seed {}: the kernel reports that a power loss corrupted ext4 itself\n", seed);
  }
  return found.possible || wrong.empty() ? wrong : std::string(kSkipped) + wrong;
}

std::string FailCalls(uint64_t seed, const Place& place, Stats* stats) {
  setenv("TMPDIR", place.memory.c_str(), 1);
  SyscallFigures found;
  std::string wrong = FailEverySystemCall(ScenarioOf(seed), {.seed = seed, .every = 40}, &found);
  stats->fault_points += found.points;
  return wrong;
}

std::string DamageFiles(uint64_t seed, const Place&, Stats* stats) {
  DamageStats found;
  std::string wrong = RunDamage({.seed = seed}, &found);
  stats->corruptions += found.corruptions;
  return wrong;
}

std::vector<Campaign> Campaigns() {
  return {
      {"scenarios", "simulated power cuts", &Stats::simulated_power_cuts, CrashScenario},
      {"histories", "simulated power cuts", &Stats::simulated_power_cuts, CrashHistory},
      {"compaction", "simulated power cuts", &Stats::simulated_power_cuts, CrashCompaction},
      {"faults", "fault points", &Stats::fault_points, FailCalls},
      {"kills", "SIGKILLs", &Stats::sigkills, Kill},
      {"backups", "backups", &Stats::backups, BackUp},
#ifdef EVENTLOG_HAS_MIXED_LOAD
      {"produce", "simulated crashes", &Stats::simulated_power_cuts, CrashProducers},
      {"cuts", "backups", &Stats::backups, BackUpUnderMixedLoad},
      {"points", "restores", &Stats::backups, RestorePoints},
#endif
#ifdef EVENTLOG_HAS_MODES
      {"modes", "faults", &Stats::mode_faults, CombineFeatures},
#endif
      {"shared", "failovers", &Stats::failovers, KillOwners},
      {"damage", "corruptions", &Stats::corruptions, DamageFiles},
      {"ext4", "ext4 cuts", &Stats::ext4_cuts, CrashExt4},
  };
}

volatile sig_atomic_t interrupted = 0;

class Torture {
 public:
  Torture(uint64_t seed, std::vector<Campaign> campaigns)
      : seed_(seed), campaigns_(std::move(campaigns)) {
    const char* const commit = getenv("EVENTLOG_COMMIT");
    if (commit != nullptr) commit_ = commit;
    const char* const temporary = getenv("TMPDIR");
    place_.disk = MakeDirectory(temporary != nullptr ? temporary : "/tmp");
    const std::optional<std::string> memory = MemoryDirectory();
    place_.memory = memory.has_value() ? MakeDirectory(*memory) : place_.disk;
  }

  // Returns the number of violations.
  int Run(absl::Duration time);
  std::string Json() const;

 private:
  static std::string MakeDirectory(const std::string& parent);
  Campaign* Next();
  void RunShare(Campaign* campaign);
  void Report(const Campaign& campaign, uint64_t seed, const std::string& wrong);
  std::string Progress() const;
  void PrintTable() const;

  const uint64_t seed_;
  std::string commit_ = "unknown";
  Place place_;
  std::vector<Campaign> campaigns_;
  SharedMemory<Stats> stats_;  // updated by the child processes
  int violations_ = 0;
  absl::Duration took_ = absl::ZeroDuration();
};

std::string Torture::MakeDirectory(const std::string& parent) {
  std::string path = parent + "/eventlog-torture-XXXXXX";
  EVENTLOG_ASSERT(mkdtemp(path.data()) != nullptr);
  return path;
}

// Returns the campaign that has run for the shortest time.
Campaign* Torture::Next() {
  Campaign* next = nullptr;
  for (Campaign& campaign : campaigns_) {
    if (campaign.stopped || (next != nullptr && next->took <= campaign.took)) continue;
    next = &campaign;
  }
  return next;
}

void Torture::RunShare(Campaign* campaign) {
  const absl::Duration start = Clock::System()->Monotonic();
  const uint64_t seed = seed_ + campaign->shares++;
  const int64_t before = (*stats_).*campaign->counted;
  const std::string wrong = ReportOfChild([&] {
    alarm(kLongestShareSeconds);
    return campaign->run(seed, place_, &*stats_);
  });
  campaign->count += (*stats_).*campaign->counted - before;
  campaign->took += Clock::System()->Monotonic() - start;
  if (!wrong.empty()) Report(*campaign, seed, wrong);
  campaign->stopped = !wrong.empty();
}

void Torture::Report(const Campaign& campaign, uint64_t seed, const std::string& wrong) {
  if (wrong.starts_with(kSkipped)) {
    fmt::print("{} {}\n", campaign.name, wrong);
    return;
  }
  ++violations_;
  fmt::print(
      "VIOLATION in {}, seed {}, commit {}: {}\n"
      "  again: ./dev torture --only {} --seed {} --seconds 1\n",
      campaign.name, seed, commit_, wrong, campaign.name, seed);
}

std::string Torture::Progress() const {
  const Stats& now = *stats_;
  return fmt::format(
      "{:.0f} s: {} simulated power cuts, {} fault points, {} SIGKILLs, {} corruptions, "
      "{} ext4 cuts, {} backups, {} failovers, {} violations",
      absl::ToDoubleSeconds(took_), now.simulated_power_cuts, now.fault_points, now.sigkills,
      now.corruptions, now.ext4_cuts, now.backups, now.failovers, violations_);
}

void Torture::PrintTable() const {
  fmt::print("{:<10} {:>7} {:>8}\n", "campaign", "shares", "seconds");
  for (const Campaign& campaign : campaigns_) {
    fmt::print("{:<10} {:>7} {:>8.1f}  {} {}\n", campaign.name, campaign.shares,
               absl::ToDoubleSeconds(campaign.took), campaign.count, campaign.unit);
  }
#ifdef EVENTLOG_HAS_MODES
  if (stats_->mode_faults > 0) fmt::print("{}", stats_->mode_coverage.ToString());
#endif
}

int Torture::Run(absl::Duration time) {
  const absl::Duration start = Clock::System()->Monotonic();
  absl::Duration told = absl::ZeroDuration();
  fmt::print("seed {}, commit {}\n", seed_, commit_);
  while (interrupted == 0 && took_ < time) {
    Campaign* const next = Next();
    if (next == nullptr) break;
    RunShare(next);
    took_ = Clock::System()->Monotonic() - start;
    if (took_ - told >= kBetweenReports) {
      told = took_;
      fmt::print("{}\n", Progress());
    }
    fflush(stdout);
  }
  PrintTable();
  fmt::print("{}; seed {}, commit {}\n", Progress(), seed_, commit_);
  for (const std::string& left : {place_.memory, place_.disk}) {
    if (violations_ == 0) std::filesystem::remove_all(left);
    std::error_code not_empty;
    std::filesystem::remove(left, not_empty);
    if (not_empty) fmt::print("what was found lies in {}\n", left);
  }
  return violations_;
}

std::string Torture::Json() const {
  const Stats& now = *stats_;
  return fmt::format(
      "{{\n  \"simulated_power_cuts\": {},\n  \"fault_points\": {},\n  \"sigkills\": {},\n"
      "  \"corruptions\": {},\n  \"ext4_cuts\": {},\n  \"backups\": {},\n  \"take_overs\": {},\n"
      "  \"violations\": {},\n  \"seed\": {},\n  \"commit\": \"{}\",\n  \"seconds\": {:.1f}\n}}\n",
      now.simulated_power_cuts, now.fault_points, now.sigkills, now.corruptions, now.ext4_cuts,
      now.backups, now.failovers, violations_, seed_, commit_, absl::ToDoubleSeconds(took_));
}

int Main(int argc, char** argv) {
  double seconds = 60;
  uint64_t seed = 1;
  std::string json;
  std::string only;
  std::vector<Campaign> campaigns = Campaigns();
  std::vector<std::string> names;
  for (const Campaign& campaign : campaigns) names.emplace_back(campaign.name);
  CLI::App app(
      "Injects crashes, kills, I/O faults and corruption into logs, and verifies the results.");
  app.name("torture");
  app.add_option("--seconds", seconds, "how long to run")
      ->capture_default_str()
      ->check(CLI::Range(0.1, 1e7));
  app.add_option("--seed", seed, "seed for the first run of each campaign")
      ->capture_default_str()
      ->check(CLI::NonNegativeNumber);
  app.add_option("--json", json, "file to write the statistics to");
  app.add_option("--only", only, "run only this campaign")->check(CLI::IsMember(names));
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  std::ofstream stats;
  if (!json.empty()) {
    stats.open(json);
    if (!stats) {
      fmt::print(stderr, "torture: cannot write {}: {}\n", json, strerror(errno));
      return 2;
    }
  }
  if (!only.empty()) {
    std::erase_if(campaigns, [&](const Campaign& campaign) { return only != campaign.name; });
  }
  signal(SIGINT, [](int) { interrupted = 1; });  // the current slice still finishes
  Torture torture(seed, std::move(campaigns));
  const int violations = torture.Run(absl::Seconds(seconds));
  if (stats.is_open()) stats << torture.Json();
  return violations == 0 ? 0 : 1;
}

}  // namespace
}  // namespace eventlog::test

// Only running out of memory throws here, which terminates the process.
// NOLINTNEXTLINE(bugprone-exception-escape)
int main(int argc, char** argv) { return eventlog::test::Main(argc, argv); }
