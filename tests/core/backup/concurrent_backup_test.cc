// Backups of logs that are being written, by other threads or by processes that get killed. A
// failure of the second test prints its seed; rerun it with EVENTLOG_KILL_SEED=N.
#include <stdlib.h>
#include <unistd.h>

#include <atomic>
#include <random>
#include <string>
#include <thread>

#include "backup/backup.h"
#include "base/assert.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/kills.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::internal {
namespace {

// Repeatedly writes a number to both partitions atomically, up to the limit that AllowMore raises.
class PairWriter {
 public:
  explicit PairWriter(Log* log)
      : log_(log),
        topic_(log->CreateTopic(
                      "pairs", {.partitions = 2, .segment_bytes = 64 << 10, .batch_bytes = 4 << 10})
                   .value()),
        thread_([this] { Run(); }) {}
  ~PairWriter() {
    is_over_ = true;
    thread_.join();
  }
  PairWriter(const PairWriter&) = delete;
  PairWriter& operator=(const PairWriter&) = delete;

  void AllowMore() { allowed_ += 500; }
  int64_t written() const { return written_; }

 private:
  void Run() {
    std::mt19937 random(1);
    while (!is_over_) {
      if (written_ == allowed_) {
        std::this_thread::yield();
        continue;
      }
      const std::string value = std::to_string(written_) + std::string(random() % 2000, ' ');
      WriteBatch pair;
      for (const int32_t partition : {0, 1}) {
        pair.Append(topic_, {.value = value, .partition = partition});
      }
      EVENTLOG_ASSERT(log_->Write(pair).ok());
      ++written_;
    }
  }

  Log* const log_;
  const Topic topic_;
  std::atomic<bool> is_over_ = false;
  std::atomic<int64_t> allowed_ = 0;
  std::atomic<int64_t> written_ = 0;
  std::thread thread_;
};

TEST_CASE("a backup during concurrent writes never contains part of an atomic write", "[backup]") {
  const bool is_inside = GENERATE(false, true);
  // Use tmpfs, where thousands of fsyncs are free.
  if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
  const test::TempDir place;
  Log log = test::OpenLog({.directory = place / "log",
                           .max_write_bytes = 512 << 10,
                           .max_record_bytes = 64 << 10,
                           .tuning = {.journal_bytes = 1 << 20}});
  PairWriter writer(&log);
  for (int i = 0; i < 40; ++i) {
    writer.AllowMore();
    const int64_t before = writer.written();
    const std::string copy = place / fmt::format("copy-{}", i);
    const absl::Status copied = is_inside ? log.Backup(copy)
                                          : BackUp({.file_system = FileSystem::Posix(),
                                                    .log_directory = place / "log",
                                                    .directory = copy});
    INFO(copied.ToString());
    REQUIRE(copied.ok());
    Log opened = test::OpenBackupAsLog({.directory = copy});
    const Topic pairs = *opened.OpenTopic("pairs");
    const int64_t end = pairs.GetWatermarks(0)->high_watermark;
    CHECK(end >= before);
    CHECK(end == pairs.GetWatermarks(1)->high_watermark);
  }
}

TEST_CASE("backups taken while a writer is being killed contain all acknowledged records",
          "[backup]") {
  const bool threads = GENERATE(false, true);
  const std::string parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  test::KillStats stats;
  const std::string wrong =
      test::RunKills({.directory = fmt::format("{}/eventlog-backups-{}", parent, getpid()),
                      .seed = test::FromEnvironment("EVENTLOG_KILL_SEED", 1),
                      .kills = 20,
                      .threads = threads,
                      .backups = true},
                     &stats);
  if (!wrong.empty()) FAIL(wrong);
  CHECK(stats.backups > 10);
}

}  // namespace
}  // namespace eventlog::internal
