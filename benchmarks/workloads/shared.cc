// Several processes write one log or database, and each of their threads waits for each record.
#include <signal.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "harness/child.h"
#include "harness/latencies.h"
#include "harness/measure.h"
#include "harness/shared_memory.h"
#include "peers/store.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

using OpenWriter = Writer (*)(const std::string& directory, Commits commits);

struct Load {
  int processes = 1;
  int threads = 1;             // per process
  bool has_idle_owner = true;  // an extra process that opens the directory first
  absl::Duration pause = {};   // after each append
};

// Processes that append until they are told to close, or killed.
class Writers {
 public:
  Writers(std::string directory, const Load& load, OpenWriter open, Commits commits)
      : directory_(std::move(directory)),
        load_(load),
        open_(open),
        commits_(commits),
        children_(static_cast<std::size_t>(load.processes)) {
    Check(load.processes * load.threads <= kMaxThreads, "too many writing threads");
    // Let one process at a time open the directory, while the others do not write yet. SQLite's
    // writers would otherwise starve a process that is still opening the database.
    for (int i = 0; i < load.processes; ++i) Start(i);
    shared_->writes.store(true);
  }
  ~Writers() {
    for (const auto& child : children_) kill(child->pid(), SIGSTOP);  // prevent failovers
  }
  Writers(const Writers&) = delete;
  Writers& operator=(const Writers&) = delete;

  // Returns the total records per second, and the latency of the appends that complete in `time`.
  Side Measure(absl::Duration time) const {
    absl::SleepFor(time / 10);  // warm-up
    const double seconds = SecondsOf([&] {
      shared_->measures.store(true);
      absl::SleepFor(time);
      shared_->measures.store(false);
    });
    Latencies all;
    for (const Slot& slot : shared_->slots) all.AddAll(slot.latencies);
    return {static_cast<double>(all.Count()) / seconds, all.Summary()};
  }

  // Kills or closes the owner. Returns each other process's longest append during the failover, in
  // milliseconds.
  std::vector<double> ReplaceOwner(bool is_killed) {
    int pid = 0;
    std::ifstream(directory_ + "/lock") >> pid;
    int owner = 0;
    while (children_.at(owner)->pid() != pid) ++owner;
    for (Slot& slot : shared_->slots) slot.longest_ns.store(0);
    SlotOf(owner).closes.store(!is_killed);
    Await([&] { return !SlotOf(owner).closes.load(); });
    children_[owner].reset();
    std::vector<double> waits;
    for (int i = 0; i < std::ssize(children_); ++i) {
      if (i == owner) continue;
      AwaitAppends(i, 2);
      waits.push_back(static_cast<double>(SlotOf(i).longest_ns.load()) / 1e6);
    }
    Start(owner);
    AwaitAppends(owner, 1);
    return waits;
  }

 private:
  static constexpr int kMaxThreads = 65;

  // The state of one thread.
  struct alignas(64) Slot {
    std::atomic<int64_t> appended;
    std::atomic<int64_t> longest_ns;
    std::atomic<bool> closes;  // a close request; cleared when done
    Latencies latencies;
  };
  struct Shared {
    std::atomic<int> opened;
    std::atomic<bool> writes;
    std::atomic<bool> measures;
    std::array<Slot, kMaxThreads> slots;
  };

  Slot& SlotOf(int process, int thread = 0) const {
    return shared_->slots[process * load_.threads + thread];
  }

  // Returns once the process has opened the directory.
  void Start(int process) {
    const int opened = shared_->opened.load();
    children_[process] = std::make_unique<WorkingChild>([&] {
      OpenAndWrite(process);
      SlotOf(process).closes.store(false);
    });
    Await([&] { return shared_->opened.load() > opened; });
  }

  void OpenAndWrite(int process) const {
    const Writer append = open_(directory_, commits_);
    ++shared_->opened;
    Await([&] { return shared_->writes.load(); });
    std::vector<std::jthread> others;
    for (int i = 1; i < load_.threads; ++i)
      others.emplace_back([&, i] { Write(append, process, i); });
    Write(append, process, 0);
  }

  void Write(const Writer& append, int process, int thread) const {
    for (Slot& slot = SlotOf(process, thread); !SlotOf(process).closes.load(); ++slot.appended) {
      const int64_t begin = NowNanoseconds();
      append(kValue);
      const int64_t took = NowNanoseconds() - begin;
      if (took > slot.longest_ns.load()) slot.longest_ns.store(took);
      if (shared_->measures.load()) slot.latencies.Add(took);
      absl::SleepFor(load_.pause);
    }
  }

  void AwaitAppends(int process, int64_t count) const {
    const std::atomic<int64_t>& appended = SlotOf(process).appended;
    Await([&, end = appended.load() + count] { return appended.load() >= end; });
  }

  const std::string directory_;
  const Load load_;
  const OpenWriter open_;
  const Commits commits_;
  const SharedMemory<Shared> shared_;
  std::vector<std::unique_ptr<WorkingChild>> children_;
};

Writer OpenLogWriter(const std::string& directory, Commits commits) {
  const auto opened = std::make_shared<OpenedTopic>(
      LogOptions{.directory = directory, .shared = true},
      TopicOptions{.durability =
                       commits == Commits::kDisk ? Durability::kDisk : Durability::kProcess});
  return [opened](std::string_view /*value*/) { AppendSingly(opened->topic, 1); };
}

Side RateOfWriters(const Settings& settings, const Load& load, OpenWriter open, Commits commits) {
  const Scratch scratch(settings.directory);
  std::optional<ServingChild> idle;
  if (load.has_idle_owner) {
    idle.emplace([&](const ServingChild::Wait& wait) {
      const Writer unused = open(scratch.path(), commits);
      wait(0);
    });
  }
  return Writers(scratch.path(), load, open, commits).Measure(absl::Milliseconds(200));
}

// Returns the median and the maximum wait of guests during an owner failover.
Measurement WaitsFor(const Settings& settings, int guests, bool is_killed) {
  const Scratch scratch(settings.directory);
  Writers writers(scratch.path(), {.processes = guests + 1, .pause = absl::Milliseconds(1)},
                  OpenLogWriter, Commits::kDisk);
  std::vector<double> waits;
  for (int i = 0; i < 3; ++i) {
    absl::SleepFor(absl::Milliseconds(100));
    for (const double wait : writers.ReplaceOwner(is_killed)) waits.push_back(wait);
  }
  return {Median(waits), Percentile(waits, 1)};
}

}  // namespace

Benchmarks SharedBenchmarks(const Settings& settings) {
  Benchmarks benchmarks;
  const auto add = [&](const char* name, Load load, Commits commits, OpenWriter peer,
                       Target bar = {}) {
    const auto measure = [=] {
      return Compared(RateOfWriters(settings, load, OpenLogWriter, commits),
                      RateOfWriters(settings, load, peer, commits));
    };
    const char* const versus = peer == OpenLmdbWriter ? "LMDB" : "SQLite";
    benchmarks.push_back(
        {.name = name, .unit = "records/s", .versus = versus, .bar = bar, .measure = measure});
  };
  add("guests_8_disk_vs_sqlite_full", {8}, Commits::kDisk, OpenSqliteWriter, AtLeast(5, 8));
  add("guests_7_and_owner_disk_vs_sqlite_full", {.processes = 8, .has_idle_owner = false},
      Commits::kDisk, OpenSqliteWriter, AtLeast(5, 8));
  add("guests_8_disk_vs_lmdb", {8}, Commits::kDisk, OpenLmdbWriter);
  add("guests_1_disk_vs_sqlite_full", {1}, Commits::kDisk, OpenSqliteWriter, AtLeast(1, 1));
  add("guests_8_process_vs_sqlite", {8}, Commits::kProcess, OpenSqliteWriter);
  add("guests_1_process_vs_sqlite", {1}, Commits::kProcess, OpenSqliteWriter, AtLeast(3, 5));
  add("guests_8_process_vs_lmdb", {8}, Commits::kProcess, OpenLmdbWriter);
  add("guests_32_threads_disk_vs_sqlite_full", {.threads = 32}, Commits::kDisk, OpenSqliteWriter);
  add("guests_32_threads_process_vs_sqlite", {.threads = 32}, Commits::kProcess, OpenSqliteWriter);
  for (const bool is_killed : {true, false}) {
    for (const int guests : {1, 4, 64}) {
      benchmarks.push_back(
          {.name = std::string(is_killed ? "owner_killed_" : "owner_closes_") +
                   std::to_string(guests) + "_guests_ms",
           .unit = "milliseconds",
           .versus = "the worst",
           .measure = [=] { return WaitsFor(settings, guests, is_killed); },
           .remark = "the longest append of each guest, which appends every millisecond",
           .is_slow = guests == 64});
    }
  }
  return benchmarks;
}

}  // namespace eventlog::bench
