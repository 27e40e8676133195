#include "inspect/journal_follower.h"

#include <random>
#include <utility>

#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "inspect/stored_file.h"
#include "support/catch.h"

namespace eventlog::inspect {
namespace {

struct Fixture {
  Fixture() { Start(); }
  void Start() { follower.Start(ReadCheckpoint(&files, internal::CheckpointPath("log")).value()); }
  // Returns the first offset of each new frame.
  std::vector<int64_t> ReadNew() {
    std::vector<int64_t> offsets;
    while (const auto group = follower.ReadNext().value()) {
      for (const auto& frame : group->group.frames) offsets.push_back(frame.first_offset);
    }
    return offsets;
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  ManualClock clock;
  Log log = Log::Open({.directory = "log", .clock = &clock, .file_system = &memory}).value();
  Topic topic = log.OpenTopic("t").value();
  JournalFollower follower{&files, "log"};
};

TEST_CASE("JournalFollower reads groups of any size exactly once, across journal files",
          "[inspect]") {
  Fixture fixture;
  std::mt19937 random(1);
  int64_t written = 0;
  int64_t read = 0;
  for (int look = 0; look < 200; ++look) {
    for (auto i = random() % 8; i > 0; --i) {
      const std::size_t most = random() % 4 == 0 ? 100'000 : 500;
      REQUIRE(fixture.topic.Append({.value = std::string(random() % most, 'x')}).ok());
      ++written;
    }
    for (const int64_t offset : fixture.ReadNew()) CHECK(offset == read++);
    REQUIRE(read == written);
  }
  CHECK(fixture.memory.List("log/journal")->size() > 4);
}

TEST_CASE("JournalFollower reads journal files that are reused after a checkpoint", "[inspect]") {
  Fixture fixture;
  const std::string value(50'000, 'x');
  int64_t next = 0;
  for (int checkpoint = 0; checkpoint < 5; ++checkpoint) {
    for (int i = 0; i < 40; ++i) {
      REQUIRE(fixture.topic.Append({.value = value}).ok());
      CHECK(fixture.ReadNew() == std::vector{next++});
    }
    fixture.clock.Advance(absl::Minutes(2));
    REQUIRE(fixture.log.RunMaintenance().ok());
    fixture.Start();
    fixture.ReadNew();  // skips the groups that the checkpoint does not cover
  }
}

TEST_CASE("JournalFollower reads several groups at once", "[inspect]") {
  Fixture fixture;
  REQUIRE(fixture.topic.Append({.value = "a"}).ok());
  CHECK(fixture.ReadNew().size() == 1);
  for (const auto& [groups, reads] : {std::pair(0, 1), std::pair(1, 1), std::pair(20, 4)}) {
    fixture.files.ResetCounts();
    for (int i = 0; i < groups; ++i) REQUIRE(fixture.topic.Append({.value = "a"}).ok());
    CHECK(std::ssize(fixture.ReadNew()) == groups);
    CHECK(fixture.files.Count("ReadAt") == reads);
  }
}

TEST_CASE("JournalFollower does not follow a continuous writer forever", "[inspect]") {
  Fixture fixture;
  int appends = 0;
  fixture.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "ReadAt" || appends == 1000) return absl::OkStatus();
    appends += 2;
    absl::Status status = fixture.topic.Append({.value = "a"}).status();
    status.Update(fixture.topic.Append({.value = "a"}).status());
    return status;
  });
  CHECK_FALSE(fixture.ReadNew().empty());
  CHECK(appends < 20);
}

}  // namespace
}  // namespace eventlog::inspect
