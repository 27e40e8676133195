// What a backup has, what it costs, and which directories it refuses.
#include "backup/backup.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "backup/backed_up_log.h"
#include "backup/copied_log.h"
#include "base/error.h"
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

// A disk on which files of the log cannot get a second name elsewhere, as if they were on another.
class OtherDisk {
 public:
  OtherDisk() {
    files_.Intercept([this](const FaultFileSystem::Call& call) {
      const bool is_segment = call.path.ends_with(".log.tmp");
      if (call.name == "WriteAt" && is_segment) ++copied_;
      const bool is_link = call.name == "Link" && !call.path.starts_with("copy/");
      return is_link ? absl::InternalError("Invalid cross-device link") : absl::OkStatus();
    });
  }

  FaultFileSystem* files() { return &files_; }
  // How many pieces of segments were copied since the last call.
  int64_t TakeCopied() { return std::exchange(copied_, 0); }

 private:
  MemoryFileSystem memory_;
  FaultFileSystem files_{&memory_};
  int64_t copied_ = 0;
};

TEST_CASE("a backup has everything and later ones take its place", "[backup]") {
  const bool in_memory = GENERATE(true, false);
  const TempDir place;
  MemoryFileSystem memory;
  FileSystem* const files = in_memory ? &memory : FileSystem::Posix();
  const std::string root = in_memory ? "" : place.path() + "/";
  CopiedLog log(files, root + "log");
  const std::string copy = root + "backups/monday";
  for (int round = 0; round < 3; ++round) {
    log.AppendMuch();
    log.Compact();
    REQUIRE(log.log().Backup(copy + "/").ok());
    CHECK(files->List(root + "backups")->size() == 1);
    // To open it would make it a log of its own, so this opens a copy.
    const std::string opened = root + "opened" + std::to_string(round);
    REQUIRE(BackUp({.file_system = files, .log_directory = copy, .directory = opened}).ok());
    CopiedLog::Judge(files, opened, log.acknowledged());
  }
}

TEST_CASE("a link to the place of the backup stays one", "[backup]") {
  const TempDir place;
  Log log = test::OpenLog({.directory = place / "log"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
  std::filesystem::create_directory(place / "disk");
  std::filesystem::create_symlink("disk", place / "copy");
  for (int i = 0; i < 2; ++i) REQUIRE(log.Backup(place / "copy").ok());
  CHECK(std::filesystem::is_symlink(place / "copy"));
  Log copy = test::OpenLog({.directory = place / "disk"});
  CHECK(test::ReadTopic(&copy, "t") == std::vector<std::string>{"v"});
}

TEST_CASE("on another disk only new segments are copied", "[backup]") {
  OtherDisk disk;
  CopiedLog log(disk.files(), "log");
  for (int i = 0; i < 5; ++i) log.AppendMuch();
  log.Checkpoint();
  disk.TakeCopied();
  REQUIRE(log.log().Backup("copy").ok());
  CHECK(disk.TakeCopied() > 15);
  log.AppendEverywhere();
  disk.TakeCopied();
  REQUIRE(log.log().Backup("copy").ok());
  CHECK(disk.TakeCopied() <= 10);  // the last segment of each partition
  CopiedLog::Judge(disk.files(), "copy", log.acknowledged());
}

TEST_CASE("segments of another history are not taken from an older backup", "[backup]") {
  OtherDisk disk;
  ManualClock clock;  // the segments were created at the same time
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
  // The log goes on from the early backup, with records of the same size at the same offsets.
  log = open("early");
  topic = *log.OpenTopic("t");
  append('b');
  REQUIRE(log.Backup("copy", {.force = true}).ok());
  Log copy = open("copy");
  const auto values = test::ReadTopic(&copy, "t");
  CHECK(values.size() == 30);
  CHECK(std::all_of(values.begin(), values.end(),
                    [](const std::string& value) { return value.starts_with('b'); }));
}

TEST_CASE("who keeps offsets elsewhere notices that a backup has taken the place of the log",
          "[backup][promise:restored-backup]") {
  MemoryFileSystem files;
  Log log = test::OpenLog({.directory = "log", .file_system = &files});
  REQUIRE(log.OpenTopic("t")->Append({.value = "both"}).ok());
  REQUIRE(log.Backup("copy").ok());
  // A relay reads what only the log has. That was opened as often as the copy will be.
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

  log = test::OpenLog({.directory = "copy", .file_system = &files});
  for (int i = 0; i < 3; ++i) REQUIRE(log.OpenTopic("t")->Append({.value = "other"}).ok());
  relay = log.NewConsumer({.assignment = {{"t", 0}}});
  absl::Status told = relay->Seek({position});
  if (told.ok()) told = relay->Poll(absl::ZeroDuration(), &records);
  CHECK(ReasonOf(told) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(told) == 1);
}

TEST_CASE("a directory with something else is refused and left as it is", "[backup]") {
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
  CHECK(absl::IsAlreadyExists(log.Backup("busy")));
  CHECK(AllFiles(&files, "busy.eventlog-new.tmp").size() == 1);
}

TEST_CASE("what is no log or belongs to a replica is not copied", "[backup]") {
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

TEST_CASE("a repair leaves the segments that a backup shares as they are", "[backup]") {
  const TempDir place;
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  // The log loses its last segments, so that it goes on in one that the copy has too.
  const auto lost = GENERATE(std::size_t{1}, std::size_t{2});
  FileSystem* const files = FileSystem::Posix();
  const std::string copy = place / "copy";
  {
    CopiedLog log(files, place / "log");
    for (int i = 0; i < 3; ++i) log.AppendMuch();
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
  // The log may go on in the last segment that is left.
  CHECK(std::filesystem::hard_link_count(partition + "/" + names[names.size() - lost - 1]) == 1);
}

TEST_CASE("appends go on while a backup holds checkpoints back", "[backup]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  CopiedLog log(&files, "log");
  const Acknowledged before = log.acknowledged();
  bool reads = false;  // the journal, during which no checkpoint is made
  int64_t appends = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    reads = reads || (call.name == "List" && call.path == "log/journal");
    if (std::exchange(reads, false)) {  // not at the calls of this append
      log.Append("disk", 1);
      ++appends;
      reads = !call.path.starts_with("copy");
    }
    return absl::OkStatus();
  });
  REQUIRE(log.log().Backup("copy").ok());
  files.Heal();
  CHECK(appends > 20);
  CopiedLog::Judge(&files, "copy", before);
}

TEST_CASE("closing the log ends a backup", "[backup]") {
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
