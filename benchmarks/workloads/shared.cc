// Several processes write one log or database, each with one thread that waits for each record.
#include <signal.h>
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "peers/store.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

using OpenWriter = Writer (*)(const std::string& directory, Commits commits);

// Processes that append until they are told to close, or killed.
class Writers {
 public:
  Writers(std::string directory, int count, OpenWriter open, Commits commits,
          absl::Duration pause = {})
      : directory_(std::move(directory)),
        open_(open),
        commits_(commits),
        pause_(pause),
        children_(count) {
    void* const memory =
        mmap(nullptr, sizeof(Slots), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    Check(memory != MAP_FAILED, "cannot map shared memory");
    slots_ = new (memory) Slots;
    Start(0);
    AwaitAppends(0, 1);  // the first writer creates the files
    for (int i = 1; i < count; ++i) Start(i);
    // let them open the log
    absl::SleepFor(absl::Milliseconds(100) + count * absl::Milliseconds(10));
  }
  ~Writers() {
    for (const auto& child : children_) kill(child->pid(), SIGSTOP);  // prevent failovers
    children_.clear();
    munmap(slots_, sizeof(Slots));
  }
  Writers(const Writers&) = delete;
  Writers& operator=(const Writers&) = delete;

  int64_t Appended() const {
    int64_t all = 0;
    for (const Slot& slot : *slots_) all += slot.appended.load();
    return all;
  }

  // Kills or closes the owner. Returns each other process's longest append during the failover, in
  // milliseconds.
  std::vector<double> ReplaceOwner(bool is_killed) {
    int pid = 0;
    std::ifstream(directory_ + "/lock") >> pid;
    int owner = 0;
    while (children_.at(owner)->pid() != pid) ++owner;
    for (Slot& slot : *slots_) slot.longest.store(0);
    (*slots_)[owner].closes.store(!is_killed);
    while ((*slots_)[owner].closes.load()) absl::SleepFor(absl::Milliseconds(1));
    children_[owner].reset();
    std::vector<double> waits;
    for (int i = 0; i < std::ssize(children_); ++i) {
      if (i == owner) continue;
      AwaitAppends(i, 2);
      waits.push_back((*slots_)[i].longest.load() * 1e3);
    }
    Start(owner);
    AwaitAppends(owner, 1);
    return waits;
  }

 private:
  struct alignas(64) Slot {
    std::atomic<int64_t> appended;
    std::atomic<double> longest;  // seconds
    std::atomic<bool> closes;     // a close request; cleared when done
  };
  using Slots = std::array<Slot, 65>;

  void Start(int number) {
    Slot& slot = (*slots_)[number];
    children_[number] = std::make_unique<WorkingChild>([&] {
      for (const Writer append = open_(directory_, commits_); !slot.closes.load();
           ++slot.appended) {
        const double seconds = SecondsOf([&] { append(kValue); });
        if (seconds > slot.longest.load()) slot.longest.store(seconds);
        absl::SleepFor(pause_);
      }
      slot.closes.store(false);
    });
  }
  void AwaitAppends(int number, int64_t count) const {
    const std::atomic<int64_t>& appended = (*slots_)[number].appended;
    for (const int64_t end = appended.load() + count; appended.load() < end;) {
      absl::SleepFor(absl::Milliseconds(1));
    }
  }

  const std::string directory_;
  const OpenWriter open_;
  const Commits commits_;
  const absl::Duration pause_;
  Slots* slots_ = nullptr;
  std::vector<std::unique_ptr<WorkingChild>> children_;
};

Writer OpenLogWriter(const std::string& directory, Commits commits) {
  const auto opened = std::make_shared<OpenedTopic>(
      LogOptions{.directory = directory, .shared = true},
      TopicOptions{.durability =
                       commits == Commits::kDisk ? Durability::kDisk : Durability::kProcess});
  return [opened](std::string_view /*value*/) { AppendSingly(opened->topic, 1); };
}

struct Processes {
  int writing = 0;
  bool has_idle_owner = true;  // an extra process that opens the directory first
};

// Returns the total records per second of all writers.
double RateOfWriters(const Settings& settings, Processes processes, OpenWriter open,
                     Commits commits) {
  const Scratch scratch(settings.directory);
  std::optional<ServingChild> idle;
  if (processes.has_idle_owner) {
    idle.emplace([&](const ServingChild::Wait& wait) {
      const Writer unused = open(scratch.path(), commits);
      wait(0);
    });
  }
  const Writers writers(scratch.path(), processes.writing, open, commits);
  const int64_t before = writers.Appended();
  const double seconds =
      SecondsOf([&] { absl::SleepFor(absl::Milliseconds(settings.Amount(2000, 2))); });
  return static_cast<double>(writers.Appended() - before) / seconds;
}

// Returns the median and the maximum wait of guests during an owner failover.
Measurement WaitsFor(const Settings& settings, int guests, bool is_killed) {
  const Scratch scratch(settings.directory);
  Writers writers(scratch.path(), guests + 1, OpenLogWriter, Commits::kDisk, absl::Milliseconds(1));
  std::vector<double> waits;
  for (int64_t i = 0; i < settings.Amount(20, 4); ++i) {
    absl::SleepFor(absl::Milliseconds(100));
    for (const double wait : writers.ReplaceOwner(is_killed)) waits.push_back(wait);
  }
  return {Median(waits), Percentile(waits, 1)};
}

}  // namespace

Benchmarks SharedBenchmarks(const Settings& settings) {
  Benchmarks benchmarks;
  const auto add = [&](const char* name, Processes processes, Commits commits, OpenWriter peer,
                       Target bar = {}) {
    const auto measure = [=] {
      return Measurement{RateOfWriters(settings, processes, OpenLogWriter, commits),
                         RateOfWriters(settings, processes, peer, commits)};
    };
    const char* const versus = peer == OpenLmdbWriter ? "LMDB" : "SQLite";
    benchmarks.push_back(
        {.name = name, .unit = "records/s", .versus = versus, .bar = bar, .measure = measure});
  };
  add("guests_8_disk_vs_sqlite_full", {8}, Commits::kDisk, OpenSqliteWriter, AtLeast(5, 8));
  add("guests_7_and_owner_disk_vs_sqlite_full", {8, false}, Commits::kDisk, OpenSqliteWriter,
      AtLeast(5, 8));
  add("guests_8_disk_vs_lmdb", {8}, Commits::kDisk, OpenLmdbWriter);
  add("guests_1_disk_vs_sqlite_full", {1}, Commits::kDisk, OpenSqliteWriter);
  add("guests_8_process_vs_sqlite", {8}, Commits::kProcess, OpenSqliteWriter);
  add("guests_1_process_vs_sqlite", {1}, Commits::kProcess, OpenSqliteWriter);
  add("guests_8_process_vs_lmdb", {8}, Commits::kProcess, OpenLmdbWriter);
  for (const bool is_killed : {true, false}) {
    for (const int guests : {1, 4, 64}) {
      benchmarks.push_back(
          {.name = std::string(is_killed ? "owner_killed_" : "owner_closes_") +
                   std::to_string(guests) + "_guests_ms",
           .unit = "milliseconds",
           .versus = "the worst",
           .measure = [=] { return WaitsFor(settings, guests, is_killed); },
           .remark = "the longest append of each guest, which appends every millisecond"});
    }
  }
  return benchmarks;
}

}  // namespace eventlog::bench
