#include <atomic>
#include <string>
#include <thread>

#include "engine/engine.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::internal {
namespace {

struct CountedLog {
  CountedLog() {
    auto opened = test::Must(
        Log::Open({.directory = "log", .background_thread = false, .file_system = &files}));
    log = std::move(opened);
    disk = *log.OpenTopic("disk", {.partitions = 3});
    process = *log.OpenTopic("process", {.durability = Durability::kProcess});
    // Create __consumer_offsets up front.
    REQUIRE(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"x", 0, 1}})).ok());
    files.ResetCounts();
  }
  int64_t SyncsOf(const WriteBatch& batch) {
    files.ResetCounts();
    const absl::Status written = log.Write(batch);
    INFO(written);
    REQUIRE(written.ok());
    return files.Count("SyncData");
  }
  int64_t SyncsOfCommit(std::vector<std::string> topics) {
    ConsumerOptions options;
    options.group = "c";
    options.topics = std::move(topics);
    auto consumer = test::Must(log.NewConsumer(options));
    files.ResetCounts();
    REQUIRE(consumer.Commit().ok());
    return files.Count("SyncData");
  }
  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  Topic disk;
  Topic process;
};

TEST_CASE("Log::Write needs one fsync regardless of its contents", "[engine]") {
  CountedLog counted;
  WriteBatch batch;
  for (int32_t partition = 0; partition < 3; ++partition) {
    batch.Append(counted.disk, {.value = std::string(50'000, 'x'), .partition = partition});
  }
  batch.Append(counted.process, {.value = "v"}).CommitOffsets({.group = "g"}, {{"x", 0, 2}});
  CHECK(counted.SyncsOf(batch) == 1);
}

TEST_CASE("Log::Write fsyncs if any of its topics has disk durability", "[engine]") {
  CountedLog counted;
  CHECK(counted.SyncsOf(WriteBatch().Append(counted.process, {.value = "v"})) == 0);
  CHECK(counted.SyncsOf(WriteBatch()
                            .Append(counted.process, {.value = "v"})
                            .Append(counted.disk, {.value = "v"})) == 1);
  CHECK(counted.SyncsOf(WriteBatch().CommitOffsets({.group = "g"}, {{"elsewhere", 0, 2}})) == 1);
  CHECK(counted.SyncsOf(WriteBatch().CommitOffsets({.group = "g"}, {{"process", 0, 2}})) == 0);
}

TEST_CASE("Log::Write succeeds while its topic's durability changes concurrently", "[engine]") {
  CountedLog counted;
  std::atomic<bool> is_done = false;
  absl::Status altered;
  std::thread alters([&] {
    for (bool syncs = true; !is_done; syncs = !syncs) {
      const Durability durability = syncs ? Durability::kDisk : Durability::kProcess;
      altered.Update(counted.log.AlterTopic("process", {.durability = durability}));
    }
  });
  for (int i = 0; i < 2000; ++i) {
    const absl::Status written =
        counted.log.Write(WriteBatch().Append(counted.process, {.value = "v"}));
    INFO(written);
    CHECK(written.ok());
  }
  is_done = true;
  alters.join();
  CHECK(altered.ok());
}

TEST_CASE("an offset commit is fsynced only if all of its topics have disk durability",
          "[engine][promise:group-continues]") {
  CountedLog counted;
  CHECK(counted.SyncsOfCommit({"disk"}) == 1);
  CHECK(counted.SyncsOfCommit({"process"}) == 0);
  CHECK(counted.SyncsOfCommit({"disk", "process"}) == 0);
}

TEST_CASE("a WriteBatch can be written more than once", "[engine]") {
  CountedLog counted;
  WriteBatch batch;
  batch.Append(counted.disk, {.value = "v", .partition = 1});
  std::vector<RecordMetadata> metadata;
  REQUIRE(counted.log.Write(batch, &metadata).ok());
  CHECK(metadata[0].offset == 0);
  REQUIRE(counted.log.Write(batch, &metadata).ok());
  REQUIRE(metadata.size() == 1);
  CHECK(metadata[0].offset == 1);
  CHECK(metadata[0].partition == 1);
}

TEST_CASE("the last commit for a partition in a WriteBatch wins", "[engine]") {
  CountedLog counted;
  REQUIRE(counted.log
              .Write(WriteBatch()
                         .CommitOffsets({.group = "g"}, {{"x", 0, 9}})
                         .CommitOffsets({.group = "g"}, {{"x", 0, 5}}))
              .ok());
  CHECK(counted.log.CommittedOffsets("g")->front().offset == 5);
}

}  // namespace
}  // namespace eventlog::internal
