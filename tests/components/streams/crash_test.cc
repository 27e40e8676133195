// Tests exactly-once processing across crashes and disk errors. EVENTLOG_STREAMS_EVERY=1 simulates
// a crash before every file system call, and EVENTLOG_STREAMS_SEED=N selects different input.
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "components/streams/whole_program.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/environment.h"
#include "support/lab/simulated_disk.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

const absl::Time kBegin = absl::FromUnixSeconds(946'684'800);  // ManualClock's start time
constexpr int32_t kPartitions = 3;

// With a manual clock, the application has no threads, so runs are deterministic.
LogOptions SmallLog(FileSystem* disk, Clock* clock) {
  LogOptions options = {.directory = "log", .clock = clock, .file_system = disk};
  options.max_write_bytes = 512 << 10;
  options.max_record_bytes = 32 << 10;
  options.tuning.journal_bytes = 1 << 20;
  return options;
}

Results Undisturbed(const Input& input, bool is_backlog = false) {
  SimulatedDisk disk;
  ManualClock clock;
  WholeRun run(input, kPartitions);
  REQUIRE(run.Run(SmallLog(&disk, &clock), is_backlog).ok());
  Results results = run.Read();
  REQUIRE(results.size() ==
          WholeProgram::kOperators + results.count("late"));  // every operator has results
  return results;
}

struct Crash {
  std::string where;
  std::unique_ptr<SimulatedDisk> disk;
};

// Runs the application, and returns the disk states that a crash would leave before a random sample
// of file system calls.
std::vector<Crash> CrashesOf(const Input& input, int32_t threads, Clock* clock, uint64_t seed) {
  const uint64_t every = FromEnvironment("EVENTLOG_STREAMS_EVERY", 50);
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  std::mutex mutex;
  Rng dice(seed);
  std::vector<Crash> crashes;
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    const std::lock_guard lock(mutex);
    if (dice.Below(every) != 0) return absl::OkStatus();
    const auto where = fmt::format("before call {}, {} of {}", call.number, call.name, call.path);
    using Survival = SimulatedDisk::Survival;
    crashes.push_back({where + ", a kill", disk.AfterKill()});
    crashes.push_back({where + ", power loss", disk.AfterPowerLoss(Survival::kNothing, 1)});
    crashes.push_back(
        {where + ", a torn write", disk.AfterPowerLoss(Survival::kSome, dice.Next())});
    return absl::OkStatus();
  });
  WholeRun run(input, kPartitions, threads);
  REQUIRE(run.Run(SmallLog(&calls, clock), threads > 0).ok());
  return crashes;
}

TEST_CASE("a crash before any file system call does not change the Streams results", "[once]") {
  const int32_t threads = GENERATE(0, 4);
  const uint64_t seed = FromEnvironment("EVENTLOG_STREAMS_SEED", 1);
  const Input input = RandomInput(seed, 5, 30, kBegin, absl::Seconds(15));
  const Results expected = Undisturbed(input, threads > 0);
  ManualClock manual;
  Clock* const clock = threads == 0 ? &manual : nullptr;
  const std::vector<Crash> crashes = CrashesOf(input, threads, clock, seed);
  REQUIRE(crashes.size() > 30);
  for (const Crash& crash : crashes) {
    WholeRun run(input, kPartitions, threads);
    const absl::Status status = run.Run(SmallLog(crash.disk.get(), clock), threads > 0);
    INFO(threads << " threads, seed " << seed << ", " << crash.where << ": " << status);
    REQUIRE(status.ok());
    REQUIRE(DifferenceByKey(expected, run.Read()) == "");
  }
}

// File system calls fail at random, either with a full disk or with an I/O error that requires
// Reopen.
TEST_CASE("intermittent disk errors do not change the Streams results", "[once]") {
  const uint64_t first = FromEnvironment("EVENTLOG_STREAMS_SEED", 1);
  int errors = 0;
  for (uint64_t seed = first; seed < first + 20; ++seed) {
    const Input input = RandomInput(seed, 5, 30, kBegin, absl::Seconds(15));
    const Results expected = Undisturbed(input);
    SimulatedDisk disk;
    FaultFileSystem calls(&disk);
    ManualClock clock;
    WholeRun run(input, kPartitions);
    REQUIRE(run.Open(SmallLog(&calls, &clock)).ok());
    Rng dice(seed);
    bool is_failing = true;
    calls.Intercept([&](const FaultFileSystem::Call& call) {
      using Fault = FaultFileSystem::Fault;
      if (!is_failing || dice.Below(40) != 0) return absl::OkStatus();
      return FaultFileSystem::ErrorOf(dice.Chance(128) ? Fault::kDiskFull : Fault::kIoError, call);
    });
    absl::Status status;
    for (int tries = 0; !(status = run.Finish()).ok() && tries < 1000; ++tries, ++errors) {
      INFO("seed " << seed << ": " << status);
      REQUIRE(run.streams().Describe().state != StreamsDescription::State::kStopped);
      is_failing = false;
      REQUIRE(run.log().Reopen().ok());  // a no-op unless the log is poisoned
      is_failing = true;
    }
    calls.Heal();
    INFO("seed " << seed << ": " << status);
    REQUIRE(status.ok());
    REQUIRE(DifferenceByKey(expected, run.Read()) == "");
  }
  CHECK(errors > 20);
}

TEST_CASE("backlog and live processing produce identical results", "[once]") {
  const int32_t partitions = GENERATE(1, 3, 8);
  const uint64_t seed = FromEnvironment("EVENTLOG_STREAMS_SEED", 1);
  const Input input = RandomInput(seed, 900, 1, kBegin);
  const Results expected = [&] {
    SimulatedDisk disk;
    ManualClock clock;
    WholeRun live(input, partitions);
    REQUIRE(live.Run(SmallLog(&disk, &clock), /*is_backlog=*/false).ok());
    return live.Read();
  }();
  for (const int32_t threads : {0, 1, 4}) {
    // A small max_write_bytes forces many writes.
    for (const int64_t max_write_bytes : {64 << 10, 16 << 20}) {
      INFO(partitions << " partitions, " << threads << " threads, " << max_write_bytes);
      WholeRun backlog(input, partitions, threads);
      LogOptions options = {.memory = true, .max_write_bytes = max_write_bytes};
      options.max_record_bytes = 32 << 10;
      REQUIRE(backlog.Run(options, /*is_backlog=*/true).ok());
      REQUIRE(Difference(expected, backlog.Read()) == "");
    }
  }
}

TEST_CASE("Streams keeps all state after being idle for days") {
  const Input input = RandomInput(1, 6, 30, kBegin, absl::Seconds(15));
  SimulatedDisk disk;
  ManualClock clock;
  for (int day = 0; day < 3; ++day) {
    WholeRun run(input, kPartitions);
    REQUIRE(run.Open(SmallLog(&disk, &clock)).ok());
    for (int i = 0; i < 2; ++i) {
      REQUIRE(*run.AppendNext());
      REQUIRE(run.streams().CatchUp().ok());
    }
    for (int i = 0; i < 10; ++i) {
      clock.Advance(absl::Hours(24));
      REQUIRE(run.log().RunMaintenance().ok());
    }
  }
  WholeRun run(input, kPartitions);
  REQUIRE(run.Open(SmallLog(&disk, &clock)).ok());
  CHECK(DifferenceByKey(Undisturbed(input), run.Read()) == "");
}

TEST_CASE("Streams in a guest of a shared log produces the same results across a failover") {
  const Input input = RandomInput(1, 12, 30, kBegin, absl::Seconds(15));
  const TempDir directory;
  const LogOptions options = {.directory = directory / "log", .shared = true};
  WholeRun owner(input, kPartitions);
  REQUIRE(owner.OpenLog(options).ok());
  WholeRun guest(input, kPartitions);
  REQUIRE(guest.Open(options) == absl::OkStatus());
  CHECK(ReasonOf(owner.Start()) == ErrorReason::kGroupActive);
  for (int i = 0; i < 6; ++i) {
    REQUIRE(*owner.AppendNext());
    REQUIRE(guest.streams().CatchUp() == absl::OkStatus());
  }
  REQUIRE(owner.log().Close().ok());
  REQUIRE(guest.Finish() == absl::OkStatus());
  CHECK(DifferenceByKey(Undisturbed(input), guest.Read()) == "");
}

TEST_CASE("Streams neither loses nor duplicates results when it is killed repeatedly", "[once]") {
  const uint64_t seed = FromEnvironment("EVENTLOG_STREAMS_SEED", 1);
  const bool is_in_order = GENERATE(false, true);
  const Input input = RandomInput(seed, 60, 20, kBegin, absl::Seconds(is_in_order ? 0 : 15));
  const Results expected = Undisturbed(input, /*is_backlog=*/true);
  const TempDir directory;
  const LogOptions options = {.directory = directory / "log"};
  Rng dice(seed);
  int kills = 0;
  const auto live = [&](std::chrono::milliseconds life) {
    return RunInChild([&] {
      std::thread([life] {
        std::this_thread::sleep_for(life);
        kill(getpid(), SIGKILL);
      }).detach();
      WholeRun run(input, kPartitions, /*threads=*/2);
      return run.Run(options, /*is_backlog=*/true).ok() ? 0 : 1;
    });
  };
  int ended = kDiedOfSignal;
  // The children's lifetimes grow geometrically, so the duration of the test is proportional to the
  // time that a child needs for progress, however slow the machine is.
  for (uint64_t more_ms = 0; ended == kDiedOfSignal; ++kills, more_ms += 1 + more_ms / 24) {
    ended = live(std::chrono::milliseconds(5 + dice.Below(30) + more_ms));
  }
  CHECK(ended == 0);
  CHECK(kills > 3);
  WholeRun last(input, kPartitions);
  REQUIRE(last.Open(options).ok());
  CHECK((is_in_order ? Difference : DifferenceByKey)(expected, last.Read()) == "");
}

}  // namespace
}  // namespace eventlog::test
