// An open log finishes erasures by their deadlines.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <optional>

#include "components/event_store/stores.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/eventually.h"
#include "support/lab/simulated_disk.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

bool HasNoErasures(const EventStore& store) {
  return Must(store.Describe()).unfinished_erasures.empty();
}

struct StoreWithDeadlines {
  explicit StoreWithDeadlines(Clock* clock)
      : open({.directory = "log", .clock = clock, .file_system = &faults}) {
    for (const char* stream : {"a", "b"}) open.Add(stream, "SECRET");
  }
  bool HasSecret() {
    return std::ranges::any_of(disk.Files(), [&](const std::string& file) {
      return disk.Contents(file).find("SECRET") != std::string::npos;
    });
  }

  SimulatedDisk disk;
  FaultFileSystem faults{&disk};
  OpenStore open;
};

TEST_CASE("all hidden events are removed together, shortly before the first deadline", "[once]") {
  ManualClock clock;
  StoreWithDeadlines world(&clock);
  Log& log = world.open.log;
  Consumer idle = Must(log.NewConsumer({.assignment = {TopicPartition{"events.snapshots", 0}}}));
  const bool polls = GENERATE(false, true);
  const auto pass = [&](absl::Duration time) {
    ConsumerRecords records;
    if (polls) return Must(idle.Poll(time, &records));
    clock.Advance(time);
    Must(log.RunMaintenance());
  };
  Must(world.open.Other().Hide({{.stream = "a"}}, absl::Hours(100)));
  Must(world.open.Other().Hide({{.stream = "b"}}, absl::Hours(10)));
  world.open.store = EventStore();  // the log does not need a handle
  pass(absl::Hours(9) - absl::Seconds(1));
  CHECK(Must(world.open.Other().Describe()).unfinished_erasures.size() == 2);
  pass(absl::Seconds(2));
  CHECK_FALSE(world.HasSecret());
  CHECK(HasNoErasures(world.open.Other()));
  for (int i = 0; i < 5; ++i) pass(absl::Hours(1));
  CHECK(log.UntilMaintenance() > absl::Minutes(1));
}

TEST_CASE("a deadline follows a jump of the wall clock, and outlasts a restart", "[once]") {
  const TempDir directory;
  ManualClock clock;
  const LogOptions options = {.directory = directory.path(), .clock = &clock};
  Must(OpenStore(options).store.Hide({{.stream = "a"}}, absl::Hours(10)));
  OpenStore open(options);
  CHECK(open.log.UntilMaintenance() <= absl::Minutes(1));
  clock.SetWall(clock.Now() + absl::Hours(9));
  Must(open.log.RunMaintenance());
  CHECK(HasNoErasures(open.store));
}

TEST_CASE("a failed erasure is reported and retried", "[once]") {
  ManualClock clock;
  StoreWithDeadlines world(&clock);
  const EventStore& store = world.open.store;
  world.faults.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "OpenFile" && call.path.ends_with(".log.tmp")
               ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
               : absl::OkStatus();
  });
  const std::vector<Erasure> both = {{.stream = "a"}, {.stream = "b"}};
  if (GENERATE(false, true)) {
    CHECK_FALSE(store.EraseAll(both).ok());
  } else {
    Must(store.Hide(both, absl::Minutes(1)));
  }
  for (int i = 0; i < 12; ++i) {
    clock.Advance(absl::Minutes(1));
    Must(world.open.log.RunMaintenance());
    CHECK(ReasonOf(Must(store.Describe()).erasure_error) == ErrorReason::kDiskFull);
  }
  world.faults.Heal();
  clock.Advance(absl::Minutes(1));
  Must(world.open.log.RunMaintenance());
  CHECK_FALSE(world.HasSecret());
  CHECK(HasNoErasures(store));
  CHECK(Must(store.Describe()).erasure_error.ok());
}

TEST_CASE("an erasure is left to another caller, unless that makes no progress", "[once]") {
  ManualClock clock;
  OpenStore open({.memory = true, .clock = &clock});
  const Consumer lock = Must(open.log.NewConsumer({.group = "events.erasure"}));
  Must(open.store.Hide({{.stream = "a"}}, absl::Minutes(1)));
  for (int i = 0; i < 11; ++i) {
    CHECK_FALSE(HasNoErasures(open.store));
    CHECK(Must(open.store.Describe()).erasure_error.ok());
    clock.Advance(absl::Minutes(1));
    Must(open.log.RunMaintenance());
  }
  CHECK(HasNoErasures(open.store));
}

TEST_CASE("a process finishes the erasures that another one has begun", "[once]") {
  const TempDir directory;
  ManualClock manual;
  const bool is_manual = GENERATE(false, true);
  const LogOptions options = {.directory = directory.path(),
                              .background_thread = true,
                              .clock = is_manual ? &manual : Clock::System(),
                              .shared = true};
  std::optional<Log> owner_without_store;
  if (GENERATE(false, true)) owner_without_store = Must(Log::Open(options));
  OpenStore application(options);
  application.Add("a", "SECRET");
  Must(OpenStore(options).store.Hide({{.stream = "a"}}, absl::ZeroDuration()));
  if (is_manual) {
    manual.Advance(absl::Seconds(1));
    Must(application.log.RunMaintenance());
  }
  // Describe would refresh a guest's view of the store, so watch it through another log.
  const OpenStore reader({.directory = directory.path(), .open_mode = OpenMode::kReadOnly});
  CHECK(Eventually([&] { return HasNoErasures(reader.store); }));
}

int CountWorkThreads() {
  int count = 0;
  std::error_code ignored;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task", ignored)) {
    std::string name;
    std::ifstream(task.path() / "comm") >> name;
    count += name == "eventlog-work" ? 1 : 0;
  }
  return count;
}

TEST_CASE("the thread of an erasure ends with it, or with Close", "[once]") {
  StoreWithDeadlines world(Clock::System());
  std::atomic<bool> is_held = true;
  std::atomic<bool> has_begun = false;
  world.faults.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "OpenFile" || !call.path.ends_with(".log.tmp")) return absl::OkStatus();
    has_begun = true;
    is_held.wait(true);
    return absl::OkStatus();
  });
  CHECK(CountWorkThreads() == 0);
  Must(world.open.store.Hide({{.stream = "a"}, {.stream = "b"}}, absl::Milliseconds(100)));
  CHECK(Eventually([&] { return has_begun.load(); }));
  const bool closes = GENERATE(false, true);
  if (closes) {
    CHECK(ReasonOf(world.open.log.Close(absl::ZeroDuration())) == ErrorReason::kTimedOut);
  }
  is_held = false;
  is_held.notify_all();
  if (closes) Must(world.open.log.Close());
  CHECK(Eventually([] { return CountWorkThreads() == 0; }));
  if (closes) world.open = OpenStore({.directory = "log", .file_system = &world.faults});
  CHECK(Eventually([&] { return HasNoErasures(world.open.store); }));
  Must(world.open.log.Close());
  CHECK_FALSE(world.HasSecret());
}

}  // namespace
}  // namespace eventlog::test
