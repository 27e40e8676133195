// Tests that appends and sends do not wait for maintenance, and that maintenance keeps up with
// them.
#include <atomic>
#include <functional>
#include <future>
#include <set>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/forwarding_files.h"
#include "support/held_calls.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

const std::string kLarge(10'000, 'v');

// Returns whether every kind of write succeeds while a call of the file system is held.
bool WritesContinue(Log* log, const Topic& bulk, HeldCalls* disk, const Topic& orders) {
  disk->AwaitCall();
  auto writes = std::async(std::launch::async, [&] {
    absl::Status status = orders.Append({.value = "v"}).status();
    // This needs new arena chunks and a new segment.
    for (int i = 0; i < 30; ++i) status.Update(bulk.Append({.key = "k", .value = kLarge}).status());
    Producer producer = *log->NewProducer();
    status.Update(producer.Send(orders, {.value = "v"}));
    status.Update(producer.Flush());
    return status.ok();
  });
  const bool has_finished = writes.wait_for(std::chrono::minutes(1)) == std::future_status::ready;
  disk->Release();
  return writes.get() && has_finished;
}

TEST_CASE("appends and sends continue during a checkpoint's fsync", "[scenario][once]") {
  HeldCalls disk;
  Log log = OpenLog({.directory = "log",
                     .file_system = disk.files(),
                     .tuning = {.checkpoint_interval = absl::Milliseconds(10)}});
  const Topic bulk =
      *log.OpenTopic("bulk", {.durability = Durability::kProcess, .segment_bytes = 64 << 10});
  const Topic orders = *log.OpenTopic("orders");
  disk.Hold("SyncData", ".log");
  REQUIRE(bulk.Append({.value = "v"}).ok());
  CHECK(WritesContinue(&log, bulk, &disk, orders));
}

TEST_CASE("appends and sends continue while segments are deleted or replaced", "[scenario][once]") {
  const bool compacts = GENERATE(false, true);
  const std::string call = compacts ? GENERATE("Rename", "Remove") : "Remove";
  HeldCalls disk;
  Log log = OpenLog({.directory = "log", .file_system = disk.files()});
  const Topic bulk = *log.OpenTopic(
      "bulk", {.durability = Durability::kProcess,
               .segment_bytes = 64 << 10,
               .cleanup_policy = compacts ? CleanupPolicy::kCompact : CleanupPolicy::kDelete});
  const Topic orders = *log.OpenTopic("orders");
  for (int i = 0; i < 30; ++i) REQUIRE(bulk.Append({.key = "k", .value = kLarge}).ok());
  disk.Hold(call, call == "Rename" ? ".log.tmp" : "00000000000000000000.index");
  auto removed = std::async(std::launch::async,
                            [&] { return compacts ? bulk.Compact() : bulk.DeleteRecords(0, 30); });
  CHECK(WritesContinue(&log, bulk, &disk, orders));
  CHECK(removed.get().ok());
}

TEST_CASE("a producer that outruns a checkpoint does not stop other writers", "[scenario][once]") {
  constexpr int32_t kPartitions = 256;
  HeldCalls disk;
  Log log = OpenLog({.directory = "log", .file_system = disk.files()});
  const Topic wide = *log.OpenTopic("wide", {.partitions = kPartitions});
  const Topic orders = *log.OpenTopic("orders");
  disk.Hold("SyncData", ".log");
  std::atomic<bool> stop = false;
  std::atomic<int64_t> sent = 0;
  auto sending = std::async(std::launch::async, [&] {
    Producer producer = *log.NewProducer({.buffer_bytes = 1 << 20});
    absl::Status status;
    for (; !stop && status.ok(); ++sent) {
      const auto partition = static_cast<int32_t>(sent % kPartitions);
      status = producer.Send(wide, {.value = kLarge, .partition = partition});
    }
    return status.ok() ? producer.Flush() : status;
  });
  disk.AwaitCall();
  std::this_thread::sleep_for(std::chrono::seconds(1));  // enough to fill the journal
  auto appending = std::async(std::launch::async, [&] {
    absl::Status status;
    for (int i = 0; i < 5; ++i) status.Update(orders.Append({.value = "v"}).status());
    return status;
  });
  CHECK(appending.wait_for(std::chrono::minutes(1)) == std::future_status::ready);
  CHECK(sent * std::ssize(kLarge) < LogTuning().journal_bytes * 5 / 4);
  stop = true;
  disk.Release();
  CHECK(appending.get().ok());
  CHECK(sending.get().ok());
}

// Returns the options of a log whose journal is smaller than a producer's buffer.
LogOptions WithSmallJournal(FileSystem* files) {
  return {.directory = "log",
          .max_write_bytes = 512 << 10,
          .max_record_bytes = 256 << 10,
          .file_system = files,
          .tuning = {.journal_bytes = 1 << 20}};
}

TEST_CASE("queued records that overfill the journal do not stop other writers",
          "[scenario][once]") {
  constexpr int32_t kPartitions = 400;
  HeldCalls disk;
  Log log = OpenLog(WithSmallJournal(disk.files()));
  const Topic wide = *log.OpenTopic("wide", {.partitions = kPartitions, .linger = absl::Hours(1)});
  const Topic orders = *log.OpenTopic("orders");
  Producer producer = *log.NewProducer();
  for (int32_t i = 0; i < kPartitions; ++i) {
    REQUIRE(producer.Send(wide, {.value = kLarge, .partition = i}).ok());
  }
  disk.Hold("SyncData", ".log");
  REQUIRE(producer.Flush().ok());
  auto appending = std::async(std::launch::async, [&] {
    absl::Status status = orders.Append({.value = "v"}).status();
    disk.AwaitCall();
    for (int i = 0; i < 5; ++i) status.Update(orders.Append({.value = "v"}).status());
    return status;
  });
  CHECK(appending.wait_for(std::chrono::minutes(1)) == std::future_status::ready);
  disk.Release();
  CHECK(appending.get().ok());
}

TEST_CASE("the journal stops growing while checkpoints fail", "[scenario][once]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = OpenLog(WithSmallJournal(&files));
  const Topic orders = *log.OpenTopic("orders");
  files.Intercept([](const FaultFileSystem::Call& call) {
    const bool fails = call.name == "WriteAt" && absl::StrContains(call.path, "checkpoint");
    return fails ? FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call)
                 : absl::OkStatus();
  });
  int appended = 0;
  for (int i = 0; i < 1000; ++i) appended += orders.Append({.value = kLarge}).ok() ? 1 : 0;
  CHECK(appended * std::ssize(kLarge) < (1 << 20) * 5 / 4);
  files.Heal();
  CHECK(orders.Append({.value = kLarge}).ok());
}

TEST_CASE("old batches of many partitions are sealed with few fsyncs", "[scenario][once]") {
  constexpr int32_t kPartitions = 200;
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  ManualClock clock;
  int fsyncs = 0;
  std::set<std::string> segments;
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &files});
  const Topic topic = *log.OpenTopic("t", {.partitions = kPartitions, .linger = absl::Hours(1)});
  Producer producer = *log.NewProducer();
  for (int32_t i = 0; i < kPartitions; ++i) {
    REQUIRE(producer.Send(topic, {.value = "v", .partition = i}).ok());
  }
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name.starts_with("Sync")) ++fsyncs;
    if (call.name == "WriteAt" && call.path.ends_with(".log")) segments.emplace(call.path);
    return absl::OkStatus();
  });
  clock.Advance(LogTuning().batch_age - absl::Seconds(1));
  REQUIRE(log.RunMaintenance().ok());
  CHECK(segments.empty());
  clock.Advance(absl::Seconds(1));
  REQUIRE(log.RunMaintenance().ok());
  CHECK(std::ssize(segments) == kPartitions);
  CHECK(fsyncs == 2);
}

// Calls `on_writeback` in each File::StartWriteback.
class WritebackWatcher final : public ForwardingFiles {
 public:
  WritebackWatcher(FileSystem* inner, std::function<void()> on_writeback)
      : ForwardingFiles(inner), on_writeback_(std::move(on_writeback)) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    struct Watched final : ForwardingFile {
      using ForwardingFile::ForwardingFile;
      void StartWriteback() override { on_writeback(); }
      std::function<void()> on_writeback;
    };
    auto inner = ForwardingFiles::OpenFile(path, how);
    if (!inner.ok()) return inner;
    auto file = std::make_unique<Watched>(*std::move(inner));
    file->on_writeback = on_writeback_;
    return file;
  }

 private:
  const std::function<void()> on_writeback_;
};

TEST_CASE("writers make the checkpoints while the background thread is blocked",
          "[scenario][once]") {
  const std::thread::id writer = std::this_thread::get_id();
  std::atomic<bool> blocked = false;
  std::atomic<bool> released = false;
  MemoryFileSystem memory;
  WritebackWatcher files(&memory, [&] {
    if (std::this_thread::get_id() == writer) return;
    blocked = true;
    while (!released) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  });
  Log log = OpenLog({.directory = "log",
                     .max_write_bytes = 1 << 20,
                     .file_system = &files,
                     .tuning = {.journal_bytes = 2 << 20}});
  const Topic bulk = *log.OpenTopic("bulk", {.durability = Durability::kProcess});
  const Topic orders = *log.OpenTopic("orders");
  absl::Status status;
  for (int i = 0; i < 300; ++i) status.Update(bulk.Append({.value = kLarge}).status());
  while (!blocked) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  for (int i = 0; i < 400; ++i) status.Update(orders.Append({.value = kLarge}).status());
  released = true;
  CHECK(status.ok());
}

TEST_CASE("the writeback of segments starts long before a checkpoint", "[scenario][once]") {
  const int32_t partitions = GENERATE(1, 16);
  MemoryFileSystem memory;
  int writebacks = 0;
  WritebackWatcher files(&memory, [&] { ++writebacks; });
  ManualClock clock;
  Log log = OpenLog({.directory = "log", .clock = &clock, .file_system = &files});
  const Topic topic =
      *log.OpenTopic("t", {.partitions = partitions, .durability = Durability::kProcess});
  for (int i = 0; i < 1200; ++i) {
    REQUIRE(topic.Append({.value = kLarge, .partition = i % partitions}).ok());
    REQUIRE(log.RunMaintenance().ok());
    if (i == 100) CHECK(writebacks == 0);
  }
  CHECK(writebacks >= std::max(4, partitions));
}

TEST_CASE("background compaction keeps up with a fast writer", "[scenario][once]") {
  MemoryFileSystem memory;
  ManualClock clock;
  Log log = OpenLog({.directory = "log",
                     .clock = &clock,
                     .file_system = &memory,
                     .tuning = {.checkpoint_interval = absl::Milliseconds(30)}});
  const Topic topic = *log.OpenTopic("t", {.durability = Durability::kProcess,
                                           .segment_bytes = 2 << 20,
                                           .cleanup_policy = CleanupPolicy::kCompact});
  for (int tick = 0; tick < 64; ++tick) {  // 128 MB in one second
    absl::Status appended;
    for (int i = 0; i < 200; ++i) {
      appended.Update(topic.Append({.key = std::to_string(i % 50), .value = kLarge}).status());
    }
    REQUIRE(appended.ok());
    clock.Advance(absl::Seconds(1) / 64);
    REQUIRE(log.RunMaintenance().ok());
  }
  CHECK(ReadTopic(&log, "t").size() < 3000);
}

TEST_CASE("checkpoints follow an interval that is shorter than batch_age", "[scenario][once]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  ManualClock clock;
  bool has_checkpoint = false;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "Rename" && absl::StrContains(call.path, "checkpoint")) has_checkpoint = true;
    return absl::OkStatus();
  });
  Log log = OpenLog({.directory = "log",
                     .clock = &clock,
                     .file_system = &files,
                     .tuning = {.checkpoint_interval = absl::Seconds(1)}});
  const Topic topic = *log.OpenTopic("t");
  for (int second = 0; second < 5; ++second) {
    has_checkpoint = false;
    REQUIRE(topic.Append({.value = "v"}).ok());
    clock.Advance(absl::Seconds(1));
    REQUIRE(log.RunMaintenance().ok());
    CHECK(has_checkpoint);
  }
}

}  // namespace
}  // namespace eventlog::test
