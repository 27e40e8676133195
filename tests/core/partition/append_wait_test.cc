#include "partition/append_wait.h"

#include <chrono>
#include <future>
#include <thread>

#include "support/catch.h"
#include "support/partition_fixture.h"

namespace eventlog::test {
namespace {

using internal::Acknowledgement;
using internal::AwaitAppends;
using internal::PendingAppend;

TEST_CASE("appends to several partitions share one group commit", "[partition]") {
  PartitionFixture fixture;
  std::vector<std::shared_ptr<internal::Partition>> partitions;
  std::vector<PendingAppend> staged;
  for (int32_t number = 0; number < 5; ++number) {
    partitions.push_back(fixture.Make(number));
    staged.push_back(fixture.StartAppend(partitions.back(), Values(2)).value());
  }
  fixture.disk.ResetCounts();
  REQUIRE(AwaitAppends(&fixture.journal, staged).ok());
  CHECK(fixture.disk.Count("WriteAt") == 1);
  CHECK(fixture.disk.Count("SyncData") == 1);
  for (const auto& partition : partitions) CHECK(partition->high_watermark() == 2);
}

TEST_CASE("waiting for an already acknowledged append performs no I/O", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  const auto first = fixture.StartAppend(partition, Values(1)).value();
  REQUIRE(fixture.Append(partition, Values(1)).ok());
  fixture.disk.ResetCounts();
  REQUIRE(fixture.Await(first).ok());
  CHECK(fixture.disk.Count("WriteAt") == 0);
}

TEST_CASE("AwaitAppend needs no journal for an append to a memory partition", "[partition]") {
  PartitionFixture fixture;
  const auto partition =
      fixture.Make(0, PartitionFixture::Config(internal::Acknowledgement::kMemory));
  const auto staged = fixture.StartAppend(partition, Values(1)).value();
  CHECK(internal::AwaitAppend(/*journal=*/nullptr, partition, staged.appended).ok());
  CHECK(partition->high_watermark() == 1);
}

TEST_CASE("AwaitAppend syncs the journal group of a single append", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  const auto staged = fixture.StartAppend(partition, Values(1)).value();
  fixture.disk.ResetCounts();
  CHECK(internal::AwaitAppend(&fixture.journal, partition, staged.appended).ok());
  CHECK(fixture.disk.Count("SyncData") == 1);
  CHECK(partition->high_watermark() == 1);
}

TEST_CASE("AwaitAppend seals the full batches of a memory partition", "[partition]") {
  PartitionFixture fixture;
  auto config = PartitionFixture::Config(internal::Acknowledgement::kMemory);
  config.batch_bytes = 100;
  const auto partition = fixture.Make(0, config);
  for (int i = 0; i < 3; ++i) {
    const auto staged = fixture.StartAppend(partition, Values(1, 80)).value();
    CHECK(internal::AwaitAppend(/*journal=*/nullptr, partition, staged.appended).ok());
    CHECK_FALSE(partition->has_closed_batches());
  }
}

TEST_CASE("a large append to a memory partition is split into batches of batch_bytes",
          "[partition]") {
  PartitionFixture fixture;
  auto config = PartitionFixture::Config(internal::Acknowledgement::kMemory);
  config.batch_bytes = 1000;
  const auto partition = fixture.Make(0, config);
  const auto values = Values(20, 300);
  REQUIRE(fixture.Append(partition, values).ok());
  REQUIRE(partition->SealAll().ok());
  internal::FetchCursor cursor;
  std::vector<internal::StoredBatch> batches;
  REQUIRE(partition->Read(0, 1 << 20, &cursor, &batches).ok());
  CHECK(batches.size() >= 5);
  for (const auto& batch : batches) CHECK(batch.records.size() <= 1000);
  CHECK(fixture.Read(partition.get()) == values);
}

TEST_CASE("AwaitAppends fails if one of its appends is rejected", "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  const std::vector<PendingAppend> staged = {
      fixture.StartAppend(a, Values(1)).value(),
      fixture.StartAppend(b, Values(2, internal::Partition::kBulkBytes)).value()};
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  CHECK(internal::IsDiskFull(AwaitAppends(&fixture.journal, staged)));
  CHECK(b->high_watermark() == 0);
  fixture.disk.Heal();
  REQUIRE(fixture.Append(a, Values(1, 10, 1)).ok());  // no earlier append is still pending
  REQUIRE(fixture.Append(b, Values(1)).ok());
  CHECK(fixture.Read(b.get()) == Values(1));
}

TEST_CASE("a rolled-back append does not prevent the other appends from being acknowledged",
          "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  const std::vector<PendingAppend> staged = {
      fixture.StartAppend(a, Values(2, internal::Partition::kBulkBytes)).value(),
      fixture.StartAppend(b, Values(1)).value()};
  fixture.disk.Intercept(DiskFullOn("Allocate", "/segments/"));
  REQUIRE(internal::AwaitResolved(&fixture.journal, staged).ok());
  CHECK(staged[0].appended.IsRolledBack());
  CHECK(b->IsAcknowledged(staged[1].appended));
  fixture.disk.Heal();
  CHECK(fixture.Append(a, Values(1)).ok());
}

TEST_CASE("pending appends fail when the log is poisoned", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  const auto staged = fixture.StartAppend(partition, Values(1)).value();
  static_cast<void>(
      fixture.health.Poison(internal::Health::Failure::kSegment, absl::InternalError("broken")));
  CHECK(ReasonOf(fixture.Await(staged)) == ErrorReason::kPoisoned);
  CHECK(partition->high_watermark() == 0);
}

TEST_CASE("AwaitResolved completes appends to two partitions while one is busy with a bulk write",
          "[partition]") {
  PartitionFixture fixture;
  const auto a = fixture.Make(0);
  const auto b = fixture.Make(1);
  std::vector<PendingAppend> staged;
  std::future<absl::Status> resolved;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "WriteAt" && staged.empty()) {
      staged = {fixture.StartAppend(a, Values(1)).value(),
                fixture.StartAppend(b, Values(1)).value()};
      resolved = std::async(std::launch::async,
                            [&] { return internal::AwaitResolved(&fixture.journal, staged); });
      std::this_thread::sleep_for(std::chrono::milliseconds(50));  // let it block on the bulk write
    }
    return absl::OkStatus();
  });
  REQUIRE(fixture.Append(a, Values(2, internal::Partition::kBulkBytes)).ok());
  const bool in_time = resolved.wait_for(std::chrono::seconds(5)) == std::future_status::ready;
  CHECK(in_time);
  if (!in_time) REQUIRE(fixture.Append(a, Values(1)).ok());  // unblocks the other thread
  CHECK(resolved.get().ok());
  CHECK(a->IsAcknowledged(staged[0].appended));
  CHECK(b->IsAcknowledged(staged[1].appended));
}

TEST_CASE("concurrent bulk and small appends are all acknowledged and durable", "[partition]") {
  PartitionFixture fixture;
  const auto partition = fixture.Make(0);
  std::vector<std::thread> threads;
  std::vector<absl::Status> results(6);
  for (std::size_t t = 0; t < results.size(); ++t) {
    threads.emplace_back([&, t] {
      const auto values = t < 2 ? Values(2, internal::Partition::kBulkBytes) : Values(3);
      for (int i = 0; i < 20; ++i) results[t].Update(fixture.Append(partition, values));
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const absl::Status& result : results) CHECK(result.ok());
  CHECK(partition->high_watermark() == 20 * (2 * 2 + 4 * 3));
  const auto seen = fixture.Read(partition.get());
  fixture.memory.CutPower();
  CHECK((fixture.Recovered(0) == seen));
}

}  // namespace
}  // namespace eventlog::test
