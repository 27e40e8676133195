// Many partitions: the cost of an idle partition, the throughput on a slow disk, and the background
// work of an idle log.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "eventlog/testing/fault_file_system.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int32_t kPartitions = 10'000;

// A closed log with one record in each partition.
class WideLog {
 public:
  explicit WideLog(const std::string& parent) : parent_(parent) {}

  // Returns how much the result of `look` changes when a new process opens the log.
  double Opened(const std::function<double()>& look) const {
    const std::string path = Path();
    return InChild([&] {
      const double before = look();
      const Log log = Value(Log::Open({.directory = path}));
      return look() - before;
    });
  }
  double OpenMilliseconds() const {
    const std::string path = Path();
    return InChild([&] {
      Log log;
      return 1e3 * SecondsOf([&] { log = Value(Log::Open({.directory = path})); });
    });
  }

 private:
  const std::string& Path() const {
    if (scratch_ == nullptr) {
      scratch_ = std::make_unique<Scratch>(parent_);
      OpenedTopic opened({.directory = scratch_->path()},
                         {.partitions = kPartitions, .durability = Durability::kProcess});
      for (int32_t i = 0; i < kPartitions; ++i) {
        Check(opened.topic.Append({.value = kValue, .partition = i}).status());
      }
      Check(opened.log.Close());
    }
    return scratch_->path();
  }

  const std::string parent_;
  mutable std::unique_ptr<Scratch> scratch_;
};

// Returns the records per second that are acknowledged to an unlimited producer. The warm-up fills
// the journal and the producer's buffer, so that checkpoints set the pace.
double ProduceWithSlowFsyncs(const std::string& parent, absl::Duration duration) {
  constexpr int32_t kWritten = 1000;
  const Scratch scratch(parent);
  FaultFileSystem files(FileSystem::Posix());
  OpenedTopic opened({.directory = scratch.path(), .file_system = &files},
                     {.partitions = kWritten});
  Producer producer = Value(opened.log.NewProducer());
  const auto send_for = [&](absl::Duration time) {
    for (const absl::Time end = absl::Now() + time; absl::Now() < end;) {
      for (int32_t i = 0; i < kWritten; ++i) {
        Check(producer.Send(opened.topic, {.value = kValue, .partition = i}));
      }
    }
  };
  const auto acknowledged = [&] {
    int64_t sum = 0;
    for (int32_t i = 0; i < kWritten; ++i)
      sum += Value(opened.topic.GetWatermarks(i)).high_watermark;
    return static_cast<double>(sum);
  };
  files.Intercept([](const FaultFileSystem::Call& call) {
    if (call.name.starts_with("Sync")) absl::SleepFor(absl::Milliseconds(2));
    return absl::OkStatus();
  });
  send_for(duration / 2);
  const double before = acknowledged();
  const double seconds = SecondsOf([&] { send_for(duration); });
  const double records = acknowledged() - before;
  files.Heal();
  Check(producer.Flush());
  return records / seconds;
}

// Waits until no task is due any more, so that all batches are sealed and a checkpoint is made.
void Settle() { absl::SleepFor(absl::Seconds(3)); }

[[noreturn]] void HoldTopicsOpen(const std::string& directory, int ready) {
  LogOptions options = {.directory = directory};
  options.tuning.batch_age = absl::Milliseconds(100);
  options.tuning.checkpoint_interval = absl::Milliseconds(200);
  Log log = Value(Log::Open(options));
  for (int i = 0; i < 100; ++i) {
    const Topic topic = Value(log.OpenTopic(absl::StrCat("topic-", i)));
    AppendSingly(topic, 1);
  }
  Settle();
  Check(write(ready, "", 1) == 1, "cannot notify the parent");
  while (true) pause();
}

// System calls per second of all threads of a process with 100 idle topics, counted by strace(1).
double IdleSystemCalls(const std::string& parent) {
  constexpr int kSeconds = 5;
  const Scratch scratch(parent);
  int ends[2];
  Check(pipe(ends) == 0, "cannot create a pipe");
  const pid_t child = fork();
  Check(child >= 0, "cannot fork");
  if (child == 0) HoldTopicsOpen(scratch / "log", ends[1]);
  char byte = 0;
  Check(read(ends[0], &byte, 1) == 1, "the child exited early");
  const std::string calls = scratch / "calls";
  const std::string command = absl::StrCat("timeout -s INT ", kSeconds, " strace -f -qq -o ", calls,
                                           " -p ", child, " 2>/dev/null");
  const int status = std::system(command.c_str());
  kill(child, SIGKILL);
  waitpid(child, nullptr, 0);
  close(ends[0]);
  close(ends[1]);
  Check(WIFEXITED(status) && WEXITSTATUS(status) != 127, "strace is needed");
  std::ifstream lines(calls);
  double finished = 0;
  for (std::string line; std::getline(lines, line);) {
    // Skip calls that block throughout: they start before the measurement and never finish.
    const bool sleeps =
        line.find("<detached ...>") != line.npos || line.ends_with("<unfinished ...>");
    finished += sleeps ? 0 : 1;
  }
  return finished / kSeconds;
}

}  // namespace

Benchmarks ScaleBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const auto wide = std::make_shared<const WideLog>(parent);
  const absl::Duration producing = absl::Seconds(settings.Amount(20, 2));
  return {
      {.name = "partitions_10000_open_ms",
       .unit = "milliseconds",
       .bar = AtMost(250, 50),
       .measure = [=] { return Measurement{wide->OpenMilliseconds()}; },
       .remark = "one topic of 10,000 partitions with a record each"},
      {.name = "partitions_10000_rss_per_partition_bytes",
       .unit = "bytes",
       .bar = AtMost(4096, 1024),
       .measure =
           [=] {
             const auto resident = [] { return static_cast<double>(ResidentBytes()); };
             return Measurement{wide->Opened(resident) / kPartitions};
           }},
      {.name = "partitions_10000_fds",
       .unit = "descriptors",
       .bar = AtMost(256, 64),
       .measure =
           [=] {
             return Measurement{wide->Opened([] { return static_cast<double>(OpenFiles()); })};
           }},
      {.name = "partitions_1000_producer_slow_fsync",
       .unit = "records/s",
       .bar = AtLeast(120'000, 250'000),
       .measure = [=] { return Measurement{ProduceWithSlowFsyncs(parent, producing)}; },
       .remark = "one Producer, disk durability; each fsync takes 2 ms longer",
       .is_slow = true},
      {.name = "idle_syscalls_per_second",
       .unit = "system calls/s",
       .bar = AtMost(0, 0),
       .measure = [=] { return Measurement{IdleSystemCalls(parent)}; },
       .remark = "100 topics open, five seconds under strace"},
  };
}

}  // namespace eventlog::bench
