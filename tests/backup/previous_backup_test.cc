// What a backup run does when the log or the previous backup is corrupt or has lost records.
// [promise:backup-keeps-data]
#include <array>
#include <filesystem>
#include <string>
#include <string_view>

#include "backup/backed_up_log.h"
#include "inspect/verifier.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

enum class Harm { kRemoved, kHalved, kCorruptHeader, kCorruptMiddle, kCorruptEnd };
constexpr std::array kHarms = {Harm::kRemoved, Harm::kHalved, Harm::kCorruptHeader,
                               Harm::kCorruptMiddle, Harm::kCorruptEnd};

void Inflict(Harm harm, const std::string& path, BackedUpLog* shop) {
  if (harm == Harm::kRemoved) return shop->Remove(path);
  if (harm == Harm::kHalved) return shop->Halve(path);
  shop->Overwrite(path, harm == Harm::kCorruptHeader ? 10 : harm == Harm::kCorruptEnd ? -100 : 500);
}

void RequireRejected(BackedUpLog* shop, const BackupOptions& options = {}) {
  const auto before = AllFiles(shop->files(), "copy");
  const absl::Status status = shop->BackUp(options);
  INFO(status.ToString());
  REQUIRE(absl::IsDataLoss(status));
  REQUIRE((AllFiles(shop->files(), "copy") == before));
  REQUIRE(absl::IsNotFound(shop->files()->List("copy.eventlog-new.tmp").status()));
}

TEST_CASE("a corrupt log never replaces its good backup", "[backup]") {
  const Harm harm = GENERATE(from_range(kHarms.begin(), kHarms.end()));
  const int segment = GENERATE(0, 2, -2, -1);
  CAPTURE(harm, segment);
  BackedUpLog shop;
  Inflict(harm, shop.SegmentOf("log", segment), &shop);
  RequireRejected(&shop, {.verify = true, .force = true});
  CHECK(absl::IsDataLoss(shop.BackUp({}, "first")));
  // Without `verify` the middle of an old segment is not read, and the backup keeps its own copy.
  if (harm == Harm::kCorruptMiddle && segment != -1) {
    REQUIRE(shop.BackUp().ok());
  } else {
    RequireRejected(&shop);
  }
  CHECK(shop.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a repaired log replaces a more complete backup only with force", "[backup]") {
  const Harm harm = GENERATE(Harm::kRemoved, Harm::kHalved, Harm::kCorruptMiddle);
  const int segment = GENERATE(0, 2, -1);
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  const int appended = GENERATE(0, BackedUpLog::kRecords + 5);
  CAPTURE(harm, segment, mode, appended);
  BackedUpLog shop;
  Inflict(harm, shop.SegmentOf("log", segment), &shop);
  REQUIRE(shop.Open("log", mode).Close().ok());
  shop.Append(appended);
  RequireRejected(&shop);
  REQUIRE(shop.BackUp({.force = true}).ok());
  CHECK(shop.BackUp().ok());
}

TEST_CASE("a log restored from an older backup does not replace a newer one", "[backup]") {
  BackedUpLog shop;
  REQUIRE(shop.BackUp({}, "monday").ok());
  const std::string topic = GENERATE("t", "created-on-tuesday");
  const bool is_journaled = GENERATE(false, true);
  const int appended = GENERATE(0, 20);
  CAPTURE(topic, is_journaled, appended);
  {
    Log log = shop.Open();
    REQUIRE(log.OpenTopic(topic)->Append({.key = "0", .value = "only in the newer backup"}).ok());
    if (!is_journaled) REQUIRE(log.Close().ok());
    REQUIRE(shop.BackUp().ok());
  }
  shop.ReplaceLogBy("monday");
  shop.Append(appended, 'b', topic);
  RequireRejected(&shop);
  CHECK_THAT(std::string(shop.BackUp().message()), Catch::Contains(topic + "-0"));
}

TEST_CASE("a log restored from its newest backup replaces that backup", "[backup]") {
  BackedUpLog shop;
  {
    Log log = shop.Open();
    REQUIRE(log.OpenTopic("t")->Append({.key = "0", .value = "in the journal"}).ok());
    REQUIRE(shop.BackUp().ok());
  }
  shop.ReplaceLogBy("copy");
  shop.Append(10);
  REQUIRE(shop.BackUp().ok());
  CHECK(shop.CountBackedUp() == BackedUpLog::kRecords + 11);
}

TEST_CASE("deletion and compaction do not count as a loss", "[backup]") {
  BackedUpLog shop;
  shop.Append(3, 'b', "dropped");
  Log log = shop.Open();
  const Topic topic = *log.OpenTopic("t");
  const auto back_up = [&] {
    REQUIRE(topic.Append({.key = "0", .value = "in the journal"}).ok());
    const absl::Status status = shop.BackUp();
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
  CHECK(shop.CountBackedUp() == 6);
  REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kDelete}).ok());
  REQUIRE(topic.DeleteRecords(0, topic.GetWatermarks(0)->high_watermark).ok());
  back_up();
  CHECK(shop.CountBackedUp() == 1);
}

TEST_CASE("compaction does not hide that the log has lost a key", "[backup]") {
  BackedUpLog shop;
  REQUIRE(shop.BackUp({}, "monday").ok());
  REQUIRE(shop.Open().OpenTopic("t")->Append({.key = "only", .value = "on Tuesday"}).ok());
  REQUIRE(shop.BackUp().ok());
  const std::string_view event = GENERATE("older restored", "repaired", "newest restored");
  CAPTURE(event);
  if (event == "repaired") {
    shop.Overwrite(shop.SegmentOf("log", -1), -3);
    REQUIRE(shop.Open("log", RecoveryMode::kSkipDamaged).Close().ok());
  } else {
    shop.ReplaceLogBy(event == "older restored" ? "monday" : "copy");
  }
  shop.Append(20);
  Log log = shop.Open();
  REQUIRE(log.AlterTopic("t", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  REQUIRE(log.OpenTopic("t")->Compact().ok());
  if (event == "newest restored") {
    CHECK(shop.BackUp().ok());
  } else {
    RequireRejected(&shop);
  }
}

TEST_CASE("a key whose tombstone has expired does not count as a loss", "[backup]") {
  BackedUpLog shop;
  Log log = shop.Open();
  const TopicOptions options = {.configs = {{"delete.retention.ms", "0"}},
                                .cleanup_policy = CleanupPolicy::kCompact};
  REQUIRE(log.AlterTopic("t", options).ok());
  const Topic topic = *log.OpenTopic("t");
  REQUIRE(topic.Append({.key = "0"}).ok());
  for (int i = 0; i < 3; ++i) {
    REQUIRE(topic.Append({.key = "1", .value = "newer"}).ok());
    REQUIRE(topic.Compact().ok());
  }
  REQUIRE(shop.BackUp().ok());
  CHECK(shop.CountBackedUp() == 4);
}

TEST_CASE("verify reports a segment from another history of the log", "[backup]") {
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
  CHECK_THAT(report->damage[0].what, Catch::Contains("another history"));
}

TEST_CASE("a backup run repairs a corrupt previous backup from the log", "[backup]") {
  const Harm harm = GENERATE(from_range(kHarms.begin(), kHarms.end()));
  const int segment = GENERATE(0, 2, -1);
  CAPTURE(harm, segment);
  BackedUpLog shop;
  Inflict(harm, shop.SegmentOf("copy", segment), &shop);
  CHECK(absl::IsDataLoss(Log::Restore("copy", "drill", shop.files())));
  REQUIRE(shop.BackUp({.verify = harm == Harm::kCorruptMiddle && segment != -1}).ok());
  CHECK(shop.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("records behind corruption in the previous backup still count", "[backup]") {
  BackedUpLog shop;
  shop.Overwrite(shop.SegmentOf("copy", 2), 500);
  shop.Overwrite(shop.SegmentOf("log", 2), -100);
  REQUIRE(shop.Open("log", RecoveryMode::kSkipDamaged).Close().ok());
  RequireRejected(&shop);
}

TEST_CASE("a previous backup without a readable catalog is replaced only with force", "[backup]") {
  BackedUpLog shop;
  shop.Remove("copy/journal/00000000.journal");
  REQUIRE(shop.BackUp().ok());
  shop.Overwrite("copy/catalog", 20);
  RequireRejected(&shop);
  REQUIRE(shop.BackUp({.force = true}).ok());
  CHECK(shop.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a backup of an unchanged log writes no segment", "[backup]") {
  BackedUpLog shop;
  const bool verify = GENERATE(false, true);
  shop.TakeSegmentWrites();
  REQUIRE(shop.BackUp({.verify = verify}).ok());
  CHECK(shop.TakeSegmentWrites() == 0);
  shop.Append(1);
  REQUIRE(shop.BackUp({.verify = verify}).ok());
  CHECK(shop.TakeSegmentWrites() == 1);
}

TEST_CASE("file manager metadata does not stop a backup but other files do", "[backup]") {
  BackedUpLog shop;
  const std::string directory = GENERATE("copy/", "copy/segments/", "copy/segments/1-0/");
  shop.Touch(directory + ".DS_Store");
  shop.Touch(directory + "desktop.ini");
  REQUIRE(shop.BackUp().ok());
  CHECK(shop.files()->List(".")->size() == 2);
  shop.Touch(directory + "saved.log");
  CHECK(absl::IsAlreadyExists(shop.BackUp({.force = true})));
  CHECK(AllFiles(shop.files(), "copy").contains(directory + "saved.log"));
}

TEST_CASE("a log that has the name of a temporary directory is not deleted", "[backup]") {
  BackedUpLog shop;
  const std::string name = GENERATE("copy.eventlog-new.tmp", "copy.eventlog-old.tmp");
  REQUIRE(Log::Restore("copy", name, shop.files()).ok());
  const auto before = AllFiles(shop.files(), name);
  CHECK(absl::IsAlreadyExists(
      internal::BackUp({.file_system = shop.files(), .log_directory = name, .directory = "copy"})));
  CHECK((AllFiles(shop.files(), name) == before));
  REQUIRE(shop.Open(name).Close().ok());
  CHECK(absl::IsAlreadyExists(shop.BackUp()));
  Log log = shop.Open(name);
  CHECK(ReadTopic(&log, "t").size() == BackedUpLog::kRecords);
}

TEST_CASE("a backup run keeps other backups whose names end in .tmp", "[backup]") {
  BackedUpLog shop;
  const std::string name = GENERATE("copy.tmp", "copy.old.tmp");
  REQUIRE(shop.BackUp({}, name).ok());
  const auto before = AllFiles(shop.files(), name);
  REQUIRE(shop.BackUp().ok());
  CHECK((AllFiles(shop.files(), name) == before));
}

TEST_CASE("a previous backup that a crash has left aside is still protected", "[backup]") {
  BackedUpLog shop;
  REQUIRE(shop.files()->Rename("copy", "copy.eventlog-old.tmp").ok());
  if (GENERATE(false, true)) REQUIRE(shop.files()->CreateDirectory("copy").ok());
  shop.Remove(shop.SegmentOf("log", 2));
  CHECK(absl::IsDataLoss(shop.BackUp()));
  CHECK(shop.CountBackedUp() == BackedUpLog::kRecords);
}

TEST_CASE("a log that lacks an old segment is rejected until it is copied back",
          "[backup][promise:lost-file]") {
  BackedUpLog shop;
  const int segment = GENERATE(0, 1, 3, -2);
  const std::string path = shop.SegmentOf("log", segment);
  shop.Remove(path);
  if (GENERATE(false, true)) {
    for (const auto& [file, bytes] : AllFiles(shop.files(), "log/segments")) {
      if (file.ends_with("index")) shop.Remove(file);
    }
  }
  const absl::Status status = Log::Open({.directory = "log", .file_system = shop.files()}).status();
  CHECK(ReasonOf(status) == ErrorReason::kDurableDataMissing);
  CHECK_THAT(std::string(status.message()), Catch::Contains(path));
  const std::string saved = shop.SegmentOf("copy", segment);
  REQUIRE(internal::ReplaceFile(shop.files(), path, AllFiles(shop.files(), "copy")[saved]).ok());
  Log log = shop.Open();
  CHECK(ReadTopic(&log, "t").size() == BackedUpLog::kRecords);
}

}  // namespace
}  // namespace eventlog::test
