// Crashes a queue worker at any of its file system calls. After recovery, each job is either done
// or redelivered, and its result exists if and only if it is done.
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>

#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/application.h"
#include "support/lab/simulated_disk.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Survival = SimulatedDisk::Survival;
using Values = std::set<std::string>;

// The progress of a job, as reported to its worker.
enum class Progress {
  kTried,      // the append has started and may have succeeded
  kWaits,      // the append was acknowledged
  kAccepting,  // the acknowledgement has started and may have succeeded
  kAccepted,
};

LogOptions QueueOptions(FileSystem* files, ManualClock* clock) {
  LogOptions options = {.directory = "log", .clock = clock, .file_system = files};
  options.tuning.journal_bytes = 1 << 20;
  options.max_write_bytes = 256 << 10;
  options.max_record_bytes = 64 << 10;
  return options;
}

ShareConsumer Workers(Log* log) {
  return *log->NewShareConsumer({.group = "workers", .topics = {"jobs"}});
}

// Returns the values of a topic, or none if it does not exist yet.
Values ValuesOf(Log* log, const std::string& topic) {
  if (!log->DescribeTopic(topic).ok()) return {};
  const std::vector<std::string> values = ReadTopic(log, topic);
  const Values unique(values.begin(), values.end());
  CHECK(unique.size() == values.size());
  return unique;
}

class QueueCrashes {
 public:
  QueueCrashes(Durability durability, uint64_t seed, uint64_t every)
      : durability_(durability), every_(every), dice_(seed) {}

  void Run() {
    calls_.Intercept([&](const FaultFileSystem::Call& call) {
      if (dice_() % every_ == 0) Crash(fmt::format("before call {}, {}", call.number, call.name));
      return absl::OkStatus();
    });
    Log log = OpenLog(QueueOptions(&calls_, &clock_));
    const Topic jobs = *log.OpenTopic("jobs", {.durability = durability_});
    const Topic results = *log.OpenTopic("results");  // more durable than a `process` job
    ShareConsumer queue = Workers(&log);
    for (int i = 0; i < 40; ++i) {
      const std::string value = std::to_string(i);
      progress_[value] = Progress::kTried;
      REQUIRE(jobs.Append({.value = value}).ok());
      progress_[value] = Progress::kWaits;
      if (i % 3 != 0) WorkOnce(&log, &queue, results);
      clock_.Advance(absl::Seconds(3));
      if (i % 8 == 7) REQUIRE(log.RunMaintenance().ok());
    }
    Crash("at the end");
    calls_.Heal();
  }
  int crashes() const { return crashes_; }

 private:
  void WorkOnce(Log* log, ShareConsumer* queue, const Topic& results) {
    const ConsumerRecords job = MustPoll(*queue);
    if (job.empty()) return;
    const std::string value(job[0].value());
    Progress& progress = progress_[value];
    const uint64_t how = dice_() % 8;
    if (how < 2) return;  // drops the job without acknowledging it
    if (how == 2) {
      REQUIRE(queue->Release(job[0]).ok());
      return;
    }
    progress = Progress::kAccepting;
    if (how == 3) {
      REQUIRE(queue->Reject(job[0], "bad").ok());
    } else if (how == 4) {
      without_result_.insert(value);
      REQUIRE(queue->Accept(job[0]).ok());
    } else {
      REQUIRE(log->Write(WriteBatch().Append(results, {.value = value}).Accept(job[0])).ok());
    }
    progress = Progress::kAccepted;
  }

  void Crash(const std::string& where) {
    RecoverAndCheck(disk_.AfterKill(), /*is_cut=*/false, where + ": a kill");
    for (const auto survival : {Survival::kNothing, Survival::kEverything, Survival::kSome}) {
      RecoverAndCheck(disk_.AfterPowerLoss(survival, dice_()), /*is_cut=*/true,
                      fmt::format("{}: power loss {}", where, static_cast<int>(survival)));
    }
  }

  void RecoverAndCheck(std::unique_ptr<SimulatedDisk> disk, bool is_cut, const std::string& where) {
    ++crashes_;
    INFO(where);
    ManualClock clock;
    clock.AdvanceTo(clock_.Monotonic());
    clock.SetWall(clock_.Now());
    for (int opening = 0; opening < 2; ++opening) {
      Log log = OpenLog(QueueOptions(disk.get(), &clock));
      if (!log.DescribeTopic("jobs").ok()) return;
      const Values there = ValuesOf(&log, "jobs");
      const Values results = ValuesOf(&log, "results");
      const Values dead = ValuesOf(&log, "workers.dead-letters");
      const std::string added = fmt::format("added {}", opening);
      REQUIRE(log.OpenTopic("jobs")->Append({.value = added}).ok());
      // Snapshot for the second open, taken before any checkpoint.
      std::unique_ptr<SimulatedDisk> killed = disk->AfterKill();
      const Values again = TakeAll(&log, /*accept=*/opening == 1);
      CHECK(again.contains(added));
      CHECK(again.contains("added 0"));  // may reuse the offset of a finished, lost job
      const bool keeps_all = !is_cut || durability_ == Durability::kDisk;
      for (const auto& [value, progress] : progress_) {
        INFO("job " << value);
        const bool comes_again = again.contains(value);
        const bool has_result = results.contains(value) || dead.contains(value);
        if (keeps_all && progress != Progress::kTried) CHECK(there.contains(value));
        if (keeps_all && progress == Progress::kAccepted) CHECK_FALSE(comes_again);
        if (progress == Progress::kWaits && there.contains(value)) CHECK(comes_again);
        if (has_result) CHECK_FALSE(comes_again);
        const bool is_lost = there.contains(value) && !comes_again && !has_result;
        if (!without_result_.contains(value)) CHECK_FALSE(is_lost);
      }
      log = Log();
      disk = std::move(killed);
    }
  }

  static Values TakeAll(Log* log, bool accept) {
    ShareConsumer queue = Workers(log);
    Values taken;
    std::vector<ConsumerRecords> held;
    while (true) {
      ConsumerRecords job = MustPoll(queue, absl::Hours(2));
      if (job.empty()) return taken;
      CHECK(taken.emplace(job[0].value()).second);
      if (accept) REQUIRE(queue.Accept(job[0]).ok());
      held.push_back(std::move(job));
    }
  }

  const Durability durability_;
  const uint64_t every_;
  std::mt19937_64 dice_;
  SimulatedDisk disk_;
  FaultFileSystem calls_{&disk_};
  ManualClock clock_;
  std::map<std::string, Progress> progress_;
  Values without_result_;  // jobs that were accepted without writing a result
  int crashes_ = 0;
};

// EVENTLOG_CRASH_EVERY=1 crashes at each call.
TEST_CASE("after a crash at any file system call, every job is either done or redelivered",
          "[crash][promise:accepted-job]") {
  const uint64_t seed = FromEnvironment("EVENTLOG_CRASH_SEED", 1);
  const uint64_t every = FromEnvironment("EVENTLOG_CRASH_EVERY", 10);
  for (const Durability durability : {Durability::kDisk, Durability::kProcess}) {
    QueueCrashes crashes(durability, seed, every);
    crashes.Run();
    CHECK(crashes.crashes() > 20);
  }
}

}  // namespace
}  // namespace eventlog::test
