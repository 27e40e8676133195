// `eventlog backup` and `eventlog restore` of many small partitions, compared with a plain copy of
// the same directory.
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "harness/child.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int32_t kPartitions = 2000;
constexpr int32_t kRecordsEach = 10;

void SyncFileSystem(const std::string& path) { RunProgram({"sync", "--file-system", path}); }

void RunTool(const std::string& command, const std::string& from, const std::string& to) {
  RunProgram({EVENTLOG_BENCH_TOOL, command, "--no-progress", from, to});
}

// A closed log and its backup. Made once for all repetitions.
class SmallPartitions {
 public:
  explicit SmallPartitions(const Settings& settings) : parent_(settings.directory) {}

  // Returns the seconds of the CLI's `command`, and of a copy. `source` is "log" or "backup".
  Measurement VersusCopy(const std::string& command, const std::string& source) {
    Make();
    const std::string from = *scratch_ / source;
    const Scratch& targets = targets_.emplace_back(parent_);
    const auto seconds_of = [&](const Work& work) {
      SyncFileSystem(parent_);  // so that neither side waits for earlier writes
      return SecondsOf(work);
    };
    return {seconds_of([&] { RunTool(command, from, targets / "ours"); }), seconds_of([&] {
              RunProgram({"cp", "-r", from, targets / "theirs"});
              SyncFileSystem(parent_);
            })};
  }

 private:
  void Make() {
    if (scratch_ != nullptr) return;
    scratch_ = std::make_unique<Scratch>(parent_);
    OpenedTopic opened({.directory = *scratch_ / "log"}, {.partitions = kPartitions});
    std::vector<ProducerRecord> records;
    for (int32_t i = 0; i < kPartitions * kRecordsEach; ++i) {
      records.push_back({.value = kValue, .partition = i % kPartitions});
    }
    Check(opened.topic.AppendAll(records));
    Check(opened.log.Close());
    RunTool("backup", *scratch_ / "log", *scratch_ / "backup");
  }

  const std::string parent_;
  std::unique_ptr<Scratch> scratch_;
  std::list<Scratch> targets_;  // kept, because ext4 is slow to reuse inodes that were just freed
};

}  // namespace

Benchmarks BackupBenchmarks(const Settings& settings) {
  const auto partitions = std::make_shared<SmallPartitions>(settings);
  const auto row = [&](const char* name, const char* command, const char* source) {
    return Benchmark{.name = name,
                     .unit = "seconds",
                     .versus = "cp -r and syncfs",
                     .bar = AtMost(3, 1.5),
                     .measure = [=] { return partitions->VersusCopy(command, source); },
                     .remark = "ten records in each partition; the CLI also verifies them",
                     .is_slow = true};
  };
  return {row("partitions_2000_backup_vs_copy", "backup", "log"),
          row("partitions_2000_restore_vs_copy", "restore", "backup")};
}

}  // namespace eventlog::bench
