#include "eventlog/log.h"

#include <atomic>
#include <chrono>
#include <thread>

#include "base/error.h"
#include "client/handle_access.h"
#include "engine/topics/topic_state.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/mappable_temp_dir.h"
#include "support/must.h"

namespace eventlog {
namespace {

// Blocks every journal fsync while `slow` is set.
struct SlowDisk {
  explicit SlowDisk(FileSystem* base = nullptr) : files(base == nullptr ? &memory : base) {
    files.Intercept([this](const FaultFileSystem::Call& call) {
      if (call.name == "SyncData" && call.path.find("journal") != std::string::npos) {
        while (slow) {
          holding = true;
          std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
      }
      return absl::OkStatus();
    });
  }
  // Waits until a thread is blocked in a journal fsync.
  void AwaitSync() const {
    while (!holding) std::this_thread::yield();
  }
  std::atomic<bool> slow{false};
  std::atomic<bool> holding{false};
  MemoryFileSystem memory;
  FaultFileSystem files;
};

// This includes the fast append path, which does not enter the gate.
TEST_CASE("appends fail once Close has started", "[client]") {
  const test::MappableTempDir temp;
  SlowDisk disk(FileSystem::Posix());
  auto log = test::Must(Log::Open({.directory = temp / "log", .file_system = &disk.files}));
  const auto slow = log.OpenTopic("slow");
  const auto quick = log.OpenTopic("quick", {.durability = Durability::kProcess});
  REQUIRE(quick->Append({.value = "0"}).ok());
  const auto partition = internal::HandleAccess::State(*quick)->partitions().front();
  const ProducerRecord record = {.value = "1"};
  internal::LogMoment now;
  REQUIRE(partition->TryAppend({&record, 1}, &now) == 1);
  disk.slow = true;
  absl::Status appended;
  std::thread appender([&] { appended = slow->Append({.value = "v"}).status(); });
  disk.AwaitSync();
  const absl::Status closed = log.Close(absl::Milliseconds(10));
  const absl::Status late = quick->Append({.value = "late"}).status();
  disk.slow = false;
  appender.join();
  CHECK(appended.ok());
  CHECK(ReasonOf(closed) == ErrorReason::kTimedOut);
  CHECK(ReasonOf(late) == ErrorReason::kClosed);
  REQUIRE(partition->TryAppend({&record, 1}, &now) == 2);  // as if it had checked the gate earlier
  CHECK(log.Close().ok());
  CHECK(partition->TryAppend({&record, 1}, &now) == -1);
  auto again = test::Must(Log::Open({.directory = temp / "log"}));
  CHECK(again.OpenTopic("quick")->GetWatermarks(0)->high_watermark == 3);
}

TEST_CASE("TryAppend fails on a closed memory log", "[client]") {
  auto log = test::Must(Log::Open({.memory = true}));
  const auto topic = log.OpenTopic("t");
  REQUIRE(topic->Append({.value = "0"}).ok());
  const auto partition = internal::HandleAccess::State(*topic)->partitions().front();
  const ProducerRecord record = {.value = "1"};
  internal::LogMoment now;
  REQUIRE(partition->TryAppend({&record, 1}, &now) == 1);
  REQUIRE(log.Close().ok());
  CHECK(partition->TryAppend({&record, 1}, &now) == -1);
}

TEST_CASE("after Close times out, calls are rejected and a second Close completes", "[client]") {
  SlowDisk disk;
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &disk.files}));
  auto topic = log.OpenTopic("t");
  disk.slow = true;
  absl::Status appended;
  std::thread appender([&] { appended = topic->Append({.value = "v"}).status(); });
  disk.AwaitSync();
  const absl::Status closed = log.Close(absl::Milliseconds(10));
  const absl::Status late = topic->Append({.value = "late"}).status();
  const absl::Status reopened = log.Reopen();
  disk.slow = false;
  appender.join();
  CHECK(absl::IsDeadlineExceeded(closed));
  CHECK(ReasonOf(closed) == ErrorReason::kTimedOut);
  CHECK(ReasonOf(late) == ErrorReason::kClosed);
  CHECK(ReasonOf(reopened) == ErrorReason::kClosed);
  CHECK(appended.ok());
  CHECK(ReasonOf(Log::Open({.directory = "log", .file_system = &disk.files}).status()) ==
        ErrorReason::kLocked);
  CHECK(log.Close().ok());
  auto again = test::Must(Log::Open({.directory = "log", .file_system = &disk.files}));
  CHECK(again.OpenTopic("t")->GetWatermarks(0)->high_watermark == 1);
}

TEST_CASE("move-assigning to a Log closes the old log", "[client]") {
  MemoryFileSystem files;
  auto log = test::Must(Log::Open({.directory = "log", .file_system = &files}));
  auto topic = log.OpenTopic("t");
  log = Log();
  CHECK(ReasonOf(topic->Append({.value = "v"}).status()) == ErrorReason::kClosed);
  CHECK(Log::Open({.directory = "log", .file_system = &files}).ok());
}

TEST_CASE("destroying a Log unlocks its directory while Topic and Consumer handles remain",
          "[client]") {
  MemoryFileSystem files;
  Topic topic;
  Consumer consumer;
  {
    auto log = test::Must(Log::Open({.directory = "log", .file_system = &files}));
    topic = *log.OpenTopic("t");
    consumer = *log.NewConsumer({.topics = {"t"}});
  }
  CHECK(Log::Open({.directory = "log", .file_system = &files}).ok());
}

}  // namespace
}  // namespace eventlog
