// Tests the contents and cost of a backup, and which target directories it rejects.
#include "backup/backup.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "base/error.h"
#include "core/backup/backed_up_log.h"
#include "core/backup/copied_log.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/catalog_file.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::internal {
namespace {

using test::Acknowledged;
using test::AllFiles;
using test::CopiedLog;
using test::TempDir;

// A file system that rejects hard links to the log's files, as if the backup were on another disk.
class OtherDisk {
 public:
  OtherDisk() {
    files_.Intercept([this](const FaultFileSystem::Call& call) {
      const bool is_segment = call.path.contains(".tmp/") && call.path.ends_with(".log");
      if (call.name == "WriteAt" && is_segment) ++copied_;
      const bool is_link = call.name == "Link" && !call.path.starts_with("copy/");
      return is_link ? absl::InternalError("Invalid cross-device link") : absl::OkStatus();
    });
  }

  FaultFileSystem* files() { return &files_; }
  // Returns the number of segment writes since the last call.
  int64_t TakeCopied() { return std::exchange(copied_, 0); }

 private:
  MemoryFileSystem memory_;
  FaultFileSystem files_{&memory_};
  int64_t copied_ = 0;
};

TEST_CASE("a backup contains the whole log, and later backups replace it", "[backup]") {
  const bool in_memory = GENERATE(true, false);
  const TempDir place;
  MemoryFileSystem memory;
  FileSystem* const files = in_memory ? &memory : FileSystem::Posix();
  const std::string root = in_memory ? "" : place.path() + "/";
  CopiedLog log(files, root + "log");
  const std::string copy = root + "backups/monday";
  for (int round = 0; round < 3; ++round) {
    log.AppendBulk();
    log.Compact();
    REQUIRE(log.log().Backup(copy + "/").ok());
    CHECK(files->List(root + "backups")->size() == 1);
    // Verify would turn the backup into an independent log, so open a copy.
    const std::string opened = root + "opened" + std::to_string(round);
    REQUIRE(BackUp({.file_system = files, .log_directory = copy, .directory = opened}).ok());
    CopiedLog::Verify(files, opened, log.acknowledged());
  }
}

TEST_CASE("a backup cannot be opened for writing, and stays replaceable",
          "[backup][promise:read-only-backup]") {
  const TempDir place;
  Log log = test::OpenLog({.directory = place / "log"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
  const std::string copy = place / "copy";
  REQUIRE(log.Backup(copy).ok());
  const auto without_lock = [&] {
    auto files = AllFiles(FileSystem::Posix(), copy);
    files.erase(LockPath(copy));
    return files;
  };
  const auto before = without_lock();
  for (const LogOptions& options :
       std::vector<LogOptions>{{.directory = copy},
                               {.directory = copy, .shared = true},
                               {.directory = copy, .recovery_mode = RecoveryMode::kTruncate}}) {
    const absl::Status opened = Log::Open(options).status();
    CHECK(ReasonOf(opened) == ErrorReason::kReadOnly);
    CHECK_THAT(opened.ToString(), Catch::Contains("it is a backup. Restore it"));
    CHECK((without_lock() == before));
  }
  {
    Log reader = test::OpenLog({.directory = copy, .open_mode = OpenMode::kReadOnly});
    CHECK(test::ReadTopic(&reader, "t") == std::vector<std::string>{"v"});
  }
  REQUIRE(log.Backup(copy).ok());
  REQUIRE(Log::Destroy(copy).ok());
  CHECK_FALSE(std::filesystem::exists(copy));
}

TEST_CASE("a symlink to the backup directory is preserved", "[backup]") {
  const TempDir place;
  Log log = test::OpenLog({.directory = place / "log"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
  std::filesystem::create_directory(place / "disk");
  std::filesystem::create_symlink("disk", place / "copy");
  for (int i = 0; i < 2; ++i) REQUIRE(log.Backup(place / "copy").ok());
  CHECK(std::filesystem::is_symlink(place / "copy"));
  Log copy = test::OpenBackupAsLog({.directory = place / "disk"});
  CHECK(test::ReadTopic(&copy, "t") == std::vector<std::string>{"v"});
}

TEST_CASE("an incremental backup to another disk copies only new segments", "[backup]") {
  OtherDisk disk;
  CopiedLog log(disk.files(), "log");
  for (int i = 0; i < 5; ++i) log.AppendBulk();
  log.Checkpoint();
  disk.TakeCopied();
  REQUIRE(log.log().Backup("copy").ok());
  CHECK(disk.TakeCopied() > 15);
  log.AppendEverywhere();
  disk.TakeCopied();
  REQUIRE(log.log().Backup("copy").ok());
  CHECK(disk.TakeCopied() <= 10);  // the last segment of each partition
  CopiedLog::Verify(disk.files(), "copy", log.acknowledged());
}

TEST_CASE("a backup copies segments again if they differ from those in the previous backup",
          "[backup]") {
  OtherDisk disk;
  ManualClock clock;  // gives all segments the same creation time
  const auto open = [&](const std::string& directory) {
    return test::OpenLog({.directory = directory, .clock = &clock, .file_system = disk.files()});
  };
  Log log = open("log");
  Topic topic = *log.OpenTopic("t", {.segment_bytes = 64 << 10});
  REQUIRE(log.Backup("early").ok());
  const auto append = [&topic](char value) {
    for (int i = 0; i < 30; ++i) REQUIRE(topic.Append({.value = std::string(10'000, value)}).ok());
  };
  append('a');
  REQUIRE(log.Backup("copy").ok());
  // Resume from the early backup, and write records of the same size at the same offsets.
  test::TurnIntoLog("early", disk.files());
  log = open("early");
  topic = *log.OpenTopic("t");
  append('b');
  REQUIRE(log.Backup("copy", {.force = true}).ok());
  test::TurnIntoLog("copy", disk.files());
  Log copy = open("copy");
  const auto values = test::ReadTopic(&copy, "t");
  CHECK(values.size() == 30);
  CHECK(std::all_of(values.begin(), values.end(),
                    [](const std::string& value) { return value.starts_with('b'); }));
}

TEST_CASE("a consumer with external offsets detects that the log was restored from a backup",
          "[backup][promise:restored-backup]") {
  MemoryFileSystem files;
  Log log = test::OpenLog({.directory = "log", .file_system = &files});
  REQUIRE(log.OpenTopic("t")->Append({.value = "both"}).ok());
  REQUIRE(log.Backup("copy").ok());
  // A relay reads a record that the backup lacks. The log has been opened as often as the backup
  // will have been.
  REQUIRE(log.Close().ok());
  log = test::OpenLog({.directory = "log", .file_system = &files});
  REQUIRE(log.OpenTopic("t")->Append({.value = "lost"}).ok());
  REQUIRE(log.CreateTopic("lost").ok());
  auto relay = log.NewConsumer({.topics = {"t"}});
  ConsumerRecords records;
  do {
    REQUIRE(relay->Poll(absl::ZeroDuration(), &records).ok());
  } while (!records.caught_up());
  const TopicPartitionOffset position = {"t", 0, 2, records[records.size() - 1].leader_epoch()};
  const auto ids_of = [&files](const std::string& directory) {
    const auto bytes = ReadWholeFile(&files, CatalogPath(directory), 1 << 20);
    return DecodeCatalog(*bytes)->next_topic_id;
  };
  CHECK(ids_of("copy") >= ids_of("log") + kEpochsPerBlock - 1);

  log = test::OpenBackupAsLog({.directory = "copy", .file_system = &files});
  for (int i = 0; i < 3; ++i) REQUIRE(log.OpenTopic("t")->Append({.value = "other"}).ok());
  relay = log.NewConsumer({.assignment = {{"t", 0}}});
  absl::Status told = relay->Seek({position});
  if (told.ok()) told = relay->Poll(absl::ZeroDuration(), &records);
  CHECK(ReasonOf(told) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(told) == 1);
}

TEST_CASE("Backup rejects a directory with unrelated contents and leaves it unchanged",
          "[backup]") {
  MemoryFileSystem files;
  const auto open = [&files](const std::string& directory) {
    return test::OpenLog({.directory = directory, .file_system = &files});
  };
  const auto touch = [&files](const std::string& path) {
    REQUIRE(files.OpenFile(path, FileSystem::Open::kCreateNew).ok());
  };
  Log log = open("log");
  REQUIRE(open("other").Backup("others").ok());
  REQUIRE(log.Backup("opened").ok());
  test::TurnIntoLog("opened", &files);
  REQUIRE(open("opened").Close().ok());
  REQUIRE(log.Backup("noted").ok());
  touch("noted/notes");
  touch("file");
  REQUIRE(files.CreateDirectory("busy.eventlog-new.tmp").ok());
  touch("busy.eventlog-new.tmp/notes");
  for (const std::string directory :
       {"log", "log/copy", "log/segments/copy", "other", "others", "opened", "noted", "file"}) {
    const auto before = AllFiles(&files, ".");
    const absl::Status refused =
        BackUp({.file_system = &files, .log_directory = "log", .directory = directory});
    INFO(directory << ": " << refused.ToString());
    CHECK(absl::IsAlreadyExists(refused));
    CHECK(AllFiles(&files, ".") == before);
  }
  CHECK(log.Backup("opened").message().find("opened for writing") != std::string::npos);
  CHECK(absl::IsAlreadyExists(log.Backup("busy")));
  CHECK(AllFiles(&files, "busy.eventlog-new.tmp").size() == 1);
}

TEST_CASE("Backup rejects a source that is not a log or that belongs to a replica", "[backup]") {
  MemoryFileSystem files;
  const auto back_up = [&files](const std::string& directory) {
    return BackUp({.file_system = &files, .log_directory = directory, .directory = "copy"});
  };
  CHECK(ReasonOf(back_up("nothing")) == ErrorReason::kDirectoryNotFound);
  REQUIRE(test::OpenLog({.directory = "log", .file_system = &files}).Close().ok());
  REQUIRE(CreateDirectories(&files, SegmentsDirectory(ReplicaDirectory("log"))).ok());
  CHECK(ReasonOf(back_up("log")) == ErrorReason::kNotLeader);
  CHECK(absl::IsNotFound(files.List("copy").status()));
}

TEST_CASE("a repair does not modify segments that are hard-linked into a backup", "[backup]") {
  const TempDir place;
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  // The log loses its last segments, so it resumes in a segment that the backup shares.
  const auto lost = GENERATE(std::size_t{1}, std::size_t{2});
  FileSystem* const files = FileSystem::Posix();
  const std::string copy = place / "copy";
  {
    CopiedLog log(files, place / "log");
    for (int i = 0; i < 3; ++i) log.AppendBulk();
    REQUIRE(log.log().Backup(copy).ok());
  }
  const auto before = AllFiles(files, copy);
  const std::string partition = place / "log/segments/2-0";
  std::vector<std::string> names = *files->List(partition);
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log"); });
  std::sort(names.begin(), names.end());
  REQUIRE(names.size() > lost);
  REQUIRE(std::filesystem::hard_link_count(partition + "/" + names[0]) == 2);
  for (auto name = names.end() - static_cast<std::ptrdiff_t>(lost); name != names.end(); ++name) {
    REQUIRE(files->Remove(partition + "/" + *name).ok());
  }
  Log log = test::OpenLog({.directory = place / "log", .recovery_mode = mode});
  for (int i = 0; i < 100; ++i) REQUIRE(log.OpenTopic("process")->Append({.value = "more"}).ok());
  REQUIRE(log.Close().ok());
  CHECK(AllFiles(files, copy) == before);
  // The log may append to its last remaining segment, so that must no longer be shared.
  CHECK(std::filesystem::hard_link_count(partition + "/" + names[names.size() - lost - 1]) == 1);
}

TEST_CASE("appends succeed while a running backup is holding off checkpoints", "[backup]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  CopiedLog log(&files, "log");
  const Acknowledged before = log.acknowledged();
  bool has_scanned = false;
  bool reads = false;  // the backup is reading the journal, which delays checkpoints
  int64_t appends = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    has_scanned = has_scanned || (call.name == "List" && call.path.starts_with("log/segments/"));
    reads = reads || (has_scanned && call.name == "ReadAt" && call.path.ends_with(".journal"));
    if (std::exchange(reads, false)) {  // ignore the calls of this append itself
      log.Append("disk", 1);
      ++appends;
      reads = !call.path.starts_with("copy");
    }
    return absl::OkStatus();
  });
  REQUIRE(log.log().Backup("copy").ok());
  files.Heal();
  CHECK(appends > 10);
  CopiedLog::Verify(&files, "copy", before);
}

TEST_CASE("closing the log aborts a running backup", "[backup]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  CopiedLog log(&files, "log");
  bool closes = true;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path.starts_with("copy.eventlog-new.tmp/segments") && std::exchange(closes, false)) {
      CHECK(ReasonOf(log.log().Close(absl::ZeroDuration())) == ErrorReason::kTimedOut);
    }
    return absl::OkStatus();
  });
  CHECK(ReasonOf(log.log().Backup("copy")) == ErrorReason::kClosed);
  files.Heal();
  CHECK(log.log().Close().ok());
  CHECK(absl::IsNotFound(memory.List("copy.eventlog-new.tmp").status()));
}

}  // namespace
}  // namespace eventlog::internal
