// What many groups and partitions cost on disk: the writes of a nearly idle log, and the space of
// an open one. The logs have a manual clock, so minutes pass immediately.
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "baselines/files.h"
#include "eventlog/testing/manual_clock.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

class ManualLog {
 public:
  ManualLog(const std::string& parent, const TopicOptions& options)
      : scratch_(parent), opened_({.directory = scratch_.path(), .clock = &clock_}, options) {
    Check(log().OpenTopic("empty").status());
    waiter_ = Value(log().NewConsumer({.topics = {"empty"}}));
  }

  // A waiting Poll runs each periodic task when it is due, as the background thread would.
  void Wait(absl::Duration time) {
    ConsumerRecords records;
    for (const absl::Duration end = clock_.Monotonic() + time; clock_.Monotonic() < end;) {
      Check(waiter_.Poll(end - clock_.Monotonic(), &records));
    }
  }
  // Counts as du(1) does: with directories and preallocated blocks, and without holes.
  int64_t DiskBytes() const {
    int64_t bytes = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(scratch_.path())) {
      struct stat status = {};
      Check(lstat(entry.path().c_str(), &status) == 0, "lstat failed");
      bytes += int64_t{status.st_blocks} * 512;
    }
    return bytes;
  }
  Log& log() { return opened_.log; }
  const Topic& topic() const { return opened_.topic; }

 private:
  const Scratch scratch_;
  ManualClock clock_;
  OpenedTopic opened_;
  Consumer waiter_;
};

// Returns the mean over an hour, which includes work that the log does only every few minutes.
Measurement BytesWrittenPerMinute(const std::string& parent) {
  constexpr int kGroups = 10'000;
  constexpr int kMinutes = 60;
  ManualLog manual(parent, {});
  for (int i = 0; i < kGroups; ++i) {
    Check(manual.log().AlterOffsets(absl::StrCat("group-", i), {{.topic = kTopic}}));
  }
  manual.Wait(absl::Minutes(10));  // for the checkpoint of these commits
  int64_t sum = 0;
  int64_t most = 0;
  for (int minute = 0; minute < kMinutes; ++minute) {
    const int64_t before = CountIo().written_bytes;
    AppendSingly(manual.topic(), 1, minute);
    manual.Wait(absl::Minutes(1));
    const int64_t bytes = CountIo().written_bytes - before;
    sum += bytes;
    most = std::max(most, bytes);
  }
  return {.ours = static_cast<double>(sum) / kMinutes,
          .detail = absl::StrCat("in the worst minute: ", most, " bytes")};
}

Measurement SpaceWhenIdle(const std::string& parent, Durability durability) {
  constexpr int32_t kPartitions = 10'000;
  constexpr int kRecordsEach = 13;
  ManualLog manual(parent, {.partitions = kPartitions, .durability = durability});
  std::vector<ProducerRecord> records;
  for (int32_t i = 0; i < kPartitions; ++i) records.push_back({.value = kValue, .partition = i});
  for (int i = 0; i < kRecordsEach; ++i) {
    if (durability == Durability::kDisk) {
      Check(manual.topic().AppendAll(records));  // single appends would need 130,000 fsyncs
    } else {
      for (const ProducerRecord& record : records) Check(manual.topic().Append(record).status());
    }
  }
  const LogTuning tuning = manual.log().options().tuning;
  manual.Wait(3 * tuning.batch_age);  // sealing takes at most twice that age
  const int64_t sealed = manual.DiskBytes();
  manual.Wait(tuning.checkpoint_interval);
  return {.ours = static_cast<double>(manual.DiskBytes()),
          .detail = absl::StrCat("before the checkpoint: ", sealed, " bytes")};
}

// For a result that does not depend on timing, so that repetitions would only take longer.
std::function<Measurement()> Once(std::function<Measurement()> measure) {
  return [measure = std::move(measure), result = std::make_shared<std::optional<Measurement>>()] {
    return result->has_value() ? **result : result->emplace(measure());
  };
}

}  // namespace

Benchmarks OverheadBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const auto space = [&](const char* name, Durability durability) {
    return Benchmark{.name = name,
                     .unit = "bytes",
                     .bar = AtMost(200e6, 120e6),
                     .measure = Once([=] { return SpaceWhenIdle(parent, durability); }),
                     .remark = "an open log with 13 MB of records, after the next checkpoint"};
  };
  return {{.name = "groups_10000_written_bytes_per_minute",
           .unit = "bytes",
           .bar = AtMost(100e3, 20e3),
           .measure = Once([=] { return BytesWrittenPerMinute(parent); }),
           .remark = "one durable append per minute; the groups commit nothing"},
          space("partitions_10000_space_disk_bytes", Durability::kDisk),
          space("partitions_10000_space_process_bytes", Durability::kProcess)};
}

}  // namespace eventlog::bench
