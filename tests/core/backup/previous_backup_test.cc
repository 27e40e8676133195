// Tests backup runs when the log or the previous backup is corrupt or has lost records.
// [promise:backup-keeps-data]
#include <array>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "core/backup/backed_up_log.h"
#include "inspect/verifier.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

enum class Corruption { kRemoved, kHalved, kCorruptHeader, kCorruptMiddle, kCorruptEnd };
constexpr std::array kCorruptions = {Corruption::kRemoved, Corruption::kHalved,
                                     Corruption::kCorruptHeader, Corruption::kCorruptMiddle,
                                     Corruption::kCorruptEnd};

void Corrupt(Corruption corruption, const std::string& path, BackedUpLog* fixture) {
  if (corruption == Corruption::kRemoved) return fixture->Remove(path);
  if (corruption == Corruption::kHalved) return fixture->Halve(path);
  fixture->Overwrite(path, corruption == Corruption::kCorruptHeader ? 10
                           : corruption == Corruption::kCorruptEnd  ? -100
                                                                    : 500);
}

void RequireRejected(BackedUpLog* fixture, const BackupOptions& options = {}) {
  const auto before = AllFiles(fixture->files(), "copy");
  const absl::Status status = fixture->BackUp(options);
  INFO(status.ToString());
  REQUIRE(absl::IsDataLoss(status));
  REQUIRE((AllFiles(fixture->files(), "copy") == before));
  REQUIRE(absl::IsNotFound(fixture->files()->List("copy.eventlog-new.tmp").status()));
}

TEST_CASE("a corrupt log never replaces its good backup", "[backup]") {
  const Corruption corruption = GENERATE(from_range(kCorruptions.begin(), kCorruptions.end()));
  const int segment = GENERATE(0, 2, -2, -1);
  CAPTURE(corruption, segment);
  BackedUpLog fixture;
  Corrupt(corruption, fixture.SegmentOf("log", segment), &fixture);
  RequireRejected(&fixture, {.verify = true, .force = true});
  CHECK(absl::IsDataLoss(fixture.BackUp({}, "first")));
  // Without `verify` the middle of an old segment is not read, and the backup keeps its own copy.
  if (corruption == Corruption::kCorruptMiddle && segment != -1) {
    REQUIRE(fixture.BackUp().ok());
  } else {
    RequireRejected(&fixture);
  }
  CHECK(fixture.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a log that lost records in a repair overwrites its previous backup only with force",
          "[backup]") {
  const Corruption corruption =
      GENERATE(Corruption::kRemoved, Corruption::kHalved, Corruption::kCorruptMiddle);
  const int segment = GENERATE(0, 2, -1);
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  const int appended = GENERATE(0, BackedUpLog::kRecords + 5);
  CAPTURE(corruption, segment, mode, appended);
  BackedUpLog fixture;
  Corrupt(corruption, fixture.SegmentOf("log", segment), &fixture);
  REQUIRE(fixture.Open("log", mode).Close().ok());
  fixture.Append(appended);
  RequireRejected(&fixture);
  REQUIRE(fixture.BackUp({.force = true}).ok());
  CHECK(fixture.BackUp().ok());
}

TEST_CASE("a log restored from an older backup does not overwrite a newer backup", "[backup]") {
  BackedUpLog fixture;
  REQUIRE(fixture.BackUp({}, "monday").ok());
  const std::string topic = GENERATE("t", "created-on-tuesday");
  const bool is_journaled = GENERATE(false, true);
  const int appended = GENERATE(0, 20);
  CAPTURE(topic, is_journaled, appended);
  {
    Log log = fixture.Open();
    REQUIRE(log.OpenTopic(topic)->Append({.key = "0", .value = "only in the newer backup"}).ok());
    if (!is_journaled) REQUIRE(log.Close().ok());
    REQUIRE(fixture.BackUp().ok());
  }
  fixture.ReplaceLogBy("monday");
  fixture.Append(appended, 'b', topic);
  RequireRejected(&fixture);
  CHECK_THAT(std::string(fixture.BackUp().message()), Catch::Contains(topic + "-0"));
}

TEST_CASE("a log that was restored from a backup can be backed up to the same directory again",
          "[backup]") {
  BackedUpLog fixture;
  {
    Log log = fixture.Open();
    REQUIRE(log.OpenTopic("t")->Append({.key = "0", .value = "in the journal"}).ok());
    REQUIRE(fixture.BackUp().ok());
  }
  fixture.ReplaceLogBy("copy");
  fixture.Append(10);
  REQUIRE(fixture.BackUp().ok());
  CHECK(fixture.CountBackedUp() == BackedUpLog::kRecords + 11);
}

TEST_CASE("Backup does not treat deleted or compacted records as data loss", "[backup]") {
  BackedUpLog fixture;
  fixture.Append(3, 'b', "dropped");
  Log log = fixture.Open();
  const Topic topic = *log.OpenTopic("t");
  const auto back_up = [&] {
    REQUIRE(topic.Append({.key = "0", .value = "in the journal"}).ok());
    const absl::Status status = fixture.BackUp();
    INFO(status.ToString());
    REQUIRE(status.ok());
  };
  back_up();
  REQUIRE(topic.DeleteRecords(0, 9).ok());
  back_up();
  REQUIRE(log.DeleteTopic("dropped").ok());
  REQUIRE(log.CreateTopic("dropped").ok());
  back_up();
  REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(topic.Append({.key = "0", .value = "newer"}).ok());
    REQUIRE(topic.Compact().ok());
    back_up();
  }
  CHECK(fixture.CountBackedUp() == 6);
  REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kDelete}).ok());
  REQUIRE(topic.DeleteRecords(0, topic.GetWatermarks(0)->high_watermark).ok());
  back_up();
  CHECK(fixture.CountBackedUp() == 1);
}

TEST_CASE("Backup detects a lost key even after the log was compacted", "[backup]") {
  BackedUpLog fixture;
  REQUIRE(fixture.BackUp({}, "monday").ok());
  REQUIRE(fixture.Open().OpenTopic("t")->Append({.key = "only", .value = "on Tuesday"}).ok());
  REQUIRE(fixture.BackUp().ok());
  const std::string_view event = GENERATE("older restored", "repaired", "newest restored");
  CAPTURE(event);
  if (event == "repaired") {
    fixture.Overwrite(fixture.SegmentOf("log", -1), -3);
    REQUIRE(fixture.Open("log", RecoveryMode::kSkipDamaged).Close().ok());
  } else {
    fixture.ReplaceLogBy(event == "older restored" ? "monday" : "copy");
  }
  fixture.Append(20);
  Log log = fixture.Open();
  REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  REQUIRE(log.OpenTopic("t")->Compact().ok());
  if (event == "newest restored") {
    CHECK(fixture.BackUp().ok());
  } else {
    RequireRejected(&fixture);
  }
}

TEST_CASE("Backup does not treat a key whose tombstone has expired as data loss", "[backup]") {
  BackedUpLog fixture;
  Log log = fixture.Open();
  const TopicOptions options = {.configs = {{"delete.retention.ms", "0"}},
                                .cleanup_policy = CleanupPolicy::kCompact};
  REQUIRE(log.AlterTopic("t", options).ok());
  const Topic topic = *log.OpenTopic("t");
  REQUIRE(topic.Append({.key = "0"}).ok());
  for (int i = 0; i < 3; ++i) {
    REQUIRE(topic.Append({.key = "1", .value = "newer"}).ok());
    REQUIRE(topic.Compact().ok());
  }
  REQUIRE(fixture.BackUp().ok());
  CHECK(fixture.CountBackedUp() == 4);
}

TEST_CASE("verify reports a segment that comes from a diverged history of the log", "[backup]") {
  const TempDir temp;
  const auto append = [&](const std::string& name, char filler) {
    Log log = OpenLog({.directory = temp.path() + name});
    const Topic topic = *log.OpenTopic("t", {.segment_bytes = 64 << 10, .batch_bytes = 4 << 10});
    for (int i = 0; i < 24; ++i) REQUIRE(topic.Append({.value = std::string(10'000, filler)}).ok());
    REQUIRE(log.Backup(temp.path() + name + "-" + filler).ok());
  };
  append("/log", 'a');
  append("/log", 'b');
  REQUIRE(Log::Restore(temp.path() + "/log-a", temp.path() + "/restored").ok());
  append("/restored", 'c');
  REQUIRE(inspect::Verify(temp.path() + "/restored")->damage.empty());
  const std::string segment = "/segments/1-0/00000000000000000036.log";
  REQUIRE(std::filesystem::remove(temp.path() + "/restored" + segment));
  std::filesystem::copy_file(temp.path() + "/log" + segment, temp.path() + "/restored" + segment);
  const auto report = inspect::Verify(temp.path() + "/restored");
  REQUIRE(report->damage.size() == 1);
  CHECK_THAT(report->damage[0].what, Catch::Contains("history has diverged"));
}

TEST_CASE("a backup run repairs a corrupt previous backup from the log", "[backup]") {
  const Corruption corruption = GENERATE(from_range(kCorruptions.begin(), kCorruptions.end()));
  const int segment = GENERATE(0, 2, -1);
  CAPTURE(corruption, segment);
  BackedUpLog fixture;
  const std::string path = fixture.SegmentOf("copy", segment);
  Corrupt(corruption, path, &fixture);
  CHECK(absl::IsDataLoss(Log::Restore("copy", "drill", fixture.files())));
  REQUIRE(
      fixture.BackUp({.verify = corruption == Corruption::kCorruptMiddle && segment != -1}).ok());
  CHECK(fixture.findings().repaired == std::vector{path});
  CHECK(fixture.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a backup run reports no repair after appends, deletions and compaction", "[backup]") {
  BackedUpLog fixture;
  const bool verify = GENERATE(false, true);
  const auto check_run = [&] {
    REQUIRE(fixture.BackUp({.verify = verify}).ok());
    CHECK(fixture.findings().repaired.empty());
  };
  for (const int count : {0, 1, 10}) {
    fixture.Append(count);
    check_run();
  }
  {
    Log log = fixture.Open();
    const Topic topic = *log.OpenTopic("t");
    REQUIRE(topic.DeleteRecords(0, 8).ok());
    check_run();
    REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
    REQUIRE(topic.Compact().ok());
  }
  check_run();
  check_run();
}

TEST_CASE("Backup detects lost records even if they follow corruption in the previous backup",
          "[backup]") {
  BackedUpLog fixture;
  fixture.Overwrite(fixture.SegmentOf("copy", 2), 500);
  fixture.Overwrite(fixture.SegmentOf("log", 2), -100);
  REQUIRE(fixture.Open("log", RecoveryMode::kSkipDamaged).Close().ok());
  RequireRejected(&fixture);
}

TEST_CASE("a previous backup without a readable catalog is replaced only with force", "[backup]") {
  BackedUpLog fixture;
  fixture.Remove("copy/journal/00000000.journal");
  REQUIRE(fixture.BackUp().ok());
  CHECK(fixture.findings().repaired == std::vector<std::string>{"copy/journal"});
  fixture.Overwrite("copy/catalog", 20);
  RequireRejected(&fixture);
  REQUIRE(fixture.BackUp({.force = true}).ok());
  CHECK(fixture.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a backup of an unchanged log writes no segment", "[backup]") {
  BackedUpLog fixture;
  const bool verify = GENERATE(false, true);
  fixture.TakeSegmentWrites();
  REQUIRE(fixture.BackUp({.verify = verify}).ok());
  CHECK(fixture.TakeSegmentWrites() == 0);
  fixture.Append(1);
  REQUIRE(fixture.BackUp({.verify = verify}).ok());
  CHECK(fixture.TakeSegmentWrites() == 1);
}

TEST_CASE("Backup tolerates the files of Finder and Explorer in the target but rejects others",
          "[backup]") {
  BackedUpLog fixture;
  const std::string directory = GENERATE("copy/", "copy/segments/", "copy/segments/1-0/");
  for (const char* name : {".DS_Store", "Thumbs.db", "desktop.ini"})
    fixture.Touch(directory + name);
  REQUIRE(fixture.BackUp().ok());
  CHECK(fixture.files()->List(".")->size() == 2);
  fixture.Touch(directory + "saved.log");
  CHECK(absl::IsAlreadyExists(fixture.BackUp({.force = true})));
  CHECK(AllFiles(fixture.files(), "copy").contains(directory + "saved.log"));
}

TEST_CASE("Backup does not delete a log that has the name of its staging directory", "[backup]") {
  BackedUpLog fixture;
  const std::string name = GENERATE("copy.eventlog-new.tmp", "copy.eventlog-old.tmp");
  REQUIRE(Log::Restore("copy", name, fixture.files()).ok());
  const auto before = AllFiles(fixture.files(), name);
  CHECK(absl::IsAlreadyExists(internal::BackUp(
      {.file_system = fixture.files(), .log_directory = name, .directory = "copy"})));
  CHECK((AllFiles(fixture.files(), name) == before));
  REQUIRE(fixture.Open(name).Close().ok());
  CHECK(absl::IsAlreadyExists(fixture.BackUp()));
  Log log = fixture.Open(name);
  CHECK(ReadTopic(&log, "t").size() == BackedUpLog::kRecords);
}

TEST_CASE("a backup run keeps other backups whose names end in .tmp", "[backup]") {
  BackedUpLog fixture;
  const std::string name = GENERATE("copy.tmp", "copy.old.tmp");
  REQUIRE(fixture.BackUp({}, name).ok());
  const auto before = AllFiles(fixture.files(), name);
  REQUIRE(fixture.BackUp().ok());
  CHECK((AllFiles(fixture.files(), name) == before));
}

TEST_CASE("a corrupt log does not replace a backup that a crash left under a temporary name",
          "[backup]") {
  BackedUpLog fixture;
  REQUIRE(fixture.files()->Rename("copy", "copy.eventlog-old.tmp").ok());
  if (GENERATE(false, true)) REQUIRE(fixture.files()->CreateDirectory("copy").ok());
  fixture.Remove(fixture.SegmentOf("log", 2));
  CHECK(absl::IsDataLoss(fixture.BackUp()));
  CHECK(fixture.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a backup that a crash left under a temporary name is kept if its checkpoint is corrupt",
          "[backup]") {
  BackedUpLog fixture;
  const std::string aside = "copy.eventlog-old.tmp";
  REQUIRE(fixture.files()->Rename("copy", aside).ok());
  fixture.Overwrite(aside + "/checkpoint", 20);
  const auto before = AllFiles(fixture.files(), aside);
  CHECK_THAT(std::string(fixture.BackUp().message()), Catch::Contains(aside));
  CHECK((AllFiles(fixture.files(), aside) == before));
}

TEST_CASE("Open fails for a log with a missing old segment until the segment is copied back",
          "[backup][promise:lost-file]") {
  BackedUpLog fixture;
  const int segment = GENERATE(0, 1, 3, -2);
  const std::string path = fixture.SegmentOf("log", segment);
  fixture.Remove(path);
  if (GENERATE(false, true)) {
    for (const auto& [file, bytes] : AllFiles(fixture.files(), "log/segments")) {
      if (file.ends_with("index")) fixture.Remove(file);
    }
  }
  const absl::Status status =
      Log::Open({.directory = "log", .file_system = fixture.files()}).status();
  CHECK(ReasonOf(status) == ErrorReason::kDurableDataMissing);
  CHECK_THAT(std::string(status.message()), Catch::Contains(path));
  const std::string saved = fixture.SegmentOf("copy", segment);
  REQUIRE(
      internal::ReplaceFile(fixture.files(), path, AllFiles(fixture.files(), "copy")[saved]).ok());
  Log log = fixture.Open();
  CHECK(ReadTopic(&log, "t").size() == BackedUpLog::kRecords);
}

}  // namespace
}  // namespace eventlog::test
