// Tests Log::Restore, and how readers detect that a log was restored.
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <random>
#include <string>
#include <vector>

#include "core/backup/backed_up_log.h"
#include "inspect/verifier.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/lab/simulated_disk.h"
#include "support/log_files.h"
#include "support/skip.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

TEST_CASE("a restore copies the backup and leaves it unchanged", "[backup][promise:restore]") {
  const TempDir place;
  {
    Log log = OpenLog({.directory = place / "log"});
    const Topic topic = *log.CreateTopic("t", {.segment_bytes = 64 << 10});
    for (int i = 0; i < 30; ++i) REQUIRE(topic.Append({.value = std::string(9000, 'v')}).ok());
    REQUIRE(log.Backup(place / "copy").ok());
  }
  const auto before = AllFiles(FileSystem::Posix(), place / "copy");
  if (GENERATE(false, true)) std::filesystem::create_directories(place / "restored/lost+found");
  REQUIRE(Log::Restore(place / "copy", place / "restored/").ok());
  CHECK(std::filesystem::hard_link_count(FirstSegment(place / "restored")) == 1);
  Log log = OpenLog({.directory = place / "restored"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "new"}).ok());
  CHECK(ReadTopic(&log, "t").size() == 31);
  CHECK((AllFiles(FileSystem::Posix(), place / "copy") == before));
}

TEST_CASE("corruption of the newest segments in a backup of an open log is detected",
          "[backup][promise:restore]") {
  const TempDir place;
  const std::string copy = place / "copy";
  Log log = OpenLog({.directory = place / "log", .background_thread = false});
  const Topic topic = *log.CreateTopic(
      "t",
      {.durability = GENERATE(Durability::kDisk, Durability::kProcess), .segment_bytes = 1 << 20});
  // These records bypass the journal, and no checkpoint of the log covers them.
  for (int i = 0; i < 10; ++i) REQUIRE(topic.Append({.value = std::string(300'000, 'v')}).ok());
  // Back up as the CLI does, because Log::Backup makes a checkpoint first.
  REQUIRE(
      internal::BackUp(
          {.file_system = FileSystem::Posix(), .log_directory = place / "log", .directory = copy})
          .ok());
  REQUIRE(inspect::Verify(copy)->damage.empty());
  std::string last;
  for (const auto& file : std::filesystem::directory_iterator(copy + "/segments/1-0")) {
    if (file.path().extension() == ".log") last = std::max(last, file.path().string());
  }
  SECTION("a flipped byte in the first segment") { FlipByte(FirstSegment(copy), 400'000); }
  SECTION("a flipped byte in the last segment") { FlipByte(last, 1000); }
  SECTION("a truncated last segment") { std::filesystem::resize_file(last, 1000); }
  SECTION("a missing last segment") { std::filesystem::remove(last); }
  CHECK(!inspect::Verify(copy)->damage.empty());
  CHECK(absl::IsDataLoss(Log::Restore(copy, place / "restored")));
}

TEST_CASE("Open creates no empty log in the target of an interrupted restore",
          "[backup][promise:restore]") {
  const TempDir place;
  {
    Log log = OpenLog({.directory = place / "log"});
    REQUIRE(log.CreateTopic("t")->Append({.value = "v"}).ok());
    REQUIRE(log.Backup(place / "copy").ok());
  }
  const std::string staging =
      place / GENERATE("shop.eventlog-restore.tmp", "shop/.eventlog-restore.tmp");
  std::filesystem::create_directories(staging);
  CHECK(absl::IsDataLoss(Log::Open({.directory = place / "shop"}).status()));
  REQUIRE(Log::Restore(place / "copy", place / "shop").ok());
  CHECK(!std::filesystem::exists(staging));
  Log log = OpenLog({.directory = place / "shop"});
  CHECK(ReadTopic(&log, "t").size() == 1);
}

TEST_CASE("Open creates no empty log while another user's restore is unfinished", "[backup]") {
  namespace fs = std::filesystem;
  const TempDir place;
  fs::permissions(place.path(), fs::perms::all);
  const std::string staging = place / "shop.eventlog-restore.tmp";
  fs::create_directory(staging);
  fs::permissions(staging, fs::perms::none);
  const int rejected = RunInChild([&] {  // root ignores permissions, so switch users
    if (geteuid() == 0 && seteuid(65534) != 0) return 2;
    return absl::IsDataLoss(Log::Open({.directory = place / "shop"}).status()) ? 1 : 0;
  });
  fs::remove(staging);
  CHECK(rejected == 1);
}

TEST_CASE("root cannot restore into the directory of another user", "[backup]") {
  if (geteuid() != 0) return test::Skip("needs root");
  const TempDir place;
  REQUIRE(OpenLog({.directory = place / "log"}).Backup(place / "copy").ok());
  const std::string target = place / "restored";
  std::filesystem::create_directory(target);
  REQUIRE(chown(target.c_str(), 65534, 65534) == 0);
  CHECK(absl::IsPermissionDenied(Log::Restore(place / "copy", target)));
  CHECK(std::filesystem::is_empty(target));
}

TEST_CASE("backup and restore reject a dangling symbolic link as the target", "[backup]") {
  const TempDir place;
  Log log = OpenLog({.directory = place / "log"});
  REQUIRE(log.Backup(place / "copy").ok());
  std::filesystem::create_symlink(place / "unmounted", place / "link");
  const std::string target = place / GENERATE("link", "link/shop");
  CHECK(ReasonOf(log.Backup(target)) == ErrorReason::kDirectoryNotFound);
  CHECK(ReasonOf(Log::Restore(place / "copy", target)) == ErrorReason::kDirectoryNotFound);
  CHECK(std::filesystem::is_symlink(place / "link"));
}

TEST_CASE("a restore rejects a directory that is not empty", "[backup][promise:restore]") {
  BackedUpLog fixture;
  REQUIRE(fixture.files()->CreateDirectory("notes").ok());
  fixture.Touch("notes/mine");
  const auto before = AllFiles(fixture.files(), ".");
  for (const char* target : {"log", "copy", "copy/inner", "notes", "notes/mine"}) {
    CAPTURE(target);
    CHECK(absl::IsAlreadyExists(Log::Restore("copy", target, fixture.files())));
    CHECK((AllFiles(fixture.files(), ".") == before));
  }
}

TEST_CASE("restoring to directory X does not modify an unrelated backup in X.tmp", "[backup]") {
  BackedUpLog fixture;
  REQUIRE(fixture.BackUp({}, "restored.tmp").ok());
  const auto before = AllFiles(fixture.files(), "restored.tmp");
  REQUIRE(Log::Restore("copy", "restored/.", fixture.files()).ok());
  CHECK((AllFiles(fixture.files(), "restored.tmp") == before));
  CHECK(fixture.Open("restored").DescribeTopic("t").ok());
}

TEST_CASE("restoring a corrupt backup fails and leaves no files", "[backup][promise:restore]") {
  BackedUpLog fixture;
  const std::string file = GENERATE("catalog", "checkpoint", "journal/00000000.journal", "");
  fixture.Overwrite(file.empty() ? fixture.SegmentOf("copy", 3) : "copy/" + file,
                    file.empty() ? 500 : 20);
  CHECK(ReasonOf(Log::Restore("copy", "restored", fixture.files())) == ErrorReason::kCorruptData);
  CHECK(fixture.files()->List(".")->size() == 2);
}

TEST_CASE("the error for a corrupt or missing checkpoint or catalog states a remedy", "[backup]") {
  BackedUpLog fixture;
  const std::string file = GENERATE("/catalog", "/checkpoint");
  const bool is_missing = GENERATE(false, true);
  for (const std::string& path : {"log" + file, "copy" + file}) {
    is_missing ? fixture.Remove(path) : fixture.Overwrite(path, 20);
  }
  CHECK_THAT(std::string(Log::Restore("copy", "restored", fixture.files()).message()),
             Catch::Contains("copy" + file) && Catch::Contains("Use another backup"));
  CHECK_THAT(std::string(fixture.BackUp().message()),
             Catch::Contains("log" + file) && Catch::Contains("restore the log from a backup"));
}

TEST_CASE("a crash during a restore leaves the whole log or none and a retry succeeds",
          "[backup][promise:restore]") {
  SimulatedDisk disk;
  {
    Log log = OpenLog({.directory = "log", .background_thread = false, .file_system = &disk});
    const Topic topic = *log.CreateTopic("t", {.segment_bytes = 64 << 10});
    for (int i = 0; i < 9; ++i) REQUIRE(topic.Append({.value = std::string(9000, 'v')}).ok());
    REQUIRE(log.Backup("copy").ok());
  }
  if (GENERATE(false, true)) REQUIRE(internal::CreateDirectories(&disk, "restored").ok());
  const auto open = [](FileSystem* files) {
    return Log::Open({.directory = "restored",
                      .open_mode = OpenMode::kExisting,
                      .background_thread = false,
                      .file_system = files});
  };
  FaultFileSystem calls(&disk);
  calls.Intercept([&](const FaultFileSystem::Call& next) {
    INFO("before call " << next.number << ", " << next.name << " of " << next.path);
    const auto seed = static_cast<uint64_t>(next.number);
    for (const auto& left :
         {disk.AfterKill(), disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, seed)}) {
      auto log = open(left.get());
      if (!log.ok()) {
        const absl::Status retried = Log::Restore("copy", "restored", left.get());
        INFO(retried.ToString());
        REQUIRE(retried.ok());
        log = open(left.get());
      }
      REQUIRE(log.ok());
      REQUIRE(ReadTopic(&*log, "t").size() == 9);
    }
    return absl::OkStatus();
  });
  REQUIRE(Log::Restore("copy", "restored", &calls).ok());
  CHECK(open(disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, 1).get()).ok());
}

class SeededRandom final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override {
    for (char& byte : bytes) byte = static_cast<char>(engine_());
  }

 private:
  std::mt19937 engine_{7};
};

// A reader that keeps its position outside the log, with the values that it has read.
struct Relay {
  std::vector<std::string> values;
  TopicPartitionOffset position = {"t", 0, 0};
};

// Returns the error of the first call that fails.
absl::Status Resume(Log* log, Relay* relay) {
  Consumer consumer = *log->NewConsumer({.assignment = {{"t", 0}}});
  absl::Status status = consumer.Seek({relay->position});
  ConsumerRecords records;
  while (status.ok() && (status = consumer.Poll(absl::ZeroDuration(), &records)).ok()) {
    for (const RecordView& record : records) {
      relay->values.emplace_back(record.value());
      relay->position = {"t", 0, record.offset() + 1, record.leader_epoch()};
    }
    if (records.caught_up()) break;
  }
  return status;
}

TEST_CASE("a reader gets an error if and only if a restore removed records that it had read",
          "[backup][promise:restored-backup][rule:R17]") {
  const bool uses_plain_copies = GENERATE(false, true);
  MemoryFileSystem files;
  SeededRandom epochs;
  std::mt19937 random(1);
  std::vector<std::string> backups;
  Relay relay;
  int truncations = 0;
  for (int round = 0; round < 400; ++round) {
    CAPTURE(round);
    Log log = OpenLog(
        {.directory = "log", .background_thread = false, .file_system = &files, .random = &epochs});
    const Topic topic = *log.OpenTopic("t");
    for (auto i = random() % 4; i > 0; --i) {
      REQUIRE(topic.Append({.value = std::to_string(random())}).ok());
    }
    const std::vector<std::string> values = ReadTopic(&log, "t");
    const bool is_prefix = relay.values.size() <= values.size() &&
                           std::equal(relay.values.begin(), relay.values.end(), values.begin());
    const bool is_online = random() % 3 != 0;
    const absl::Status resumed = is_online ? Resume(&log, &relay) : absl::OkStatus();
    const bool fails = is_online && !is_prefix;
    REQUIRE(ReasonOf(resumed) == (fails ? ErrorReason::kLogTruncated : ErrorReason::kNone));
    if (fails) {
      ++truncations;
      relay = {};
      REQUIRE(Resume(&log, &relay).ok());
    }
    if (backups.empty() || random() % 4 == 0) {
      REQUIRE(log.Backup(backups.emplace_back("backup" + std::to_string(round))).ok());
    }
    REQUIRE(log.Close().ok());
    if (random() % 2 == 0) continue;
    REQUIRE(internal::RemoveTree(&files, "log", /*depth=*/2).ok());
    const std::string& backup = backups[random() % backups.size()];
    if (!uses_plain_copies) {
      REQUIRE(Log::Restore(backup, "log", &files).ok());
      continue;
    }
    REQUIRE(internal::CreateDirectories(&files, "log/segments").ok());
    for (const auto& [path, bytes] : AllFiles(&files, backup)) {
      const std::string copy = "log" + path.substr(backup.size());
      REQUIRE(internal::CreateDirectories(&files, internal::ParentDirectory(copy)).ok());
      REQUIRE(internal::ReplaceFile(&files, copy, bytes).ok());
    }
    TurnIntoLog("log", &files);
  }
  CHECK(truncations > 50);
}

TEST_CASE("a reader of records lost by a second restore is told the end offset of the backup",
          "[backup][promise:restored-backup]") {
  BackedUpLog fixture;
  for (int round = 0; round < 8; ++round) {
    fixture.ReplaceLogBy("copy");
    fixture.Append(2);
    Relay relay;
    {
      Log log = fixture.Open();
      REQUIRE(Resume(&log, &relay).ok());
    }
    fixture.ReplaceLogBy("copy");
    fixture.Append(round % 4);
    const bool is_read_only = round >= 4;
    Log log = is_read_only ? OpenLog({.directory = "log",
                                      .open_mode = OpenMode::kReadOnly,
                                      .background_thread = false,
                                      .file_system = fixture.files()})
                           : fixture.Open();
    CHECK(ActualOffset(Resume(&log, &relay)) == BackedUpLog::kRecords);
  }
}

TEST_CASE("a group's committed offset stays valid across repeated reopens and restores of a log",
          "[backup][promise:restored-backup]") {
  BackedUpLog fixture;
  fixture.ReplaceLogBy("copy");
  {
    // The commit has the log's epoch, which no record has.
    Log log = fixture.Open();
    Consumer consumer = *log.NewConsumer({.group = "g", .topics = {"t"}, .max_poll_records = 1});
    ConsumerRecords records;
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(consumer.Commit().ok());
  }
  const bool appends = GENERATE(false, true);
  fixture.Append(appends ? 1 : 0);
  for (int round = 0; round < 6; ++round) {
    {
      Log log = fixture.Open();
      Consumer consumer = *log.NewConsumer({.group = "g", .topics = {"t"}});
      const ConsumerRecords records = MustPoll(consumer);
      CHECK(records[0].offset() == 1);
      // Outside its group, the epoch of an earlier restore needs a record that confirms it.
      Relay relay = {.position = log.CommittedOffsets("g")->at(0)};
      CHECK(Resume(&log, &relay).ok() == (round < 3 || appends));
    }
    if (round % 3 != 2) continue;
    REQUIRE(fixture.BackUp().ok());
    fixture.ReplaceLogBy("copy");
  }
}

}  // namespace
}  // namespace eventlog::test
