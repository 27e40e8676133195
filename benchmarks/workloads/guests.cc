// What a guest of a shared log costs apart from appends: key lookups, wake-ups, jobs, idle time and
// new topics. The owner is a separate process that makes no calls.
#include <unistd.h>

#include <atomic>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "harness/child.h"
#include "harness/latencies.h"
#include "harness/measure.h"
#include "harness/shared_memory.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

OpenedTopic OpenShared(const std::string& directory, bool key_index = false) {
  return {{.directory = directory, .shared = true},
          {.durability = Durability::kProcess, .key_index = key_index}};
}

ServingChild StartOwner(const std::string& directory) {
  return ServingChild([&](const ServingChild::Wait& wait) {
    const Log log = Value(Log::Open({.directory = directory, .shared = true}));
    wait(0);
  });
}

// Calls `work` until the time is up, and returns the number of calls.
int64_t RepeatFor(absl::Duration time, const Work& work) {
  const int64_t end = NowNanoseconds() + absl::ToInt64Nanoseconds(time);
  int64_t calls = 0;
  for (; NowNanoseconds() < end; ++calls) work();
  return calls;
}

void AddLatencyOf(const Work& work, Latencies* latencies) {
  const int64_t begin = NowNanoseconds();
  work();
  latencies->Add(NowNanoseconds() - begin);
}

// --- Key lookups

constexpr int64_t kKeys = 1000;

// Appends kKeys keys. Returns a function that looks up the first `keys` of them in turn, and has
// already run for each.
Work PrepareLookups(const std::string& directory, int64_t keys = kKeys) {
  const auto opened = std::make_shared<OpenedTopic>(OpenShared(directory, /*key_index=*/true));
  AppendTogether(opened->topic, kKeys, kKeys);
  Work look_up = [opened, keys, calls = int64_t{0}]() mutable {
    const int64_t key = calls++ % keys;
    Check(Value(opened->topic.Latest(KeyOf(key))).offset == key, "Latest found the wrong record");
  };
  for (int64_t i = 0; i < keys; ++i) look_up();
  return look_up;
}

// The throughput comes from a separate pass, because reading the clock would distort it.
Side LookupsPerSecond(const std::string& directory) {
  constexpr absl::Duration kPass = absl::Milliseconds(40);
  const Work look_up = PrepareLookups(directory);
  int64_t rounds = 0;
  const double seconds = SecondsOf([&] {
    rounds = RepeatFor(kPass, [&] {
      for (int64_t i = 0; i < kKeys; ++i) look_up();
    });
  });
  Latencies latencies;
  RepeatFor(kPass, [&] { AddLatencyOf(look_up, &latencies); });
  return {static_cast<double>(rounds * kKeys) / seconds, latencies.Summary()};
}

Measurement Lookups(const std::string& parent) {
  const Scratch scratch(parent);
  const ServingChild owner = StartOwner(scratch / "joined");
  return Compared(LookupsPerSecond(scratch / "joined"), LookupsPerSecond(scratch / "owned"));
}

Measurement SystemCallsPerLookup(const std::string& parent) {
  const Scratch scratch(parent);
  const ServingChild owner = StartOwner(scratch.path());
  // One key, because a record that is not in the cache costs a read, in the owner too.
  const auto prepare = [&] { return PrepareLookups(scratch.path(), /*keys=*/1); };
  return {SystemCallsPerCall(prepare, /*calls=*/20)};
}

// --- Wake-ups

// Passes messages from this process to waiting children, one at a time, and records the latencies.
class Deliveries {
 public:
  // A child calls these when it is about to wait for the first time, and for each message.
  void NoteReady() const { ++shared_->ready; }
  void NoteReceived() const { shared_->received_at.store(NowNanoseconds()); }

  void AwaitReady(int children) const {
    Await([&] { return shared_->ready.load() == children; });
  }

  // Sends a message and waits for its delivery. `pause` lets the children block again.
  void Deliver(const Work& send, absl::Duration pause) {
    shared_->received_at.store(0);
    const int64_t begin = NowNanoseconds();
    send();
    const int64_t sent = NowNanoseconds();
    absl::SleepFor(pause);
    Await([&] { return shared_->received_at.load() != 0; });
    from_call_.Add(shared_->received_at.load() - begin);
    from_return_.Add(shared_->received_at.load() - sent);
  }

  // The latencies from the start of `send`, and from its return.
  Latency from_call() const { return from_call_.Summary(); }
  Latency from_return() const { return from_return_.Summary(); }

 private:
  struct Shared {
    std::atomic<int> ready;
    std::atomic<int64_t> received_at;
  };

  const SharedMemory<Shared> shared_;
  Latencies from_call_;
  Latencies from_return_;
};

constexpr absl::Duration kWakeUpTime = absl::Milliseconds(200);
constexpr absl::Duration kWakeUpPause = absl::Microseconds(500);

[[noreturn]] void PollForever(Log* log, const Deliveries& deliveries) {
  Consumer consumer = Value(log->NewConsumer({.topics = {kTopic}}));
  ConsumerRecords records;
  do {
    Check(consumer.Poll(absl::ZeroDuration(), &records));
  } while (!records.caught_up());
  deliveries.NoteReady();
  while (true) {
    Check(consumer.Poll(absl::Hours(1), &records));
    if (!records.empty()) deliveries.NoteReceived();
  }
}

void WakeConsumer(const std::string& parent, Deliveries* deliveries) {
  const Scratch scratch(parent);
  const ServingChild owner = StartOwner(scratch.path());
  const WorkingChild consumer([&] {
    OpenedTopic opened = OpenShared(scratch.path());
    PollForever(&opened.log, *deliveries);
  });
  deliveries->AwaitReady(1);
  const OpenedTopic opened = OpenShared(scratch.path());
  RepeatFor(kWakeUpTime,
            [&] { deliveries->Deliver([&] { AppendSingly(opened.topic, 1); }, kWakeUpPause); });
}

void WakePipeReader(Deliveries* deliveries) {
  int ends[2];
  Check(pipe(ends) == 0, "cannot create a pipe");
  const WorkingChild reader([&] {
    deliveries->NoteReady();
    for (char value[kValueBytes]; read(ends[0], value, sizeof value) > 0;) {
      deliveries->NoteReceived();
    }
  });
  deliveries->AwaitReady(1);
  const Work send = [&] {
    Check(write(ends[1], kValue.data(), kValueBytes) == std::ssize(kValue), "cannot write a pipe");
  };
  RepeatFor(kWakeUpTime, [&] { deliveries->Deliver(send, kWakeUpPause); });
  close(ends[0]);
  close(ends[1]);
}

Side MedianOf(const Latency& latency) { return {latency.p50_us, latency}; }

Measurement WakeUpAfterAcknowledgement(const std::string& parent) {
  Deliveries deliveries;
  WakeConsumer(parent, &deliveries);
  return {.ours = deliveries.from_return().p50_us, .our_latency = deliveries.from_return()};
}

Measurement WakeUpAgainstPipe(const std::string& parent) {
  Deliveries ours;
  Deliveries theirs;
  WakeConsumer(parent, &ours);
  WakePipeReader(&theirs);
  return Compared(MedianOf(ours.from_call()), MedianOf(theirs.from_call()));
}

// --- Jobs and idle processes

double CpuMicroseconds(const std::list<WorkingChild>& children) {
  double seconds = 0;
  for (const WorkingChild& child : children) seconds += CpuSecondsOf(child.pid());
  return seconds * 1e6;
}

[[noreturn]] void WorkForever(const std::string& directory, const Deliveries& deliveries) {
  OpenedTopic opened = OpenShared(directory);
  ShareConsumer queue =
      Value(opened.log.NewShareConsumer({.group = "workers", .topics = {kTopic}}));
  ConsumerRecords jobs;
  Check(queue.Poll(absl::ZeroDuration(), &jobs));
  deliveries.NoteReady();
  while (true) {
    Check(queue.Poll(absl::Hours(1), &jobs));
    if (jobs.empty()) continue;
    deliveries.NoteReceived();
    Check(queue.Accept(jobs[0]));
  }
}

// Returns the CPU time of all processes per job, in microseconds.
Side CpuPerJob(const std::string& parent, int worker_count) {
  constexpr int kJobs = 25;
  // Long enough for all workers to block again. Otherwise jobs would share their wake-ups.
  constexpr absl::Duration kPause = absl::Milliseconds(10);
  const Scratch scratch(parent);
  const ServingChild owner = StartOwner(scratch.path());
  Deliveries deliveries;
  std::list<WorkingChild> workers;
  for (int i = 0; i < worker_count; ++i) {
    workers.emplace_back([&] { WorkForever(scratch.path(), deliveries); });
  }
  deliveries.AwaitReady(worker_count);
  const OpenedTopic opened = OpenShared(scratch.path());
  // The first job creates the topic for the queue's state, which every process then loads.
  deliveries.Deliver([&] { AppendSingly(opened.topic, 1); }, 10 * kPause);
  const auto used = [&] {
    return CpuMicroseconds(workers) + (owner.CpuSeconds() + CpuSecondsOf(getpid())) * 1e6;
  };
  const double before = used();
  for (int i = 0; i < kJobs; ++i) {
    deliveries.Deliver([&] { AppendSingly(opened.topic, 1); }, kPause);
  }
  return {(used() - before) / kJobs, deliveries.from_call()};
}

// Returns the microseconds of CPU time per second: of the owner, or of all eight guests.
Measurement IdleCpu(const std::string& parent, bool of_owner) {
  constexpr int kGuests = 8;
  const Scratch scratch(parent);
  const ServingChild owner = StartOwner(scratch.path());
  const Deliveries deliveries;
  std::list<WorkingChild> guests;
  for (int i = 0; i < kGuests; ++i) {
    guests.emplace_back([&] {
      OpenedTopic opened = OpenShared(scratch.path());
      AppendSingly(opened.topic, 1);
      PollForever(&opened.log, deliveries);
    });
  }
  deliveries.AwaitReady(kGuests);
  absl::SleepFor(absl::Milliseconds(100));
  const auto used = [&] { return of_owner ? owner.CpuSeconds() * 1e6 : CpuMicroseconds(guests); };
  const double before = used();
  // Each process checks the log's directory once in this time.
  const double seconds = SecondsOf([] { absl::SleepFor(absl::Seconds(2)); });
  return {(used() - before) / seconds};
}

// --- New topics

void CreateTopics(const std::string& directory, int count) {
  Log log = Value(Log::Open({.directory = directory}));
  for (int i = 0; i < count; ++i) Value(log.CreateTopic(absl::StrCat("topic-", i)));
}

// All repetitions use the same large log, because creating it takes seconds.
class NewTopics {
 public:
  explicit NewTopics(std::string parent) : parent_(std::move(parent)) {}

  Measurement Measure() {
    if (!large_.has_value()) CreateTopics(large_.emplace(parent_).path(), 10'000);
    const Scratch small(parent_);
    CreateTopics(small.path(), 100);
    return Compared(MedianInGuest(large_->path()), MedianInGuest(small.path()));
  }

 private:
  Side MedianInGuest(const std::string& directory) {
    const ServingChild owner = StartOwner(directory);
    Log log = Value(Log::Open({.directory = directory, .shared = true}));
    const Work create = [&] { Value(log.CreateTopic(absl::StrCat("new-", ++created_))); };
    create();
    Latencies latencies;
    for (int i = 0; i < 15; ++i) AddLatencyOf(create, &latencies);
    return MedianOf(latencies.Summary());
  }

  const std::string parent_;
  std::optional<Scratch> large_;
  int created_ = 0;
};

}  // namespace

Benchmarks GuestBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const auto new_topics = std::make_shared<NewTopics>(parent);
  return {
      {.name = "guests_latest_vs_owner",
       .unit = "records/s",
       .versus = "in the owner",
       .ratio = Ratio::kTheirsByOurs,
       .bar = AtMost(2, 1),
       .measure = [=] { return Lookups(parent); },
       .remark = "Latest of 1,000 keys in turn, while nothing changes"},
      {.name = "guests_latest_syscalls",
       .unit = "system calls",
       .bar = AtMost(0, 0),
       .measure = [=] { return SystemCallsPerLookup(parent); },
       .remark = "per Latest of a cached record, on the calling thread, while nothing changes"},
      {.name = "guests_wake_up_us",
       .unit = "microseconds",
       .bar = AtMost(100, 50),
       .measure = [=] { return WakeUpAfterAcknowledgement(parent); },
       .remark = "from the return of a guest's `process` append to that of Poll in another guest"},
      {.name = "guests_wake_up_vs_pipe",
       .unit = "microseconds",
       .versus = "a pipe between two processes",
       .measure = [=] { return WakeUpAgainstPipe(parent); },
       .remark = "from the start of a guest's `process` append to the return of Poll in another"},
      {.name = "guests_job_cpu_80_vs_8_workers",
       .unit = "microseconds",
       .versus = "with 8 workers",
       .bar = AtMost(1.5, 1),
       .measure = [=] { return Compared(CpuPerJob(parent, 80), CpuPerJob(parent, 8)); },
       .remark = "CPU time of all processes per job; the latency is from Append to the worker",
       .is_slow = true},
      {.name = "guests_idle_cpu_of_owner",
       .unit = "microseconds, per second",
       .bar = AtMost(200, 0),
       .measure = [=] { return IdleCpu(parent, /*of_owner=*/true); },
       .remark = "eight guests have appended a record each, and are blocked in Poll",
       .is_slow = true},
      {.name = "guests_idle_cpu_of_8_guests",
       .unit = "microseconds, per second",
       .bar = AtMost(800, 0),
       .measure = [=] { return IdleCpu(parent, /*of_owner=*/false); },
       .remark = "eight guests have appended a record each, and are blocked in Poll",
       .is_slow = true},
      {.name = "guests_new_topic_10000_vs_100",
       .unit = "microseconds",
       .versus = "with 100 topics",
       .bar = AtMost(2, 1),
       .measure = [=] { return new_topics->Measure(); },
       .remark = "15 topics per repetition, so the p99 is the slowest of them",
       .is_slow = true},
  };
}

}  // namespace eventlog::bench
