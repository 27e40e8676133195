// Tests that I/O errors and full disks lose no acknowledged records.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Fault = FaultFileSystem::Fault;

struct FaultyLog {
  FaultyLog() {
    LogOptions options;
    options.directory = "log";
    options.file_system = &files;
    options.background_thread = false;
    options.observer = [this](const LogEvent& event) { kinds.push_back(event.kind); };
    auto opened = Must(Log::Open(options));
    log = std::move(opened);
  }
  // Makes the file system call named `call` fail with `error` on paths that contain `where`.
  void Fail(std::string call, std::string where, absl::Status error) {
    files.Intercept([=](const FaultFileSystem::Call& made) {
      return made.name == call && made.path.find(where) != std::string::npos ? error
                                                                             : absl::OkStatus();
    });
  }
  void Heal() { files.Heal(); }
  std::ptrdiff_t Count(LogEvent::Kind kind) const {
    return std::count(kinds.begin(), kinds.end(), kind);
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  std::vector<LogEvent::Kind> kinds;
  Log log;
};

const absl::Status kBroken = absl::InternalError("the device is broken");

TEST_CASE("after a journal I/O error, all appends fail until Reopen",
          "[scenario][promise:failed-sync][rule:R19][not-leader]") {
  const std::string call = GENERATE("SyncData", "WriteAt");
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  auto other = faulty.log.OpenTopic("other", {.durability = Durability::kProcess});
  auto consumer = faulty.log.NewConsumer({.group = "g", .topics = {"t"}});
  std::vector<std::string> acknowledged;
  for (int i = 0; i < 10; ++i) {
    acknowledged.push_back(std::to_string(i));
    REQUIRE(topic->Append({.value = acknowledged.back()}).ok());
  }
  REQUIRE(other->Append({.value = "other"}).ok());
  ConsumerRecords records = MustPoll(*consumer);
  REQUIRE(consumer->Commit().ok());
  faulty.Fail(call, "journal", kBroken);
  const absl::Status failed = topic->Append({.value = "unacknowledged"}).status();
  INFO(failed);
  CHECK_FALSE(failed.ok());
  faulty.Heal();
  for (const absl::Status& status :
       {topic->Append({.value = "v"}).status(), other->Append({.value = "v"}).status(),
        topic->AppendAll({{.value = "v"}}), consumer->Commit(),
        faulty.log.CreateTopic("new").status(), faulty.log.DeleteTopic("other"),
        faulty.log.AlterTopic("t", {}),
        faulty.log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"t", 0, 1}})),
        faulty.log.RunMaintenance()}) {
    INFO(status);
    CHECK(absl::IsFailedPrecondition(status));
    CHECK(ReasonOf(status) == ErrorReason::kPoisoned);
  }
  CHECK(faulty.Count(LogEvent::Kind::kPoisoned) == 1);
  CHECK(ReadTopic(&faulty.log, "t") == acknowledged);  // reads still work
  const absl::Status reopened = faulty.log.Reopen();
  INFO(reopened);
  REQUIRE(reopened.ok());
  CHECK(ReadTopic(&faulty.log, "t") == acknowledged);
  CHECK(ReadTopic(&faulty.log, "other") == std::vector<std::string>{"other"});
  CHECK(faulty.log.CommittedOffsets("g")->front().offset == 10);
  acknowledged.push_back("after");
  REQUIRE(topic->Append({.value = "after"}).ok());
  REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  CHECK(records[0].value() == "after");
  CHECK(consumer->Commit().ok());
  faulty.Fail(call, "journal", kBroken);  // a second failure is reported again
  CHECK_FALSE(topic->Append({.value = "unacknowledged"}).ok());
  CHECK(faulty.Count(LogEvent::Kind::kPoisoned) == 2);
  faulty.Heal();
  faulty.log = Log();  // restart instead of Reopen
  auto log = Must(Log::Open({.directory = "log", .file_system = &faulty.memory}));
  std::vector<std::string> found = ReadTopic(&log, "t");
  if (found.size() == acknowledged.size() + 1) found.pop_back();  // the failed append
  CHECK(found == acknowledged);
}

TEST_CASE("after a segment I/O error, all appends fail until Reopen",
          "[scenario][promise:failed-sync][rule:R20][not-leader]") {
  const std::string call = GENERATE("SyncData", "WriteAt");
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "small"}).ok());
  const std::string large(400'000, 'x');  // bypasses the journal
  REQUIRE(topic->Append({.value = large}).ok());
  faulty.Fail(call, "segments", kBroken);
  CHECK_FALSE(topic->Append({.value = large}).ok());
  faulty.Heal();
  CHECK(ReasonOf(topic->Append({.value = "v"}).status()) == ErrorReason::kPoisoned);
  CHECK(ReadTopic(&faulty.log, "t") == std::vector<std::string>{"small", large});
  const absl::Status reopened = faulty.log.Reopen();
  INFO(reopened);
  REQUIRE(reopened.ok());
  REQUIRE(topic->Append({.value = large}).ok());
  REQUIRE(topic->Append({.value = "after"}).ok());
  std::vector<std::string> found = ReadTopic(&faulty.log, "t");
  REQUIRE(found.size() >= 4);
  CHECK(found[0] == "small");
  CHECK(found[1] == large);
  CHECK(found.back() == "after");
  CHECK(found.size() <= 5);  // the failed append may or may not be stored
}

TEST_CASE("a failed fsync is never silently retried",
          "[scenario][promise:failed-sync][rule:R20][not-leader]") {
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "v"}).ok());
  std::atomic<bool> failed{false};
  faulty.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "SyncData" || call.path.find("segments") == std::string::npos)
      return absl::OkStatus();
    return failed.exchange(true) ? absl::OkStatus() : kBroken;  // only the first fsync fails
  });
  std::atomic<int> acknowledged{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < 8; ++i) {
    threads.emplace_back([&] {
      if (topic->Append({.value = std::string(500'000, 'x')}).ok() && failed) ++acknowledged;
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(failed);
  CHECK(acknowledged == 0);
  CHECK(ReasonOf(topic->Append({.value = "v"}).status()) == ErrorReason::kPoisoned);
}

TEST_CASE("a failed Reopen leaves the log poisoned but readable", "[scenario][not-leader]") {
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "kept"}).ok());
  const std::string where = GENERATE("journal", "segments");
  faulty.Fail("SyncData", where, kBroken);
  const bool large = topic->Append({.value = std::string(400'000, 'x')}).ok();
  const bool small = topic->Append({.value = "v"}).ok();
  CHECK_FALSE((large && small));
  faulty.Fail("WriteAt", "", kBroken);
  CHECK_FALSE(faulty.log.Reopen().ok());
  CHECK(ReasonOf(topic->Append({.value = "v"}).status()) == ErrorReason::kPoisoned);
  CHECK(ReadTopic(&faulty.log, "t").front() == "kept");
  faulty.Heal();
  const absl::Status reopened = faulty.log.Reopen();
  INFO(reopened);
  REQUIRE(reopened.ok());
  CHECK(topic->Append({.value = "after"}).ok());
  CHECK(ReadTopic(&faulty.log, "t").front() == "kept");
  CHECK(ReadTopic(&faulty.log, "t").back() == "after");
}

TEST_CASE("a full disk is a retriable error that does not poison the log",
          "[scenario][promise:full-disk][not-leader]") {
  const std::string call = GENERATE("Allocate", "WriteAt", "OpenFile");
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t", {.partitions = 2, .segment_bytes = 64 << 10});
  std::vector<std::string> acknowledged;
  int refused = 0;
  const auto append = [&](std::size_t bytes) {
    const std::string value = std::to_string(acknowledged.size()) + "/" + std::string(bytes, '.');
    const auto appended = topic->Append({.value = value, .partition = 0});
    if (appended.ok()) {
      acknowledged.push_back(value);
      return;
    }
    ++refused;
    INFO(appended.status());
    CHECK(absl::IsResourceExhausted(appended.status()));
    CHECK(ReasonOf(appended.status()) == ErrorReason::kDiskFull);
    CHECK(IsRetriable(appended.status()));
  };
  for (int i = 0; i < 20; ++i) append(10'000);
  CHECK(refused == 0);
  faulty.files.Intercept([&](const FaultFileSystem::Call& made) {
    // Writes to preallocated space succeed, as they do on a real full disk.
    const bool grows =
        made.name == call && (call != "WriteAt" || made.path.find(".tmp") != made.path.npos);
    return grows ? FaultFileSystem::ErrorOf(Fault::kDiskFull, made) : absl::OkStatus();
  });
  for (int i = 0; i < 60; ++i) append(i % 3 == 0 ? 300'000 : 10'000);
  if (call != "WriteAt") CHECK(refused > 0);
  if (call != "Allocate") {  // the catalog is not preallocated
    CHECK(ReasonOf(faulty.log.CreateTopic("new").status()) == ErrorReason::kDiskFull);
  }
  CHECK(ReadTopic(&faulty.log, "t") == acknowledged);
  faulty.Heal();
  const int before = refused;
  for (int i = 0; i < 20; ++i) append(10'000);
  append(300'000);
  CHECK(refused == before);
  CHECK(faulty.log.CreateTopic("new").ok());
  CHECK(ReadTopic(&faulty.log, "t") == acknowledged);
  CHECK(faulty.Count(LogEvent::Kind::kPoisoned) == 0);
  CHECK(faulty.log.Close().ok());
  auto log = Must(Log::Open({.directory = "log", .file_system = &faulty.memory}));
  CHECK(ReadTopic(&log, "t") == acknowledged);
}

TEST_CASE("a failed Open releases the directory lock", "[scenario]") {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  LogOptions options;
  options.directory = "log";
  options.file_system = &files;
  {
    auto log = Must(Log::Open(options));
    REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
    auto consumer = log.NewConsumer({.group = "g", .topics = {"t"}});
    ConsumerRecords records;
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(consumer->Commit().ok());
  }
  files.ResetCounts();
  REQUIRE(Log::Open(options).ok());
  const int64_t reads = files.Count("ReadAt");
  REQUIRE(reads >= 3);
  for (int64_t failing = 0; failing < reads; ++failing) {
    int64_t left = failing;
    files.Intercept([&](const FaultFileSystem::Call& call) {
      return call.name == "ReadAt" && left-- == 0 ? kBroken : absl::OkStatus();
    });
    const absl::Status opened = Log::Open(options).status();
    files.Heal();
    const auto again = Log::Open(options);
    INFO("read " << failing << ": " << opened << ", then " << again.status());
    REQUIRE(again.ok());
  }
}

TEST_CASE("a catalog write with an unknown outcome poisons the log until Reopen",
          "[scenario][not-leader]") {
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "v"}).ok());
  bool renamed = false;
  faulty.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "Rename" && call.path.find("catalog") != std::string::npos) renamed = true;
    return call.name == "SyncDirectory" && renamed ? kBroken : absl::OkStatus();
  });
  CHECK_FALSE(faulty.log.DeleteTopic("t").ok());
  faulty.Heal();
  CHECK(ReasonOf(topic->Append({.value = "lost?"}).status()) == ErrorReason::kPoisoned);
  CHECK(ReasonOf(faulty.log.CreateTopic("u").status()) == ErrorReason::kPoisoned);
  CHECK(ReasonOf(faulty.log.AlterTopic("t", {.partitions = 2})) == ErrorReason::kPoisoned);
  CHECK(ReasonOf(faulty.log.DeleteTopic("t")) == ErrorReason::kPoisoned);
  const absl::Status reopened = faulty.log.Reopen();
  INFO(reopened);
  REQUIRE(reopened.ok());
  CHECK(faulty.log.ListTopics()->empty());  // the rename had succeeded
  CHECK(ReasonOf(topic->Append({.value = "v"}).status()) == ErrorReason::kUnknownTopic);
  CHECK(faulty.log.CreateTopic("t").ok());
}

bool IsSleeping(pid_t thread) {
  std::string stat;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread) + "/stat"), stat);
  return stat.find(") S ") != std::string::npos;
}

// Starts a write on another thread, and returns once that thread is blocked or has finished.
std::future<absl::Status> StartWrite(Log* log, const WriteBatch& batch) {
  std::atomic<pid_t> thread = 0;
  auto result = std::async(std::launch::async, [log, &batch, &thread] {
    thread.store(gettid());
    return log->Write(batch);
  });
  while (result.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) {
    if (thread.load() != 0 && IsSleeping(thread.load())) break;
  }
  return result;
}

// Two writes share a journal group, and only one needs its fsync. That write hides its `process`
// topics until the fsync. If these include all topics of the other write, Reopen drops both writes.
// Otherwise some records were already visible, and Reopen keeps both.
TEST_CASE("an acknowledged write survives the failed fsync of a concurrent write",
          "[scenario][not-leader]") {
  const bool is_synced_first = GENERATE(false, true);
  const bool hides_all = GENERATE(false, true);
  FaultyLog faulty;
  const Topic process = *faulty.log.OpenTopic("p", {.durability = Durability::kProcess});
  const Topic other = *faulty.log.OpenTopic("q", {.durability = Durability::kProcess});
  const Topic disk = *faulty.log.OpenTopic("d");
  WriteBatch earlier, synced, unsynced;
  earlier.Append(process, {.value = "earlier"}).Append(other, {.value = "earlier"});
  earlier.Append(disk, {.value = "earlier"});
  synced.Append(process, {.value = "synced"}).Append(disk, {.value = "synced"});
  if (hides_all) synced.Append(other, {.value = "synced"});
  unsynced.Append(process, {.value = "unsynced"}).Append(other, {.value = "unsynced"});
  REQUIRE(faulty.log.Write(earlier).ok());  // creates the files

  // Both writes queue up during the fsync of the earlier write, and the next fsync fails.
  std::future<absl::Status> first, second;
  std::atomic<int> later_groups = 0;
  std::atomic<int> syncs = 0;
  faulty.files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path.find("journal") == std::string::npos) return absl::OkStatus();
    if (call.name == "WriteAt" && syncs.load() > 0) ++later_groups;
    if (call.name != "SyncData") return absl::OkStatus();
    if (++syncs > 1) return kBroken;
    first = StartWrite(&faulty.log, is_synced_first ? synced : unsynced);
    second = StartWrite(&faulty.log, is_synced_first ? unsynced : synced);
    return absl::OkStatus();
  });
  REQUIRE(faulty.log.Write(earlier).ok());
  const bool is_acknowledged = (is_synced_first ? second : first).get().ok();
  CHECK_FALSE((is_synced_first ? first : second).get().ok());
  REQUIRE(later_groups.load() == 1);

  faulty.Heal();
  REQUIRE(faulty.log.Reopen().ok());
  const auto stored = [&](const char* topic, const char* value) {
    const std::vector<std::string> values = ReadTopic(&faulty.log, topic);
    return std::count(values.begin(), values.end(), value);
  };
  if (is_acknowledged) CHECK(stored("p", "unsynced") == 1);
  const int kept = hides_all ? 0 : 1;
  for (const char* const topic : {"p", "q"}) CHECK(stored(topic, "unsynced") == kept);
  for (const char* const topic : {"p", "d"}) CHECK(stored(topic, "synced") == kept);
  for (const char* const topic : {"p", "q", "d"}) CHECK(stored(topic, "earlier") == 2);
}

// The rejected records are still in the journal file, and its next fsync makes them durable.
TEST_CASE("records rejected by a failed fsync never reappear after later records",
          "[scenario][not-leader]") {
  FaultyLog faulty;
  auto topic = faulty.log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "first"}).ok());
  faulty.Fail("SyncData", "journal", kBroken);
  CHECK_FALSE(topic->AppendAll(std::vector<ProducerRecord>(5, {.value = "refused"})).ok());
  faulty.Heal();
  REQUIRE(faulty.log.Reopen().ok());
  REQUIRE(topic->Append({.value = "second"}).ok());
  auto consumer = faulty.log.NewConsumer({.topics = {"t"}});
  std::vector<int32_t> epochs;
  for (ConsumerRecords records; epochs.size() < 2;) {
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE_FALSE(records.empty());
    for (const RecordView& record : records) epochs.push_back(record.leader_epoch());
  }
  CHECK(epochs[0] < epochs[1]);
  faulty.memory.CutPower();
  faulty.log = Log();
  auto log = Must(Log::Open({.directory = "log", .file_system = &faulty.memory}));
  CHECK(ReadTopic(&log, "t") == std::vector<std::string>{"first", "second"});
}

}  // namespace
}  // namespace eventlog::test
