// Crashes the machine before each file system call while compaction replaces segments.
#include <map>

#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "format/record.h"
#include "io/durable_file.h"
#include "partition/partition_recovery.h"
#include "partition/segment_set.h"
#include "support/batch_factory.h"
#include "support/catch.h"
#include "support/compaction.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

using internal::SegmentSet;
using Survival = SimulatedDisk::Survival;

constexpr int64_t kEnd = 60;

const std::string& Directory() {
  static const std::string directory = "/segments/1-0";
  return directory;
}

// Returns the key at each offset. A duplicate offset is an error.
absl::StatusOr<std::map<int64_t, std::string>> ReadAll(SegmentSet* segments) {
  std::map<int64_t, std::string> keys;
  std::vector<internal::StoredBatch> batches;
  for (int64_t offset = 0; offset < kEnd; offset = batches.back().header.next_offset()) {
    batches.clear();
    EVENTLOG_RETURN_IF_ERROR(segments->Read(offset, -1, 1, &batches));
    if (batches.empty()) return absl::DataLossError(fmt::format("offset {} is missing", offset));
    for (const internal::StoredBatch& batch : batches) {
      std::string_view left = batch.records;
      while (!left.empty()) {
        internal::EncodedRecord record;
        EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &record));
        const int64_t at = batch.header.base_offset + record.offset_delta;
        if (!keys.emplace(at, std::string(record.key, record.key_size)).second) {
          return absl::DataLossError(fmt::format("offset {} is duplicated", at));
        }
      }
    }
  }
  return keys;
}

// Recovers the crashed disk. Returns a description of the problem, or an empty string.
std::string RecoverAndCheck(SimulatedDisk* disk, const internal::PartitionCheckpoint& checkpoint) {
  internal::FileCache files(disk, 100, 100);
  const auto recovered =
      internal::RecoverPartition({.files = &files,
                                  .name = {1, "topic", TestIdentity(), Directory()},
                                  .config = {},
                                  .checkpoint = checkpoint,
                                  .leader_epoch = 1});
  if (!recovered.ok()) return recovered.status().ToString();
  if (recovered->partition.end_offset != kEnd) return "wrong end offset";
  SegmentSet segments(&files, {Directory(), TestIdentity()});
  segments.Adopt(recovered->partition.segments);
  const auto keys = ReadAll(&segments);
  if (!keys.ok()) return keys.status().ToString();
  for (int64_t offset = 0; offset < kEnd; ++offset) {
    const auto found = keys->find(offset);
    if (found == keys->end() ? offset % 2 == 0 : found->second != std::to_string(offset)) {
      return fmt::format("the record at offset {} is lost", offset);
    }
  }
  const auto names = disk->List(Directory());
  if (!internal::FindSegments(*names).replaced.empty()) return "a replaced segment still exists";
  return "";
}

class Replacement {
 public:
  Replacement() {
    EVENTLOG_ASSERT(internal::CreateDirectories(&disk_, "/segments").ok());
    const internal::PartitionConfig config = {.segment_bytes = 1000};
    for (int64_t base = 0; base < kEnd; base += 10) {
      const SealedBatch batch = MakeCountedBatch(TestIdentity(), base, 10, 60);
      int64_t rolled_bytes = 0;
      EVENTLOG_ASSERT(
          segments_.Reserve(batch.header.batch_bytes(), base, 1, config, &rolled_bytes).ok());
      const auto sealed = internal::AsSealedBatch(batch.header, batch.bytes);
      EVENTLOG_ASSERT(segments_.Append({&sealed, 1}).ok());
    }
    EVENTLOG_ASSERT(segments_.Sync().ok());
    segments_.Describe(&checkpoint_);
  }

  // Replaces the first three segments, then merges the result with the next one. Returns the first
  // problem found by crashing before each call.
  std::string Run() {
    calls_.Intercept([this](const FaultFileSystem::Call& call) {
      if (wrong_.empty()) Crash(fmt::format("before {} of {}", call.name, call.path));
      return absl::OkStatus();
    });
    EVENTLOG_ASSERT(ReplaceFirst(3).ok());
    EVENTLOG_ASSERT(ReplaceFirst(2).ok());
    calls_.Heal();
    if (wrong_.empty()) Crash("at the end");
    EVENTLOG_ASSERT(segments_.segments().size() == 3);
    return wrong_;
  }

 private:
  absl::Status ReplaceFirst(std::size_t count) {
    std::vector<std::shared_ptr<internal::Segment>> old = segments_.segments();
    old.resize(count);
    EVENTLOG_ASSIGN_OR_RETURN(
        const auto replacement,
        RewriteWithout(&files_, old, [](int64_t offset) { return offset % 2 == 1; }));
    EVENTLOG_RETURN_IF_ERROR(segments_.Replace(old, replacement));
    for (const auto& segment : old) EVENTLOG_RETURN_IF_ERROR(segment->Remove());
    return absl::OkStatus();
  }

  void Crash(const std::string& when) {
    for (int i = 0; i < 12 && wrong_.empty(); ++i) {
      const auto survival = i == 0   ? Survival::kNothing
                            : i == 1 ? Survival::kEverything
                                     : Survival::kSome;
      const auto left = i == 2 ? disk_.AfterKill() : disk_.AfterPowerLoss(survival, ++seed_);
      std::string wrong = RecoverAndCheck(left.get(), checkpoint_);
      // The result of a recovery must itself be durable.
      if (wrong.empty()) {
        wrong = RecoverAndCheck(left->AfterPowerLoss(Survival::kNothing, 0).get(), checkpoint_);
      }
      if (!wrong.empty()) wrong_ = fmt::format("{}, crash {}: {}", when, i, wrong);
    }
  }

  SimulatedDisk disk_;
  FaultFileSystem calls_{&disk_};
  internal::FileCache files_{&calls_, 100, 100};
  SegmentSet segments_{&files_, {Directory(), TestIdentity()}};
  internal::PartitionCheckpoint checkpoint_;
  uint64_t seed_ = 0;
  std::string wrong_;
};

TEST_CASE("a crash at any point of a segment replacement leaves each record exactly once",
          "[crash][rule:R21]") {
  const std::string wrong = Replacement().Run();
  INFO(wrong);
  CHECK(wrong.empty());
}

}  // namespace
}  // namespace eventlog::test
