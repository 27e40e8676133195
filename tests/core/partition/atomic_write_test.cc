#include "partition/atomic_write.h"

#include <atomic>
#include <thread>

#include "partition/segment_maintenance.h"
#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::Acknowledgement;
using internal::AtomicWrite;
using internal::Partition;
using internal::WritePart;

// An atomic write, together with the records that its parts point to.
struct MadeWrite {
  std::vector<ProducerRecord> records;
  std::shared_ptr<AtomicWrite> write;

  AtomicWrite* operator->() const { return write.get(); }
};

MadeWrite MakeWrite(const std::vector<std::shared_ptr<Partition>>& partitions,
                    const std::vector<std::string>& values, bool sync) {
  MadeWrite made = {RecordsOf(values), nullptr};
  std::vector<WritePart> parts;
  for (const auto& partition : partitions) parts.push_back({partition, made.records});
  made.write =
      std::make_shared<AtomicWrite>(std::move(parts), internal::LogMoment{1000, 1000}, sync);
  return made;
}

TEST_CASE("the records of an atomic write become visible only after its fsync",
          "[partition][promise:visible-when-safe][rule:R9]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1, fixture.Config(Acknowledgement::kProcess));
  int64_t seen_at_sync = -1;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData") seen_at_sync = a->high_watermark() + b->high_watermark();
    return absl::OkStatus();
  });
  const auto values = Values(3);
  const auto write = MakeWrite({a, b}, values, /*sync=*/true);
  REQUIRE(write->Run(&fixture.journal).ok());
  CHECK(seen_at_sync == 0);
  CHECK(fixture.Read(a.get()) == values);
  CHECK(fixture.Read(b.get()) == values);
  const internal::LogMoment now = {1234, 0};
  CHECK(write->parts()[1].MetadataOfRecord(2, now).partition == b->name().identity.partition);
  CHECK(write->parts()[1].MetadataOfRecord(2, now).offset == 2);
  CHECK(fixture.Frames(0).size() == 1);
}

TEST_CASE("an atomic write to partitions with process durability needs no fsync", "[partition]") {
  PartitionFixture fixture;
  const auto config = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, config);
  const auto b = fixture.Make(1, config);
  fixture.disk.ResetCounts();
  const auto values = Values(3);
  REQUIRE(MakeWrite({a, b}, values, /*sync=*/false)->Run(&fixture.journal).ok());
  CHECK(fixture.disk.Count("SyncData") == 0);
  CHECK(fixture.Read(a.get()) == values);
  REQUIRE(fixture.Append(a, Values(1, 10, 3)).ok());
  CHECK(fixture.Recovered(0, config) == Values(4));
  CHECK(fixture.Recovered(1, config) == Values(3));
}

TEST_CASE("a bulk write fsyncs an earlier atomic write in the journal before writing the segment",
          "[partition][rule:R8]") {
  PartitionFixture fixture;
  const auto config = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, config);
  const auto b = fixture.Make(1, config);
  const auto values = Values(3);
  REQUIRE(MakeWrite({a, b}, values, /*sync=*/false)->Run(&fixture.journal).ok());
  std::vector<std::string> calls;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path.find("/journal/") != std::string::npos)
      calls.push_back("sync");
    if (call.name == "WriteAt" && call.path.find("/segments/") != std::string::npos)
      calls.push_back("bulk");
    return absl::OkStatus();
  });
  REQUIRE(fixture.Append(a, Values(4, Partition::kBulkBytes / 2, 3)).ok());
  REQUIRE(calls.size() >= 2);
  CHECK(calls[0] == "sync");
  // Both parts survive, even if the segment reaches the device.
  fixture.disk.Heal();
  REQUIRE(a->maintenance().SyncForCheckpoint(0).ok());
  fixture.memory.CutPower();
  CHECK(fixture.Recovered(0, config).size() == 7);
  CHECK(fixture.Recovered(1, config) == values);
}

TEST_CASE("sealing a batch fsyncs an earlier atomic write in the journal first",
          "[partition][rule:R8]") {
  PartitionFixture fixture;
  const auto config = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, config);
  const auto b = fixture.Make(1, config);
  REQUIRE(MakeWrite({a, b}, Values(3), /*sync=*/false)->Run(&fixture.journal).ok());
  REQUIRE(a->SealAll().ok());
  REQUIRE(a->maintenance().SyncForCheckpoint(0).ok());
  fixture.memory.CutPower();
  CHECK(fixture.Recovered(0, config) == Values(3));
  CHECK(fixture.Recovered(1, config) == Values(3));
}

TEST_CASE("a synced atomic write also makes earlier unsynced bulk writes durable",
          "[partition][rule:R7]") {
  PartitionFixture fixture;
  const auto process = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, process);
  const auto b = fixture.Make(1);
  const auto large = Values(4, Partition::kBulkBytes / 2);
  REQUIRE(fixture.Append(a, large).ok());  // goes to an unsynced segment
  const auto values = Values(2);
  REQUIRE(MakeWrite({a, b}, values, /*sync=*/true)->Run(&fixture.journal).ok());
  fixture.memory.CutPower();
  auto expected = large;
  expected.insert(expected.end(), values.begin(), values.end());
  CHECK(fixture.Recovered(0, process) == expected);
  CHECK(fixture.Recovered(1) == values);
}

TEST_CASE("a power loss keeps all parts of an unsynced atomic write or none", "[partition]") {
  PartitionFixture fixture;
  const auto config = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, config);
  const auto b = fixture.Make(1, config);
  REQUIRE(MakeWrite({a, b}, Values(3), /*sync=*/false)->Run(&fixture.journal).ok());
  fixture.memory.CutPower();
  CHECK(fixture.Recovered(0, config).empty());
  CHECK(fixture.Recovered(1, config).empty());
}

TEST_CASE("a rejected atomic write leaves no records, and the next one succeeds",
          "[partition][promise:full-disk]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  REQUIRE(fixture.Append(a, Values(1)).ok());
  fixture.disk.Intercept(DiskFullOn("OpenFile", "/journal/"));
  const auto large = Values(4, 100 << 10);
  CHECK(internal::IsDiskFull(MakeWrite({a, b}, large, true)->Run(&fixture.journal)));
  CHECK_FALSE(fixture.health.poisoned());
  CHECK(a->watermarks().log_end_offset == 1);
  CHECK(b->watermarks().log_end_offset == 0);
  const auto values = Values(2, 10, 1);
  REQUIRE(MakeWrite({a, b}, values, true)->Run(&fixture.journal).ok());
  CHECK(fixture.Read(a.get()) == Values(3));
  CHECK(fixture.Read(b.get()) == values);
  REQUIRE(fixture.Append(b, Values(4, Partition::kBulkBytes / 2)).ok());  // the hold was released
}

TEST_CASE("a rollback after AppendTogether is reported even if the caller starts waiting later",
          "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  const auto values = Values(2);
  const std::vector<ProducerRecord> records = RecordsOf(values);
  std::vector<WritePart> parts = {{a, records}, {b, records}};
  REQUIRE(Partition::AppendTogether(absl::MakeSpan(parts), fixture.time.Now(), {}).ok());
  REQUIRE(a->Delete().ok());  // before any caller waits
  CHECK(ReasonOf(fixture.Await({a, parts[0].appended()})) == ErrorReason::kUnknownTopic);
  CHECK(fixture.Await({b, parts[1].appended()}).ok());
  CHECK(fixture.Read(b.get()) == values);
}

TEST_CASE("an atomic write that includes a deleted partition is rejected entirely", "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  REQUIRE(b->Delete().ok());
  CHECK(ReasonOf(MakeWrite({a, b}, Values(2), true)->Run(&fixture.journal)) ==
        ErrorReason::kUnknownTopic);
  CHECK(a->watermarks().log_end_offset == 0);
  REQUIRE(fixture.Append(a, Values(4, Partition::kBulkBytes / 2)).ok());
  CHECK(a->high_watermark() == 4);
  CHECK(fixture.Frames(0).empty());  // a bulk write, so the hold was released
}

TEST_CASE("no part of an atomic write becomes visible if its fsync fails", "[partition][rule:R9]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1, fixture.Config(Acknowledgement::kProcess));
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "SyncData" ? absl::InternalError("broken") : absl::OkStatus();
  });
  CHECK(ReasonOf(MakeWrite({a, b}, Values(2), true)->Run(&fixture.journal)) ==
        ErrorReason::kPoisoned);
  CHECK(a->high_watermark() == 0);
  CHECK(b->high_watermark() == 0);
  fixture.disk.Heal();
  CHECK(a->ReopenFromMemory(2)->end_offset == 0);
  CHECK(b->ReopenFromMemory(2)->end_offset == 0);
}

TEST_CASE("concurrent atomic writes, appends and bulk writes lose no records", "[partition]") {
  PartitionFixture fixture;
  const auto process = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1, process);
  const auto c = fixture.Make(2, process);
  std::atomic<int> failures{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < 2; ++t) {
    threads.emplace_back([&, t] {
      const auto values = Values(2);
      for (int i = 0; i < 60; ++i) {
        const bool sync = t == 0;  // required, because `a` is a `disk` partition
        if (!MakeWrite({sync ? a : c, b}, values, sync)->Run(&fixture.journal).ok()) ++failures;
      }
    });
    threads.emplace_back([&, t] {
      for (int i = 0; i < 60; ++i) {
        if (!fixture.Append(t == 0 ? a : b, Values(1)).ok()) ++failures;
      }
    });
    threads.emplace_back([&, t] {
      for (int i = 0; i < 8; ++i) {
        const auto& partition = t == 0 ? a : b;
        if (!fixture.Append(partition, Values(2, Partition::kBulkBytes)).ok()) ++failures;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(failures == 0);
  absl::Status status;
  const auto in_a = fixture.Read(a.get(), 0, &status);
  CHECK(status.ToString() == "OK");
  const auto in_b = fixture.Read(b.get());
  CHECK(in_a.size() == 60 * 2 + 60 + 16);
  CHECK(in_b.size() == 2 * 60 * 2 + 60 + 16);
  CHECK(fixture.Read(c.get()).size() == 60 * 2);
  CHECK((fixture.Recovered(0) == in_a));
  CHECK((fixture.Recovered(1, process) == in_b));
}

TEST_CASE("an atomic write waits for a running bulk write of its partition", "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  std::atomic<bool> held{false};
  std::thread holder;
  bool held_meanwhile = false;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path == fixture.SegmentFile(0, 0)) {
      holder = std::thread([&] {
        bool newly_held = false;
        held = a->HoldForAtomicWrite(/*until_synced=*/true, &newly_held).ok() && newly_held;
      });
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
      held_meanwhile = held;
    }
    return absl::OkStatus();
  });
  REQUIRE(fixture.Append(a, Values(4, Partition::kBulkBytes / 2)).ok());
  holder.join();
  CHECK_FALSE(held_meanwhile);
  CHECK(held);
}

TEST_CASE("a bulk write does not start while an atomic write to its partition is in progress",
          "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  bool held = false;
  REQUIRE(a->HoldForAtomicWrite(/*until_synced=*/true, &held).ok());
  const auto values = Values(4, Partition::kBulkBytes / 2);
  const auto staged = fixture.StartAppend(a, values);
  REQUIRE(staged.ok());
  bool bulk_written = false;
  REQUIRE(a->BulkWriteIfWorthwhile(&bulk_written).ok());
  CHECK_FALSE(bulk_written);
  CHECK(a->bytes() == 0);
  a->ReleaseHold();
  REQUIRE(fixture.Await(*staged).ok());
  CHECK(a->high_watermark() == 4);
}

TEST_CASE("a rolled-back append reports its error even after an atomic write reuses its offset",
          "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  REQUIRE(fixture.Append(a, Values(1, 150 << 10)).ok());
  fixture.disk.Intercept(DiskFullOn("OpenFile", "/journal/"));
  const auto waiting = fixture.StartAppend(a, Values(1));
  const auto refused = fixture.StartAppend(a, Values(1, 150 << 10));
  REQUIRE((waiting.ok() && refused.ok()));
  CHECK(internal::IsDiskFull(fixture.Await(*refused)));
  fixture.disk.Heal();
  REQUIRE(MakeWrite({a, b}, Values(1), true)->Run(&fixture.journal).ok());
  CHECK(a->high_watermark() == 2);
  CHECK(internal::IsDiskFull(fixture.Await(*waiting)));
}

TEST_CASE("a failed segment fsync before an atomic write poisons the log", "[partition]") {
  PartitionFixture fixture;
  const auto process = fixture.Config(Acknowledgement::kProcess);
  const auto a = fixture.Make(0, process);
  REQUIRE(fixture.Append(a, Values(4, Partition::kBulkBytes / 2)).ok());  // bypasses the journal
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "SyncData" && call.path.find("/segments/") != std::string::npos
               ? absl::InternalError("broken")
               : absl::OkStatus();
  });
  CHECK(ReasonOf(MakeWrite({a}, Values(1), true)->Run(&fixture.journal)) == ErrorReason::kPoisoned);
  CHECK(fixture.health.failure() == internal::Health::Failure::kSegment);
}

TEST_CASE("AppendTogether appends nothing if a condition on another partition fails",
          "[partition]") {
  PartitionFixture fixture;
  const auto changed = fixture.Make(0);
  const auto other = fixture.Make(1);
  const std::vector<std::string> values = {"a"};
  const std::vector<ProducerRecord> records = RecordsOf(values);
  std::vector<internal::WritePart> parts = {{other, records}};
  const internal::AppendCondition condition = {.partition = changed.get(), .log_end = 0};
  const auto append = [&] {
    return Partition::AppendTogether(absl::MakeSpan(parts), fixture.time.Now(), {&condition, 1});
  };
  REQUIRE(fixture.Append(changed, {"meanwhile"}).ok());
  CHECK(absl::IsAborted(append()));
  CHECK(other->watermarks().log_end_offset == 0);
  const internal::AppendCondition good = {.partition = changed.get(), .log_end = 1};
  CHECK(Partition::AppendTogether(absl::MakeSpan(parts), fixture.time.Now(), {&good, 1}).ok());
  CHECK(other->watermarks().log_end_offset == 1);
}

}  // namespace
}  // namespace eventlog::test
