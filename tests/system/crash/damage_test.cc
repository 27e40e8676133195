// Corrupts the files that the scenarios produce. A failure prints its seed. EVENTLOG_DAMAGE_SEED=N
// starts with that seed, and EVENTLOG_DAMAGE_ROUNDS=N runs N rounds. EVENTLOG_DAMAGE_BYTES=N flips
// every bit of the first and last N bytes of a file.
#include "support/lab/damage.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/damage_verifier.h"
#include "support/lab/damaged_log.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

const Scenario& ScenarioNamed(std::string_view name) {
  const auto scenarios = Scenarios();
  const auto found = std::find_if(scenarios.begin(), scenarios.end(),
                                  [name](const Scenario& each) { return each.name == name; });
  REQUIRE(found != scenarios.end());
  return *found;
}

TEST_CASE("corruption anywhere in a log is reported, and no wrong data is returned",
          "[crash][promise:damage]") {
  const uint64_t first = FromEnvironment("EVENTLOG_DAMAGE_SEED", 1);
  const uint64_t rounds = FromEnvironment("EVENTLOG_DAMAGE_ROUNDS", 60);
  DamageStats total;
  for (uint64_t seed = first; seed < first + rounds; ++seed) {
    const std::string wrong = RunDamage({.seed = seed, .opens = 40, .reads = 500}, &total);
    if (!wrong.empty()) FAIL(wrong);
  }
  WARN(fmt::format("{} corruptions: {} rejected, {} reported, {} harmless", total.corruptions,
                   total.refused, total.reported, total.harmless));
  CHECK(total.refused > 0);
  CHECK(total.reported > 0);
  CHECK(total.harmless > 0);
}

TEST_CASE("a bit flip or truncation near the start or end of any file is reported or harmless",
          "[crash]") {
  const uint64_t bytes = FromEnvironment("EVENTLOG_DAMAGE_BYTES", 16);
  DamageStats total;
  for (const char* name : {"topic_creation", "offset_commits"}) {
    const std::string wrong = RunDamage({.scenario = &ScenarioNamed(name),
                                         .ending = Ending::kKilled,
                                         .opens = 0,
                                         .reads = 0,
                                         .every_bit_of_bytes = static_cast<int64_t>(bytes)},
                                        &total);
    if (!wrong.empty()) FAIL(wrong);
  }
  WARN(fmt::format("{} corruptions", total.corruptions));
  CHECK(total.corruptions > 2000);
}

// The result of opening a log with one corrupt file.
struct Outcome {
  std::string text;
  std::string wrong;
  DamageOutcome what = DamageOutcome::kRefused;
};

Outcome OpenDamaged(DamagedLog* log, const FileDamage& change, const std::string& text) {
  const Damage damage = {text, {change}, true};
  const auto disk = log->Copy();
  Apply(damage, disk.get());
  auto opened = log->Open(disk.get(), RecoveryMode::kRefuse);
  Outcome outcome = {text, "", DamageOutcome::kRefused};
  outcome.wrong = opened.ok() ? VerifyDamagedLog(log->image(), damage, RecoveryMode::kRefuse,
                                                 &*opened, &outcome.what)
                              : VerifyOpenError(opened.status(), damage);
  return outcome;
}

// Opens the log with the file deleted, emptied, filled with garbage, or taken from another log.
std::vector<Outcome> Lose(DamagedLog* log, const std::string& path) {
  const FileContents& files = log->sources().files;
  std::vector<Outcome> outcomes;
  const auto lose = [&](const char* how, const FileDamage& change) {
    if (ChangesSomething(change)) outcomes.push_back(OpenDamaged(log, change, path + ": " + how));
  };
  lose("deleted", Deleted(path));
  lose("emptied", Replaced(files, path, ""));
  lose("garbage", Replaced(files, path, std::string(files.at(path).size(), 'g')));
  const auto other = log->sources().other.find(path);
  if (other != log->sources().other.end()) {
    lose("another log's", Replaced(files, path, other->second));
  }
  return outcomes;
}

// A log with every kind of data: committed offsets, checkpoints, indexes and several segments.
struct LostFiles {
  LostFiles() {
    const std::string wrong =
        log.Make(ScenarioNamed(GENERATE(as<std::string>{}, "offset_commits", "rolls", "restarts")),
                 GENERATE(Ending::kClosed, Ending::kKilled), 1);
    REQUIRE(wrong.empty());
  }
  std::vector<std::string> Named(std::string_view part) {
    std::vector<std::string> paths;
    for (const auto& [path, bytes] : log.sources().files) {
      if (path.find(part) != std::string::npos) paths.push_back(path);
    }
    return paths;
  }

  DamagedLog log;
};

TEST_CASE("Open fails if the checkpoint, catalog or journal is lost",
          "[crash][promise:lost-file]") {
  LostFiles lost;
  for (const std::string part : {"/log/checkpoint", "/log/catalog", ".journal", "/journal/files"}) {
    for (const std::string& path : lost.Named(part)) {
      if (path.ends_with(".tmp")) continue;
      for (const Outcome& outcome : Lose(&lost.log, path)) {
        // Overwriting a journal file is harmless if none of its contents are proven durable.
        const bool same_size = part == ".journal" &&
                               outcome.text.find("deleted") == std::string::npos &&
                               outcome.text.find("emptied") == std::string::npos;
        INFO(outcome.text << " " << outcome.wrong);
        CHECK(outcome.wrong.empty());
        if (!same_size) CHECK(outcome.what == DamageOutcome::kRefused);
      }
    }
  }
}

TEST_CASE("a log is intact after losing its index, temporary, reserve or lock files",
          "[crash][promise:lost-file]") {
  LostFiles lost;
  int64_t files = 0;
  for (const std::string part : {".index", ".timeindex", ".tmp", "/reserve", "/lock"}) {
    for (const std::string& path : lost.Named(part)) {
      ++files;
      for (const Outcome& outcome : Lose(&lost.log, path)) {
        INFO(outcome.text << " " << outcome.wrong);
        CHECK(outcome.wrong.empty());
        CHECK(outcome.what == DamageOutcome::kHarmless);
      }
    }
  }
  CHECK(files > 0);
}

// This includes the segments of the committed offsets topic.
TEST_CASE("a lost segment is reported by Open or by the read that needs it", "[crash]") {
  LostFiles lost;
  CHECK_FALSE(lost.Named(".log").empty());
  for (const std::string& path : lost.Named(".log")) {
    for (const Outcome& outcome : Lose(&lost.log, path)) {
      INFO(outcome.text << " " << outcome.wrong);
      CHECK(outcome.wrong.empty());
    }
  }
}

TEST_CASE("an unreadable file causes an error, and no data is lost once it is readable again",
          "[crash]") {
  LostFiles lost;
  for (const auto& [path, bytes] : lost.log.sources().files) {
    const auto disk = lost.log.Copy();
    FaultFileSystem failing(disk.get());
    const std::string part = path.substr(1);  // calls use the relative path
    failing.Intercept([&](const FaultFileSystem::Call& call) {
      return call.path == part && (call.name == "OpenFile" || call.name == "ReadAt")
                 ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call)
                 : absl::OkStatus();
    });
    INFO(path);
    {
      auto log = lost.log.Open(&failing, RecoveryMode::kRefuse);
      if (log.ok()) {
        for (const auto& [place, image] : lost.log.image().partitions) {
          const auto reading = Must(ReadPartition(&*log, place));
          for (const auto& [offset, fingerprint] : reading.records) {
            CHECK(image.At(offset) == fingerprint);
          }
          for (const auto& [offset, error] : reading.errors) CHECK(absl::IsInternal(error));
        }
      } else {
        CHECK(absl::IsInternal(log.status()));
      }
    }
    failing.Heal();
    auto healed = Must(lost.log.Open(&failing, RecoveryMode::kRefuse));
    DamageOutcome outcome = DamageOutcome::kRefused;
    CHECK(VerifyDamagedLog(lost.log.image(), {}, RecoveryMode::kRefuse, &healed, &outcome) == "");
    CHECK(outcome == DamageOutcome::kHarmless);
  }
}

// Opens a log twice, and keeps a copy of one file from the first open.
struct OlderFile {
  explicit OlderFile(const std::string& path) {
    Open();
    Append("one", 3);
    older = disk.Contents(path);
    log = Log();
    Open();
  }
  void Open() {
    log = Log();
    auto opened = Must(Log::Open({.directory = "log", .clock = &clock, .file_system = &disk}));
    log = std::move(opened);
  }
  void Append(const std::string& topic, int records) {
    auto made = Must(log.OpenTopic(topic));
    for (int i = 0; i < records; ++i) REQUIRE(made.Append({.value = "v"}).ok());
  }
  absl::Status KilledAndPutBack(const std::string& path) {
    const auto left = disk.AfterKill();
    left->Replace(path, older);
    return Log::Open({.directory = "log", .clock = &clock, .file_system = left.get()}).status();
  }

  SimulatedDisk disk;
  ManualClock clock;
  Log log;
  std::string older;
};

TEST_CASE("Open rejects an outdated checkpoint if the log was written since",
          "[crash][promise:lost-file]") {
  const std::string path = "log/checkpoint";
  OlderFile log(path);
  log.Append("one", 2);
  if (GENERATE(true, false)) {  // the later open's records are in a segment; its journal is reused
    log.log = Log();
    log.Open();
    log.Append("one", 1);
  }
  const absl::Status refused = log.KilledAndPutBack(path);
  INFO(refused);
  CHECK(ReasonOf(refused) == ErrorReason::kCorruptData);
  CHECK_THAT(std::string(refused.message()), Catch::Contains("checkpoint"));
}

TEST_CASE("Open rejects an outdated catalog that lacks a topic or partition with records",
          "[crash][promise:lost-file]") {
  const std::string path = "log/catalog";
  OlderFile log(path);
  if (GENERATE(true, false)) {
    log.Append("two", 1);
  } else {
    REQUIRE(log.log.AlterTopic("one", {.partitions = 2}).ok());
    auto topic = log.log.OpenTopic("one");
    REQUIRE(topic->Append({.value = "v", .partition = 1}).ok());
  }
  if (GENERATE(true, false)) REQUIRE(log.log.Close().ok());
  const absl::Status refused = log.KilledAndPutBack(path);
  INFO(refused);
  CHECK(ReasonOf(refused) == ErrorReason::kCorruptData);
  CHECK_THAT(std::string(refused.message()), Catch::Contains("log/catalog"));
}

}  // namespace
}  // namespace eventlog::test
