// The writer runs one step before each file system call of a backup in turn. If the backup contains
// any part of that step, it must contain everything that was acknowledged before that part.
// [promise:backup] [rule:R22]
#include <stdlib.h>
#include <unistd.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/backup.h"
#include "client/handle_access.h"
#include "engine/append/appender.h"
#include "engine/engine.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/topics/topic_state.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/arena_chunk.h"
#include "format/file_names.h"
#include "format/record.h"
#include "support/catch.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::internal {
namespace {

enum class Route { kAppend, kBulk, kKafkaBatch, kSmallKafkaBatch };

// Each call appends one record, which takes the given route to the disk.
void AppendBy(Route route, const Log& log, const Topic& topic) {
  const bool is_large = route == Route::kBulk || route == Route::kKafkaBatch;
  const std::string value(is_large ? Partition::kBulkBytes : 1, 'v');
  const ProducerRecord record = {.value = value};
  if (route == Route::kAppend || route == Route::kBulk) {
    REQUIRE(topic.Append(record).ok());
    return;
  }
  const auto body = std::make_shared<std::string>(EncodedRecordBytes(record, 0, 0), '\0');
  EncodeRecord(body->data(), record, 0, 0);
  const BatchHeader header = {.record_count = 1,
                              .uncompressed_bytes = static_cast<uint32_t>(body->size())};
  Engine& engine = *HandleAccess::State(log);
  REQUIRE(engine.appender()
              .AppendEncoded(*HandleAccess::State(topic), 0, {header, *body, *body, body},
                             engine.log_time().Now())
              .ok());
}

int64_t EndOf(Log* log, const std::string& topic) {
  return log->OpenTopic(topic)->GetWatermarks(0)->high_watermark;
}

int64_t CommittedBy(const Log& log, const std::string& group) {
  const std::vector<TopicPartitionOffset> offsets = *log.CommittedOffsets(group);
  return offsets.empty() ? 0 : offsets[0].offset;
}

// Uses a real file system, because `process` appends use the arena only on one.
class InterleavedBackups {
 public:
  InterleavedBackups()
      : log_(test::OpenLog({.directory = *place_ / "log", .background_thread = false})) {}

  Log& log() { return log_; }

  // `check` receives each backup, and the number of steps that were complete when it began. The
  // step runs only before reads of files whose path contains `files_in`.
  void Run(const std::function<void()>& step, const std::function<void(Log*, int64_t)>& check,
           const std::string& files_in = "/log/") {
    FaultFileSystem files(FileSystem::Posix());
    const std::string copy = *place_ / "copy";
    step();
    // Calls on the target directory happen after the backup has chosen its end offsets.
    for (int64_t steps = 1, call = 1; steps == call; ++call) {
      const int64_t before = steps;
      int64_t reads = 0;
      files.Intercept([&](const FaultFileSystem::Call& next) {
        const bool is_read =
            next.name == "OpenFile" && next.path.find(files_in) != std::string::npos;
        if (is_read && ++reads == call) {
          step();
          ++steps;
        }
        return absl::OkStatus();
      });
      INFO("the step runs before read " << call);
      REQUIRE(BackUp({.file_system = &files, .log_directory = *place_ / "log", .directory = copy})
                  .ok());
      {
        Log restored = test::OpenBackupAsLog({.directory = copy, .background_thread = false});
        check(&restored, before);
      }
      REQUIRE(Log::Destroy(copy).ok());
    }
  }

 private:
  static std::unique_ptr<test::TempDir> NewFastDirectory() {
    if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
    return std::make_unique<test::TempDir>();
  }

  const std::unique_ptr<test::TempDir> place_ = NewFastDirectory();
  Log log_;
};

TEST_CASE("if a backup contains an offset commit, it contains the records appended before it",
          "[backup]") {
  const auto route =
      GENERATE(Route::kAppend, Route::kBulk, Route::kKafkaBatch, Route::kSmallKafkaBatch);
  const auto durability = GENERATE(Durability::kDisk, Durability::kProcess);
  InterleavedBackups backups;
  Log& log = backups.log();
  const Topic output = *log.CreateTopic("output", {.durability = durability});
  int64_t next = 0;
  backups.Run(
      [&] {
        AppendBy(route, log, output);
        const TopicPartitionOffset offset = {"external-input", 0, ++next};
        REQUIRE(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {&offset, 1})).ok());
      },
      [](Log* restored, int64_t acknowledged) {
        REQUIRE(CommittedBy(*restored, "g") >= acknowledged);
        REQUIRE(EndOf(restored, "output") >= CommittedBy(*restored, "g"));
      });
}

TEST_CASE("if a backup contains a bulk write, it contains earlier ones to other partitions",
          "[backup]") {
  const auto route = GENERATE(Route::kBulk, Route::kKafkaBatch);
  const auto durability = GENERATE(Durability::kDisk, Durability::kProcess);
  InterleavedBackups backups;
  Log& log = backups.log();
  const Topic first = *log.CreateTopic("first", {.durability = durability});
  const Topic second = *log.CreateTopic("second", {.durability = durability});
  backups.Run(
      [&] {
        for (const Topic& topic : {first, second}) AppendBy(route, log, topic);
      },
      [](Log* restored, int64_t acknowledged) {
        REQUIRE(EndOf(restored, "second") >= acknowledged);
        REQUIRE(EndOf(restored, "first") >= EndOf(restored, "second"));
      });
}

TEST_CASE("if a backup contains a job's acceptance, it contains the records appended before it",
          "[backup]") {
  const auto route = GENERATE(Route::kAppend, Route::kKafkaBatch, Route::kSmallKafkaBatch);
  const bool checkpoints = GENERATE(false, true);
  InterleavedBackups backups;
  Log& log = backups.log();
  const Topic output = *log.CreateTopic("output", {.durability = Durability::kProcess});
  const Topic jobs = *log.CreateTopic("jobs", {.durability = Durability::kProcess});
  ShareConsumer queue = *log.NewShareConsumer({.group = "workers", .topics = {"jobs"}});
  backups.Run(
      [&] {
        AppendBy(Route::kAppend, log, jobs);
        const ConsumerRecords polled = test::MustPoll(queue);
        AppendBy(route, log, output);
        REQUIRE(queue.Accept(polled[0]).ok());
        if (checkpoints) REQUIRE(HandleAccess::State(log)->checkpointer()->Make().ok());
      },
      [](Log* restored, int64_t acknowledged) {
        REQUIRE(CommittedBy(*restored, "workers") >= acknowledged);
        REQUIRE(EndOf(restored, "output") >= CommittedBy(*restored, "workers"));
      });
}

TEST_CASE("a backup includes the output of a job that is accepted while the arena is read",
          "[backup]") {
  InterleavedBackups backups;
  Log& log = backups.log();
  const Topic output = *log.CreateTopic("output", {.durability = Durability::kProcess});
  const Topic jobs = *log.CreateTopic("jobs", {.durability = Durability::kProcess});
  constexpr auto kSlots = static_cast<int32_t>(kArenaSlots);
  const Topic filler =
      *log.CreateTopic("filler", {.partitions = kSlots, .durability = Durability::kProcess});
  for (int i = 0; i < 1000; ++i) AppendBy(Route::kAppend, log, jobs);
  ShareConsumer queue =
      *log.NewShareConsumer({.group = "workers", .topics = {"jobs"}, .max_poll_records = 1});
  const auto write_output = [&] { AppendBy(Route::kAppend, log, output); };
  const auto accept_job = [&] {
    const ConsumerRecords polled = test::MustPoll(queue);
    REQUIRE(queue.Accept(polled[0]).ok());
  };
  // The output and the state of the queue are in different arena files, which a backup reads in the
  // order of the directory listing.
  const bool output_first = GENERATE(true, false);
  output_first ? write_output() : accept_job();
  for (int32_t i = 0; i < kSlots; ++i) REQUIRE(filler.Append({.value = "v", .partition = i}).ok());
  output_first ? accept_job() : write_output();
  backups.Run(
      [&] {
        write_output();
        accept_job();
      },
      [](Log* restored, int64_t acknowledged) {
        REQUIRE(CommittedBy(*restored, "workers") >= acknowledged);
        REQUIRE(EndOf(restored, "output") >= CommittedBy(*restored, "workers"));
      },
      ArenaDirectory("/log"));
}

TEST_CASE("a backup includes the output of a job that is accepted during a checkpoint",
          "[backup]") {
  const test::TempDir place;
  FaultFileSystem log_files(FileSystem::Posix());
  Log log = test::OpenLog(
      {.directory = place / "log", .background_thread = false, .file_system = &log_files});
  const Topic output = *log.CreateTopic("output", {.durability = Durability::kProcess});
  const Topic jobs = *log.CreateTopic("jobs", {.durability = Durability::kProcess});
  ShareConsumer queue =
      *log.NewShareConsumer({.group = "workers", .topics = {"jobs"}, .max_poll_records = 1});
  for (int i = 0; i < 2; ++i) AppendBy(Route::kAppend, log, jobs);
  const auto run_job = [&] {
    const ConsumerRecords polled = test::MustPoll(queue);
    AppendBy(Route::kAppend, log, output);
    REQUIRE(queue.Accept(polled[0]).ok());
  };
  run_job();
  // A checkpoint falls between the backup's scan and its read of the journal. A job runs after the
  // checkpoint has sealed the output, and before it seals the state of the queue.
  bool runs_job = true;
  const auto run_job_once = [&](const FaultFileSystem::Call& call) {
    const bool seals_jobs = call.name == "WriteAt" && call.path.find("/2-0/") != std::string::npos;
    if (seals_jobs && std::exchange(runs_job, false)) run_job();
    return absl::OkStatus();
  };
  const auto checkpoint_first = [&](absl::FunctionRef<void()> read) {
    log_files.Intercept(run_job_once);
    REQUIRE(HandleAccess::State(log)->checkpointer()->Make().ok());
    log_files.Heal();
    read();
  };
  REQUIRE(BackUp({.file_system = FileSystem::Posix(),
                  .log_directory = place / "log",
                  .directory = place / "copy",
                  .hold_metadata = checkpoint_first})
              .ok());
  Log copy = test::OpenBackupAsLog({.directory = place / "copy"});
  CHECK(CommittedBy(copy, "workers") == 2);
  CHECK(EndOf(&copy, "output") == 2);
}

TEST_CASE("a committed offset beyond the log end does not make a backup split an atomic write",
          "[backup]") {
  InterleavedBackups backups;
  Log& log = backups.log();
  const Topic small = *log.CreateTopic("small");
  const Topic sealed = *log.CreateTopic("sealed", {.batch_bytes = 1 << 10});
  const TopicPartitionOffset far = {"sealed", 0, 1'000'000};
  REQUIRE(log.AlterOffsets("g", {&far, 1}).ok());
  backups.Run(
      [&] {
        for (int i = 0; i < 2; ++i) {
          const std::string value(2 << 10, 'v');
          REQUIRE(log.Write(WriteBatch().Append(small, {}).Append(sealed, {.value = value})).ok());
        }
      },
      [](Log* restored, int64_t) {
        REQUIRE(EndOf(restored, "small") == EndOf(restored, "sealed"));
      });
}

TEST_CASE("creating a topic during a backup does not restart the backup", "[backup]") {
  MemoryFileSystem memory;
  Log log = test::OpenLog({.directory = "log", .background_thread = false, .file_system = &memory});
  REQUIRE(log.CreateTopic("kept")->Append({.value = "v"}).ok());
  FaultFileSystem files(&memory);
  int64_t created = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "List" || !call.path.starts_with("log/journal")) return absl::OkStatus();
    REQUIRE(log.CreateTopic("new" + std::to_string(++created))->Append({.value = "v"}).ok());
    return absl::OkStatus();
  });
  REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
  CHECK(created == 2);  // the journal is verified once, and read once
  Log copy = test::OpenBackupAsLog({.directory = "copy", .file_system = &memory});
  CHECK(EndOf(&copy, "kept") == 1);
}

TEST_CASE("a backup keeps records that are moved to a new topic while the backup runs",
          "[backup]") {
  for (int64_t call = 1, moved = 1; moved == call; ++call) {
    MemoryFileSystem memory;
    Log log =
        test::OpenLog({.directory = "log", .background_thread = false, .file_system = &memory});
    AppendBy(Route::kKafkaBatch, log, *log.CreateTopic("old"));
    FaultFileSystem files(&memory);
    files.Intercept([&](const FaultFileSystem::Call& next) {
      if (next.number != call) return absl::OkStatus();
      ++moved;
      AppendBy(Route::kKafkaBatch, log, *log.CreateTopic("new"));
      REQUIRE(log.DeleteTopic("old").ok());
      return absl::OkStatus();
    });
    INFO("the records move before call " << call);
    REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
    Log copy = test::OpenBackupAsLog(
        {.directory = "copy", .background_thread = false, .file_system = &memory});
    REQUIRE(EndOf(&copy, "old") + EndOf(&copy, "new") >= 1);
  }
}

TEST_CASE("a backup keeps records that pass through a temporary topic while the backup runs",
          "[backup]") {
  const bool crashes = GENERATE(false, true);  // before the checkpoint that ends the deletion
  for (int64_t delay = 1, moved = 1; moved == delay; ++delay) {
    MemoryFileSystem memory;
    FaultFileSystem written(&memory);
    Log log =
        test::OpenLog({.directory = "log", .background_thread = false, .file_system = &written});
    const Topic output = *log.CreateTopic("output");
    const Topic progress = *log.CreateTopic("progress");
    FaultFileSystem files(&memory);
    int64_t created_at = -1;
    files.Intercept([&](const FaultFileSystem::Call& next) {
      if (created_at < 0 && next.path.starts_with("log/segments")) {
        created_at = next.number;
        AppendBy(Route::kKafkaBatch, log, *log.CreateTopic("temporary"));
        AppendBy(Route::kKafkaBatch, log, progress);
      } else if (created_at >= 0 && next.number == created_at + delay) {
        ++moved;
        AppendBy(Route::kKafkaBatch, log, output);
        written.Intercept([crashes, has_begun = false](const FaultFileSystem::Call& call) mutable {
          const bool fails = crashes && has_begun && !call.path.starts_with("log/catalog");
          has_begun |= call.path.starts_with("log/catalog");
          return fails ? absl::InternalError("crashed") : absl::OkStatus();
        });
        REQUIRE(log.DeleteTopic("temporary").ok() == !crashes);
      }
      return absl::OkStatus();
    });
    INFO("the records move " << delay << " calls after the topic is created");
    REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
    Log copy = test::OpenBackupAsLog(
        {.directory = "copy", .background_thread = false, .file_system = &memory});
    REQUIRE(EndOf(&copy, "progress") == 1);
    REQUIRE(EndOf(&copy, "temporary") + EndOf(&copy, "output") >= 1);
  }
}

TEST_CASE("a backup loses no key when the topic is compacted concurrently", "[backup]") {
  const bool is_retry = GENERATE(false, true);  // which keeps the topic's segments open
  for (int64_t call = 1, compacted = 1; compacted == call; ++call) {
    MemoryFileSystem memory;
    Log log =
        test::OpenLog({.directory = "log", .background_thread = false, .file_system = &memory});
    const Topic topic = *log.CreateTopic(
        "t", {.segment_bytes = 64 << 10, .cleanup_policy = CleanupPolicy::kCompact});
    // Each value fills a segment, so compaction does not merge them with the checkpointed one.
    const std::string value(60 << 10, 'v');
    for (const char* key : {"a", "b", "c", "d"})
      REQUIRE(topic.Append({.key = key, .value = value}).ok());
    REQUIRE(HandleAccess::State(log)->checkpointer()->Make().ok());
    FaultFileSystem files(&memory);
    bool must_fail = is_retry;
    files.Intercept([&](const FaultFileSystem::Call& next) {
      const bool is_scan = next.name == "OpenFile" && next.path.starts_with("log/segments");
      const bool fails = is_scan && std::exchange(must_fail, false);
      if (next.number != call && !fails) return absl::OkStatus();
      compacted += next.number == call ? 1 : 0;
      REQUIRE(topic.Append({.key = "a", .value = value}).ok());
      REQUIRE(topic.Compact().ok());
      return absl::OkStatus();
    });
    INFO("the compaction runs before call " << call);
    REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
    Log copy = test::OpenBackupAsLog(
        {.directory = "copy", .background_thread = false, .file_system = &memory});
    REQUIRE(copy.OpenTopic("t")->Latest("a")->value.has_value());
  }
}

TEST_CASE("a backup finishes although files are deleted faster than one pass over the log",
          "[backup]") {
  MemoryFileSystem memory;
  Log log = test::OpenLog({.directory = "log", .background_thread = false, .file_system = &memory});
  const Topic table = *log.CreateTopic("table", {.cleanup_policy = CleanupPolicy::kCompact});
  AppendBy(Route::kBulk, log, *log.CreateTopic("other"));
  REQUIRE(table.Append({.key = "kept", .value = "v"}).ok());
  const bool compacts = GENERATE(true, false);
  FaultFileSystem files(&memory);
  int changes = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool reads_other = call.name == "OpenFile" && call.path.starts_with("log/segments/2-0/");
    const bool copies = call.name == "CreateDirectory" && call.path.starts_with("copy");
    if (!reads_other && !copies) return absl::OkStatus();
    REQUIRE(++changes < 30);
    if (compacts) {
      REQUIRE(table.Append({.key = "changed", .value = "v"}).ok());
      REQUIRE(table.Compact().ok());
    } else {
      AppendBy(Route::kBulk, log, *log.CreateTopic("temporary" + std::to_string(changes)));
      if (changes > 1) REQUIRE(log.DeleteTopic("temporary" + std::to_string(changes - 1)).ok());
    }
    return absl::OkStatus();
  });
  REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
  Log copy = test::OpenBackupAsLog({.directory = "copy", .file_system = &memory});
  CHECK(copy.OpenTopic("table")->Latest("kept")->value == "v");
  CHECK(copy.OpenTopic("table")->Latest("changed")->value.has_value() == compacts);
  CHECK(copy.ListTopics()->size() == (compacts ? 2 : 3));
}

TEST_CASE("a backup finishes even if old segments are deleted during every copy", "[backup]") {
  MemoryFileSystem memory;
  Log log = test::OpenLog({.directory = "log", .background_thread = false, .file_system = &memory});
  const Topic trimmed = *log.CreateTopic("trimmed", {.segment_bytes = 64 << 10});
  const Topic growing = *log.CreateTopic("growing");
  AppendBy(Route::kBulk, log, trimmed);
  AppendBy(Route::kKafkaBatch, log, growing);
  FaultFileSystem files(&memory);
  int deletions = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "WriteAt" || !call.path.starts_with("copy.eventlog-new.tmp/segments/2-0/"))
      return absl::OkStatus();
    REQUIRE(++deletions < 5);
    AppendBy(Route::kKafkaBatch, log, growing);
    AppendBy(Route::kBulk, log, trimmed);
    REQUIRE(trimmed.DeleteRecords(0, EndOf(&log, "trimmed") - 1).ok());
    return absl::OkStatus();
  });
  REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
  CHECK(deletions == 2);
}

TEST_CASE("a backup finishes although checkpoints are more frequent than reads of a journal file",
          "[backup]") {
  MemoryFileSystem memory;
  Log log = test::OpenLog({.directory = "log",
                           .background_thread = false,
                           .max_write_bytes = 512 << 10,
                           .max_record_bytes = 64 << 10,
                           .file_system = &memory,
                           .tuning = {.journal_bytes = 1 << 20}});
  const Topic trimmed = *log.CreateTopic("trimmed");
  const Topic kept = *log.CreateTopic("kept");
  const int records = GENERATE(1, 200);  // the latter overwrite the whole journal
  FaultFileSystem files(&memory);
  int checkpoints = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    // The size of a file is needed only to read all of it.
    if (call.name != "Size" || !call.path.starts_with("log/journal")) return absl::OkStatus();
    REQUIRE(++checkpoints < 30);
    for (int i = 0; i < records; ++i) {
      REQUIRE(trimmed.Append({.value = std::string(10'000, 'v')}).ok());
    }
    REQUIRE(trimmed.DeleteRecords(0, EndOf(&log, "trimmed")).ok());
    AppendBy(Route::kAppend, log, kept);
    return absl::OkStatus();
  });
  REQUIRE(BackUp({.file_system = &files, .log_directory = "log", .directory = "copy"}).ok());
  Log copy = test::OpenBackupAsLog({.directory = "copy", .file_system = &memory});
  CHECK(checkpoints > 0);
  CHECK(EndOf(&copy, "kept") == checkpoints);
}

TEST_CASE("large Kafka batches to a single partition write no watermark notes to the journal",
          "[backup]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = test::OpenLog({.directory = "log", .background_thread = false, .file_system = &files});
  const Topic first = *log.CreateTopic("first");
  const Topic second = *log.CreateTopic("second");
  std::vector<std::string> journal_calls;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path.ends_with(".journal")) journal_calls.emplace_back(call.name);
    return absl::OkStatus();
  });
  for (int i = 0; i < 5; ++i) AppendBy(Route::kKafkaBatch, log, first);
  CHECK(journal_calls.empty());
  AppendBy(Route::kKafkaBatch, log, second);
  CHECK(journal_calls == std::vector<std::string>{"WriteAt"});
  files.Heal();
}

}  // namespace
}  // namespace eventlog::internal
