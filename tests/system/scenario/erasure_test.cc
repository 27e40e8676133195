// Tests that removed records are erased from every file of the log, including the journal and the
// arena.
#include <algorithm>
#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Paths = std::vector<std::string>;
using Fault = FaultFileSystem::Fault;

constexpr char kSecret[] = "the-secret-value";

void FindSecret(FileSystem* files, const std::string& path, Paths* found) {
  if (const auto names = files->List(path); names.ok()) {
    for (const std::string& name : *names) FindSecret(files, path + "/" + name, found);
    return;
  }
  const auto file = files->OpenFile(path, FileSystem::Open::kReadOnly);
  if (absl::IsNotFound(file.status()) || path.ends_with("/owner.sock")) return;
  REQUIRE(file.ok());
  std::string bytes(static_cast<std::size_t>(*(*file)->Size()), '\0');
  REQUIRE((*file)->ReadAt(0, absl::MakeSpan(bytes)).ok());
  if (bytes.find(kSecret) != std::string::npos) found->push_back(path);
}

// A log with a compacted topic "keys", in which the key "ann" has the secret, and a topic "other".
struct SecretLog {
  explicit SecretLog(World world, Durability durability = Durability::kDisk)
      : place(world),
        files(world == World::kDirectory ? FileSystem::Posix() : place.file_system()),
        faults(files) {
    Open();
    keys = *log.OpenTopic("keys",
                          {.durability = durability, .cleanup_policy = CleanupPolicy::kCompact});
    other = *log.OpenTopic("other", {.durability = durability});
    // Pad the files, so that later records do not overwrite the secret by chance.
    for (int i = 0; i < 20; ++i) {
      REQUIRE(keys.Append({.key = "bob", .value = std::string(500, 'b')}).ok());
    }
    REQUIRE(keys.Append({.key = "ann", .value = kSecret}).ok());
    REQUIRE(other.Append({.value = "kept"}).ok());
    REQUIRE(!WithSecret().empty());
  }
  void Open() {
    log = Log();
    LogOptions options = place.options();
    options.file_system = &faults;
    options.clock = &clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kErasureIncomplete) ++incomplete;
    };
    log = OpenLog(options);
  }
  void Reopen() {
    Open();
    keys = *log.OpenTopic("keys");
    other = *log.OpenTopic("other");
  }
  Paths WithSecret() const {
    Paths found;
    FindSecret(files, place.directory(), &found);
    return found;
  }
  void Pass(absl::Duration time) {
    constexpr int kSteps = 200;
    for (int i = 0; i < kSteps; ++i) {
      clock.Advance(time / kSteps);
      REQUIRE(log.RunMaintenance().ok());
    }
  }
  void FillDisk() {
    faults.Intercept([](const FaultFileSystem::Call& call) {
      const bool grows = call.name == "Allocate" && call.path.ends_with(".journal");
      return grows ? FaultFileSystem::ErrorOf(Fault::kDiskFull, call) : absl::OkStatus();
    });
  }

  ManualClock clock;
  Place place;
  FileSystem* const files;
  FaultFileSystem faults;
  std::atomic<int> incomplete{0};
  Log log;
  Topic keys;
  Topic other;
};

TEST_CASE("no file contains removed records after Compact, DeleteTopic or DeleteRecords",
          "[scenario][promise:erasure][not-leader]") {
  const World where = GENERATE(World::kMemoryFileSystem, World::kDirectory);
  SecretLog world(where, GENERATE(Durability::kDisk, Durability::kProcess));
  if (GENERATE(false, true)) world.Reopen();
  SECTION("Compact") {
    REQUIRE(world.keys.Append({.key = "ann"}).ok());
    REQUIRE(world.keys.Compact().ok());
    CHECK(world.keys.Latest("bob")->value.has_value());
  }
  SECTION("DeleteTopic") { REQUIRE(world.log.DeleteTopic("keys").ok()); }
  SECTION("DeleteRecords") { REQUIRE(world.keys.DeleteRecords(0, 21).ok()); }
  CHECK(world.WithSecret() == Paths());
  CHECK(world.incomplete == 0);
  if (where == World::kMemoryFileSystem) {
    world.place.file_system()->CutPower();
    CHECK(world.WithSecret() == Paths());
  }
  world.Open();
  CHECK(ReadTopic(&world.log, "other") == std::vector<std::string>{"kept"});
}

TEST_CASE("erasure is complete and loses nothing during concurrent appends and reads",
          "[scenario][not-leader]") {
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  SecretLog world(World::kDirectory, durability);
  REQUIRE(world.log.DeleteTopic("keys").ok());
  Log reader = OpenLog({.directory = world.place.directory(), .open_mode = OpenMode::kReadOnly});
  std::atomic<std::size_t> allowed{0};
  std::atomic<bool> stops{false};
  std::vector<std::string> appended = {"kept"};
  std::thread writer([&] {
    while (!stops) {
      const std::string value = std::to_string(appended.size());
      if (appended.size() < allowed && world.other.Append({.value = value}).ok()) {
        appended.push_back(value);
      }
      std::this_thread::yield();
    }
  });
  for (int round = 0; round < 20; ++round) {
    const Topic topic = *world.log.OpenTopic("secrets", {.durability = durability});
    CHECK(topic.Append({.value = std::string(5000, 'x') + kSecret}).ok());
    std::thread late([topic] {  // until the deletion rejects it
      for (int i = 0; i < 1000 && topic.Append({.value = kSecret}).ok(); ++i) continue;
    });
    allowed += 500;
    CHECK(world.log.DeleteTopic("secrets").ok());
    CHECK(world.WithSecret() == Paths());
    late.join();
  }
  stops = true;
  writer.join();
  REQUIRE(world.log.Close().ok());
  REQUIRE(reader.RunMaintenance().ok());
  CHECK(ReadTopic(&reader, "other") == appended);
  world.Open();
  CHECK(ReadTopic(&world.log, "other") == appended);
}

TEST_CASE("a power loss at any point of an erasure loses no record, and a retry completes it",
          "[scenario][not-leader]") {
  for (int64_t last_call = 1;; ++last_call) {
    INFO("power loss at call " << last_call);
    SecretLog world(World::kMemoryFileSystem);
    world.faults.ResetCounts();
    world.faults.Intercept([last_call](const FaultFileSystem::Call& call) {
      return call.number < last_call ? absl::OkStatus()
                                     : FaultFileSystem::ErrorOf(Fault::kIoError, call);
    });
    world.log.DeleteTopic("keys").IgnoreError();
    const bool was_interrupted = world.faults.Count() >= last_call;
    world.place.file_system()->CutPower();
    world.log = Log();
    world.faults.Heal();
    world.Open();
    REQUIRE(ReadTopic(&world.log, "other") == std::vector<std::string>{"kept"});
    const absl::Status again = world.log.DeleteTopic("keys");
    REQUIRE((again.ok() || absl::IsNotFound(again)));
    REQUIRE(world.WithSecret() == Paths());
    if (!was_interrupted) break;
  }
}

TEST_CASE("the next Open resumes an erasure that power loss has interrupted at any point",
          "[scenario][not-leader]") {
  const bool deletes_topic = GENERATE(true, false);
  int resumed = 0;
  for (int64_t last_call = 1, calls = 1; calls >= last_call - 1; ++last_call) {
    INFO("power loss at call " << last_call);
    SecretLog world(World::kMemoryFileSystem);
    world.faults.ResetCounts();
    world.faults.Intercept([last_call](const FaultFileSystem::Call& call) {
      return call.number < last_call ? absl::OkStatus()
                                     : FaultFileSystem::ErrorOf(Fault::kIoError, call);
    });
    (deletes_topic ? world.log.DeleteTopic("keys") : world.keys.DeleteRecords(0, 21)).IgnoreError();
    calls = world.faults.Count();
    world.place.file_system()->CutPower();
    world.log = Log();
    world.faults.Heal();
    world.Open();
    const auto keys = world.log.DescribeTopic("keys");
    if (keys.ok() && keys->partitions[0].watermarks.log_start_offset == 0) continue;
    resumed += world.WithSecret().empty() ? 0 : 1;
    REQUIRE(world.log.Close().ok());
    REQUIRE(world.WithSecret() == Paths());
  }
  CHECK(resumed > 0);
}

TEST_CASE("an erasure that a full disk has delayed survives restarts", "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  world.FillDisk();
  REQUIRE(world.log.DeleteTopic("keys").ok());
  if (GENERATE(false, true)) world.place.file_system()->CutPower();
  world.log = Log();
  world.faults.Heal();
  world.Open();
  REQUIRE(!world.WithSecret().empty());
  world.place.file_system()->CutPower();
  world.Open();
  SECTION("in the background") { world.Pass(absl::Minutes(10)); }
  SECTION("at Close") { REQUIRE(world.log.Close().ok()); }
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("max.compaction.lag.ms erases a value that was compacted just before a crash",
          "[scenario][not-leader][not-tiny]") {
  SecretLog world(World::kMemoryFileSystem);
  REQUIRE(world.log.AlterTopic("keys", {.configs = {{"max.compaction.lag.ms", "3600000"}}}).ok());
  REQUIRE(world.keys.Append({.key = "ann"}).ok());
  world.Pass(absl::Minutes(50));
  const auto is_segment = [](const std::string& path) { return path.ends_with(".log"); };
  for (Paths paths = world.WithSecret(); std::any_of(paths.begin(), paths.end(), is_segment);
       paths = world.WithSecret()) {
    world.Pass(absl::Seconds(20));
  }
  world.place.file_system()->CutPower();
  world.Open();
  REQUIRE(!world.WithSecret().empty());
  world.Pass(absl::Minutes(10));
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("DeleteTopic succeeds on a full disk, and erasing its data is reported and retried",
          "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  world.FillDisk();
  REQUIRE(world.log.DeleteTopic("keys").ok());
  CHECK(world.incomplete == 1);
  CHECK(!world.WithSecret().empty());
  CHECK(world.other.Append({.value = "more"}).ok());
  world.faults.Heal();
  SECTION("in the background") { world.Pass(absl::Minutes(10)); }
  SECTION("at Close") { REQUIRE(world.log.Close().ok()); }
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("Compact returns an error if it cannot erase the removed records from every file",
          "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  REQUIRE(world.keys.Append({.key = "ann"}).ok());
  SECTION("a journal file") { world.FillDisk(); }
  SECTION("a replaced segment") {
    world.faults.Intercept([](const FaultFileSystem::Call& call) {
      const bool fails = call.name == "Remove" && call.path.ends_with(".log");
      return fails ? FaultFileSystem::ErrorOf(Fault::kIoError, call) : absl::OkStatus();
    });
  }
  CHECK(!world.keys.Compact().ok());
  world.faults.Heal();
  CHECK(world.keys.Compact().ok());
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("max.compaction.lag.ms erases a deleted value in an idle log", "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  REQUIRE(world.log.AlterTopic("keys", {.configs = {{"max.compaction.lag.ms", "3600000"}}}).ok());
  REQUIRE(world.keys.Append({.key = "ann"}).ok());
  if (GENERATE(false, true)) world.Reopen();
  world.Pass(absl::Minutes(50));
  CHECK(!world.WithSecret().empty());
  world.Pass(absl::Minutes(30));
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("max.compaction.lag.ms erases a value from disk even if retention deleted it first",
          "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  const TopicOptions options = {.configs = {{"cleanup.policy", "compact,delete"},
                                            {"segment.ms", "60000"},
                                            {"retention.ms", "600000"},
                                            {"max.compaction.lag.ms", "3600000"}}};
  REQUIRE(world.log.AlterTopic("keys", options).ok());
  REQUIRE(world.keys.Append({.key = "ann"}).ok());
  world.Pass(absl::Minutes(80));
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("deleting many topics in a row overwrites the journal only for the first one",
          "[scenario][not-leader]") {
  SecretLog world(World::kMemoryFileSystem);
  for (int i = 0; i < 20; ++i) {
    REQUIRE(world.log.OpenTopic(std::to_string(i))->Append({.value = kSecret}).ok());
  }
  REQUIRE(world.log.DeleteTopic("keys").ok());
  int calls = 0;
  world.faults.Intercept([&calls](const FaultFileSystem::Call& call) {
    if (call.path.ends_with(".journal") || call.path.ends_with("checkpoint.tmp")) ++calls;
    return absl::OkStatus();
  });
  for (int i = 0; i < 20; ++i) REQUIRE(world.log.DeleteTopic(std::to_string(i)).ok());
  world.faults.Heal();
  CHECK(calls == 0);
  CHECK(world.WithSecret() == Paths());
}

TEST_CASE("a guest's repeated DeleteTopic completes an interrupted erasure",
          "[scenario][not-leader]") {
  SecretLog world(World::kDirectory);
  world.FillDisk();
  REQUIRE(world.log.DeleteTopic("keys").ok());
  world.log = Log();
  const LogOptions shared = {.directory = world.place.directory(), .shared = true};
  const Log owner = OpenLog(shared);
  Log guest = OpenLog(shared);
  REQUIRE(!world.WithSecret().empty());
  CHECK(ReasonOf(guest.DeleteTopic("keys")) == ErrorReason::kUnknownTopic);
  CHECK(world.WithSecret() == Paths());
}

}  // namespace
}  // namespace eventlog::test
