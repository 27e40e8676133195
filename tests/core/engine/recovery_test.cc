#include "engine/storage/recovery.h"

#include <map>

#include "base/error.h"
#include "core/format/fixtures.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "io/durable_file.h"
#include "io/zeros.h"
#include "journal/journal.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

absl::StatusOr<Log> OpenLog(FileSystem* files, RecoveryMode mode = RecoveryMode::kRefuse) {
  LogOptions options;
  options.directory = "log";
  options.file_system = files;
  options.recovery_mode = mode;
  options.background_thread = false;
  return Log::Open(options);
}

void Flip(FileSystem* files, const std::string& path, int64_t at) {
  auto file = test::Must(files->OpenFile(path, FileSystem::Open::kExisting));
  char byte = 0;
  REQUIRE((file)->ReadAt(at, absl::MakeSpan(&byte, 1)).ok());
  byte = static_cast<char>(byte ^ 0x40);
  REQUIRE((file)->WriteAt(at, {std::string_view(&byte, 1)}).ok());
  REQUIRE((file)->SyncData().ok());
}

std::map<std::string, std::string> Contents(FileSystem* files, const std::string& directory) {
  std::map<std::string, std::string> contents;
  const auto names = files->List(directory);
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    if (files->List(path).ok()) {
      contents.merge(Contents(files, path));
    } else {
      contents[path] = ReadWholeFile(files, path, 1 << 30).value_or("unreadable");
    }
  }
  return contents;
}

absl::Status CopyTree(FileSystem* from, const std::string& directory, FileSystem* to) {
  for (const auto& [path, bytes] : Contents(from, directory)) {
    EVENTLOG_RETURN_IF_ERROR(CreateDirectories(to, ParentDirectory(path)));
    EVENTLOG_RETURN_IF_ERROR(ReplaceFile(to, path, bytes));
  }
  return absl::OkStatus();
}

TEST_CASE("ReadCheckpoint reads a checkpoint back and reports a missing or corrupt one",
          "[engine]") {
  MemoryFileSystem files;
  REQUIRE(files.CreateDirectory("log").ok());
  const absl::Status missing = ReadCheckpoint(&files, "log").status();
  CHECK(ReasonOf(missing) == ErrorReason::kDurableDataMissing);
  CHECK(missing.message().find("checkpoint") != absl::string_view::npos);
  Checkpoint checkpoint;
  checkpoint.generation = 7;
  checkpoint.leader_epoch = 9;
  ReplacedFile file(&files, CheckpointPath("log"));
  REQUIRE(WriteCheckpoint(&file, checkpoint).ok());
  CHECK(ReadCheckpoint(&files, "log")->generation == 7);
  CHECK(ReadCheckpoint(&files, "log")->leader_epoch == 9);
  Flip(&files, CheckpointPath("log"), 12);
  CHECK(ReasonOf(ReadCheckpoint(&files, "log").status()) == ErrorReason::kCorruptData);
}

TEST_CASE("recovery can be interrupted at any file system call and rerun with the same result",
          "[engine][promise:crash-in-recovery][rule:R16]") {
  const bool fails = GENERATE(false, true);
  for (int cut = 0;; ++cut) {
    MemoryFileSystem memory;
    FaultFileSystem failing(&memory);
    const auto dead = [](const FaultFileSystem::Call&) { return absl::InternalError("dead"); };
    {
      auto log = test::Must(OpenLog(&failing));
      auto topic = log.OpenTopic("t", {.partitions = 2});
      for (int i = 0; i < 6; ++i) {
        REQUIRE(topic->Append({.value = std::to_string(i), .partition = i % 2}).ok());
      }
      REQUIRE(log.OpenTopic("deleted")->Append({.value = std::string(300'000, 'x')}).ok());
      REQUIRE(log.DeleteTopic("deleted").ok());
      failing.Intercept(dead);
      memory.CutPower();
    }
    int left = cut;
    failing.Intercept([&](const FaultFileSystem::Call& call) {
      if (left-- != 0) return absl::OkStatus();
      if (fails) return absl::InternalError("EIO");
      failing.Intercept(dead);
      memory.CutPower();
      return dead(call);
    });
    const bool survived = OpenLog(&failing).ok();
    const bool reached = left < 0;
    auto log = OpenLog(&memory);
    INFO("interrupted at call " << cut << ", first Open: " << survived << ": " << log.status());
    REQUIRE(log.ok());
    auto topic = log->OpenTopic("t");
    CHECK(topic->GetWatermarks(0)->high_watermark == 3);
    CHECK(topic->GetWatermarks(1)->high_watermark == 3);
    CHECK(log->ListTopics()->size() == 1);
    if (!reached) break;
    REQUIRE(cut < 2000);
  }
}

TEST_CASE("Open reports a journal that contains only zeros as corrupt",
          "[engine][promise:journal-gap]") {
  enum When { kCreated, kOpened, kReopened, kCheckpointed };
  const auto when = GENERATE(kCreated, kOpened, kReopened, kCheckpointed);
  CAPTURE(when);
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  {
    auto log = OpenLog(&files);
    REQUIRE(log.ok());
    if (when == kOpened) {
      REQUIRE(log->Close().ok());
      log = OpenLog(&files);
    }
    auto topic = log->OpenTopic("t");
    REQUIRE(topic->Append({.value = "first"}).ok());
    if (when == kReopened) {
      files.FailNext("SyncData", FaultFileSystem::Fault::kIoError);
      REQUIRE_FALSE(topic->Append({.value = "lost"}).ok());
      REQUIRE(log->Reopen().ok());
    }
    if (when == kCheckpointed) REQUIRE(topic->DeleteRecords(0, 1).ok());
    REQUIRE(topic->Append({.value = "acknowledged"}).ok());
    memory.CutPower();
  }
  const std::string path = JournalPath("log", ReadCheckpoint(&memory, "log")->journal_file);
  auto journal = test::Must(memory.OpenFile(path, FileSystem::Open::kExisting));
  REQUIRE(WriteZeros(journal.get(), 0, (journal)->Size().value()).ok());
  const absl::Status opened = OpenLog(&memory).status();
  CHECK(ReasonOf(opened) == ErrorReason::kCorruptData);
  CHECK(opened.message().find(path) != absl::string_view::npos);

  // Checkpoints of earlier versions reference no journal group that must exist.
  Checkpoint unmarked = *ReadCheckpoint(&memory, "log");
  unmarked.synced_upto = unmarked.sequence - 1;
  ReplacedFile file(&memory, CheckpointPath("log"));
  REQUIRE(WriteCheckpoint(&file, unmarked).ok());
  CHECK(OpenLog(&memory).ok());
}

TEST_CASE("corruption of durable records fails reads, and kTruncate repairs it",
          "[engine][promise:damage]") {
  MemoryFileSystem files;
  std::string segment;
  {
    auto log = test::Must(OpenLog(&files));
    auto topic = log.OpenTopic("t", {.batch_bytes = 1024});
    for (int i = 0; i < 40; ++i) {
      REQUIRE(topic->Append({.value = std::to_string(i) + std::string(200, '.')}).ok());
    }
    REQUIRE(log.Close().ok());
  }
  const auto names = files.List("log/segments");
  REQUIRE(names->size() == 1);
  segment = SegmentPath("log/segments/" + names->front(), 0);
  auto opened = test::Must(files.OpenFile(segment, FileSystem::Open::kReadOnly));
  const int64_t size = *(opened)->Size();
  Flip(&files, segment, size / 2);

  {
    // Open does not read the middle of the segment. A consumer that reaches it receives the error.
    auto log = test::Must(OpenLog(&files));
    auto consumer = log.NewConsumer({.topics = {"t"}});
    ConsumerRecords records;
    absl::Status polled;
    int64_t seen = 0;
    while (polled.ok()) {
      polled = consumer->Poll(absl::ZeroDuration(), &records);
      seen += static_cast<int64_t>(records.size());
      if (records.caught_up()) break;
    }
    INFO(polled);
    CHECK(ReasonOf(polled) == ErrorReason::kCorruptData);
    CHECK(records.empty());
    CHECK(seen == *consumer->Position({"t", 0}));
    CHECK(seen > 0);
    CHECK(seen < 40);
    REQUIRE(log.Close().ok());
  }
  auto log = test::Must(OpenLog(&files, RecoveryMode::kTruncate));
  const RecoveryReport report = log.recovery_report();
  INFO(report.text);
  CHECK_FALSE(report.clean);
  CHECK(report.bytes_cut > 0);
  REQUIRE(report.cut.size() == 1);
  CHECK(report.cut[0].topic == "t");
  auto topic = log.OpenTopic("t");
  CHECK(topic->GetWatermarks(0)->high_watermark == report.cut[0].offset);
  CHECK(report.cut[0].offset > 0);
  CHECK(report.cut[0].offset < 40);
  CHECK(topic->Append({.value = "on"}).ok());
}

// So a failed Open does not prevent restoring the corrupt file from a good copy.
TEST_CASE("an Open that fails on missing data modifies no file", "[engine]") {
  MemoryFileSystem files;
  for (const bool killed : {false, true}) {
    auto log = test::Must(OpenLog(&files));
    for (const char* name : {"a", "b"}) {
      auto topic = log.OpenTopic(name, {.batch_bytes = 1024});
      for (int i = 0; i < 10; ++i) REQUIRE(topic->Append({.value = std::string(300, 'v')}).ok());
    }
    if (!killed) continue;
    MemoryFileSystem left;
    REQUIRE(CopyTree(&files, "log", &left).ok());
    const std::string damaged = SegmentPath(PartitionDirectory("log", 2, 0), 0);
    REQUIRE(ReplaceFile(&left, damaged, "").ok());
    const auto before = Contents(&left, "log");
    CHECK(ReasonOf(OpenLog(&left).status()) == ErrorReason::kDurableDataMissing);
    CHECK((Contents(&left, "log") == before));
    REQUIRE(ReplaceFile(&left, damaged, *ReadWholeFile(&files, damaged, 1 << 20)).ok());
    auto healed = test::Must(OpenLog(&left));
    for (const char* name : {"a", "b"}) {
      CHECK(healed.DescribeTopic(name)->partitions[0].watermarks.high_watermark == 20);
    }
  }
}

TEST_CASE("Open reports an unknown partition's directory as corruption and does not delete it",
          "[engine][rule:R13]") {
  MemoryFileSystem files;
  {
    REQUIRE(OpenLog(&files)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  const std::string directory = GENERATE(PartitionDirectory("log", 99, 0),  // unknown topic ID
                                         PartitionDirectory("log", 1, 1));
  REQUIRE(CreateDirectories(&files, directory).ok());
  CHECK(ReasonOf(OpenLog(&files).status()) == ErrorReason::kCorruptData);
  REQUIRE(files.Remove(directory).ok());
  CHECK(OpenLog(&files).ok());
}

TEST_CASE("recovery ignores a directory that does not belong to a partition", "[engine]") {
  MemoryFileSystem files;
  {
    REQUIRE(OpenLog(&files)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  REQUIRE(CreateDirectories(&files, SegmentsDirectory("log") + "/notes").ok());
  CHECK(OpenLog(&files).ok());
  CHECK(files.List(SegmentsDirectory("log") + "/notes").ok());
}

TEST_CASE("Open rejects a catalog that is older than the other files", "[engine]") {
  MemoryFileSystem memory;
  {
    REQUIRE(OpenLog(&memory)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  const std::string catalog = *ReadWholeFile(&memory, CatalogPath("log"), 1 << 20);
  const bool more_partitions = GENERATE(true, false);
  const bool closed = GENERATE(true, false);
  CAPTURE(more_partitions, closed);
  FaultFileSystem files(&memory);
  auto log = test::Must(OpenLog(&files));
  if (more_partitions) {
    REQUIRE(log.AlterTopic("t", {.partitions = 2}).ok());
    REQUIRE(log.OpenTopic("t")->Append({.value = "v", .partition = 1}).ok());
  } else {
    REQUIRE(log.OpenTopic("u")->Append({.value = "v"}).ok());
  }
  // After a crash, only the journal references the new partition.
  if (!closed) files.Intercept([](const auto&) { return absl::InternalError("dead"); });
  log = Log();
  REQUIRE(ReplaceFile(&memory, CatalogPath("log"), catalog).ok());
  const absl::Status refused = OpenLog(&memory).status();
  CHECK(ReasonOf(refused) == ErrorReason::kCorruptData);
  CHECK(refused.message().find("is older than log/") != absl::string_view::npos);
  CHECK((refused.message().find("log/checkpoint") != absl::string_view::npos) == closed);
}

TEST_CASE("Open rejects a catalog that is older than the arena", "[engine]") {
  MemoryFileSystem memory;
  {
    REQUIRE(OpenLog(&memory).ok());
  }
  const Checkpoint checkpoint = *ReadCheckpoint(&memory, "log");
  ArenaChunkHeader header = FixtureArenaChunk();
  header.generation = checkpoint.generation;
  header.topic_id = 100;
  const std::string record = FixtureFirstRecord();
  std::string file(kArenaFileBytes, '\0');
  const uint64_t chain = StoreArenaChunkHeader(file.data(), header, checkpoint.log_id);
  StoreLe(file.data() + kPublishedAt, PublishedWord(record.size(), ChainRecord(chain, record)));
  file.replace(kArenaTableBytes, record.size(), record);
  REQUIRE(CreateDirectories(&memory, ArenaDirectory("log")).ok());
  REQUIRE(ReplaceFile(&memory, ArenaPath("log", 0), file).ok());
  CHECK_THAT(OpenLog(&memory).status().ToString(), Catch::Contains("is older than log/arena"));
}

TEST_CASE("Open rejects a catalog and a checkpoint from different logs", "[engine]") {
  MemoryFileSystem files;
  MemoryFileSystem others;
  {
    REQUIRE(OpenLog(&files)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  {
    REQUIRE(OpenLog(&others)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  const std::string catalog = *ReadWholeFile(&others, CatalogPath("log"), 1 << 20);
  REQUIRE(ReplaceFile(&files, CatalogPath("log"), catalog).ok());
  CHECK(ReasonOf(OpenLog(&files).status()) == ErrorReason::kCorruptData);
}

TEST_CASE("the recovery report mentions an incomplete last journal group", "[engine]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  auto log = OpenLog(&files);
  auto topic = log->OpenTopic("t");
  for (const char* value : {"the first", "the last"}) REQUIRE(topic->Append({.value = value}).ok());
  files.Intercept([](const FaultFileSystem::Call&) { return absl::InternalError("dead"); });
  *log = Log();
  const std::string journal = JournalPath("log", 0);
  const std::string bytes = *ReadWholeFile(&memory, journal, 1 << 30);
  const std::size_t last = bytes.find("the last");
  REQUIRE(last != std::string::npos);
  Flip(&memory, journal, static_cast<int64_t>(last));
  log = OpenLog(&memory);
  REQUIRE(log.ok());
  const RecoveryReport report = log->recovery_report();
  CHECK_FALSE(report.clean);
  CHECK(report.text.find("is incomplete") != std::string::npos);
  CHECK(log->OpenTopic("t")->GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("Open fails with data loss if the journal is missing", "[engine]") {
  MemoryFileSystem files;
  {
    REQUIRE(OpenLog(&files)->OpenTopic("t")->Append({.value = "v"}).ok());
  }
  REQUIRE(files.Rename(JournalDirectory("log"), "elsewhere").ok());
  CHECK(ReasonOf(OpenLog(&files).status()) == ErrorReason::kDurableDataMissing);
}

TEST_CASE("recovery removes the leftover files of a deleted topic", "[engine]") {
  MemoryFileSystem files;
  {
    auto log = OpenLog(&files);
    REQUIRE(log->OpenTopic("t")->Append({.value = "v"}).ok());
    REQUIRE(log->DeleteTopic("t").ok());
  }
  const std::string directory = PartitionDirectory("log", 1, 0);
  REQUIRE(CreateDirectories(&files, directory).ok());
  REQUIRE(ReplaceFile(&files, SegmentPath(directory, 0), "what was left").ok());
  FaultFileSystem failing(&files);
  for (const std::string_view failed : {"List", "Remove"}) {
    failing.Intercept([&](const FaultFileSystem::Call& call) {
      return call.name == failed && call.path.starts_with(directory) ? absl::InternalError("EIO")
                                                                     : absl::OkStatus();
    });
    CHECK(OpenLog(&failing).ok());  // leftover files are harmless
  }
  REQUIRE(OpenLog(&files).ok());
  CHECK(files.List(SegmentsDirectory("log"))->empty());
}

// A kill leaves a directory entry that is only in the page cache. Recovery relies on it, and then
// the power fails.
TEST_CASE("recovery makes a partition's directory durable before it lists the segments in it",
          "[engine]") {
  MemoryFileSystem memory;
  {
    auto log = OpenLog(&memory);
    REQUIRE(log->OpenTopic("t")->Append({.value = "v"}).ok());
    REQUIRE(log->Close().ok());
  }
  const std::string name = PartitionDirectory("log", 1, 0);
  REQUIRE(DurableRename(&memory, name, name + "-away").ok());
  REQUIRE(memory.Rename(name + "-away", name).ok());
  FaultFileSystem files(&memory);
  bool believed = false;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool listed = call.name == "List" && call.path == name;
    if (listed && !std::exchange(believed, true)) memory.CutPower();
    return absl::OkStatus();
  });
  static_cast<void>(OpenLog(&files));
  REQUIRE(believed);
  const absl::Status again = OpenLog(&memory).status();
  INFO(again);
  CHECK(again.ok());
}

// A second recovery run would not see what the first one repaired.
TEST_CASE("a repair on a full disk reports everything that it repaired", "[engine]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  {
    auto log = OpenLog(&files);
    auto topic = log->OpenTopic("damaged", {.batch_bytes = 1024});
    for (int i = 0; i < 10; ++i) REQUIRE(topic->Append({.value = std::string(300, 'v')}).ok());
    REQUIRE(log->Close().ok());
  }
  {
    auto log = OpenLog(&files);
    REQUIRE(log->OpenTopic("journaled")->Append({.value = "v"}).ok());  // not in a segment yet
    files.Intercept([](const FaultFileSystem::Call&) { return absl::InternalError("dead"); });
    *log = Log();
  }
  Flip(&memory, SegmentPath(PartitionDirectory("log", 1, 0), 0), 2000);
  const std::string reserve = JournalReservePath("log");
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const bool full = call.name == "Allocate" && call.path != reserve &&
                      memory.OpenFile(reserve, FileSystem::Open::kReadOnly).ok();
    return full ? MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  const auto mode = GENERATE(RecoveryMode::kTruncate, RecoveryMode::kSkipDamaged);
  auto log = test::Must(OpenLog(&files, mode));
  CHECK(log.recovery_report().bytes_cut > 0);
  CHECK(log.recovery_report().records_replayed > 0);
}

// Records that are only in the journal need segment space, which releasing the reserve provides.
TEST_CASE("a log with unsealed journal records can be opened on a full disk",
          "[engine][promise:last-page]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  auto log = OpenLog(&files);
  const Topic topic = *log->OpenTopic("t");
  for (int i = 0; i < 10; ++i) REQUIRE(topic.Append({.value = std::to_string(i)}).ok());
  const std::string reserve = JournalReservePath("log");
  REQUIRE(memory.OpenFile(reserve, FileSystem::Open::kReadOnly).ok());
  bool has_reserve = true;
  const auto full = [&](const FaultFileSystem::Call& call) {
    if (call.name == "Remove" && call.path == reserve) has_reserve = false;
    return call.name == "Allocate" && has_reserve ? MakeError(ErrorReason::kDiskFull, "full")
                                                  : absl::OkStatus();
  };
  SECTION("after a crash") {
    files.Intercept([](const FaultFileSystem::Call&) { return absl::InternalError("dead"); });
    *log = Log();
    files.Intercept(full);
    log = OpenLog(&files);
    REQUIRE(log.ok());
  }
  SECTION("after a journal failure") {
    files.FailNext("WriteAt", FaultFileSystem::Fault::kIoError);
    REQUIRE_FALSE(topic.Append({.value = "lost"}).ok());
    files.Intercept(full);
    REQUIRE(log->Reopen().ok());
  }
  CHECK_FALSE(has_reserve);
  CHECK(log->OpenTopic("t")->GetWatermarks(0)->high_watermark == 10);
  has_reserve = true;
  CHECK(ReasonOf(log->CreateTopic("u").status()) == ErrorReason::kNone);
}

TEST_CASE("recovery needs two fsyncs for each partition that has no segment yet", "[engine]") {
  const auto syncs_with = [](int32_t partitions) {
    MemoryFileSystem files;
    auto log = test::Must(OpenLog(&files));
    const auto topic = log.OpenTopic("t", {.partitions = partitions});
    for (int32_t i = 0; i < partitions; ++i) {
      REQUIRE(topic->Append({.value = "v", .partition = i}).ok());
    }
    MemoryFileSystem killed;
    REQUIRE(CopyTree(&files, "log", &killed).ok());
    FaultFileSystem calls(&killed);
    const auto recovered = OpenLog(&calls);
    REQUIRE(recovered.ok());
    return calls.Count("SyncData") + calls.Count("SyncDirectory");
  };
  CHECK(syncs_with(30) - syncs_with(10) == 2 * 20);
}

}  // namespace
}  // namespace eventlog::internal
