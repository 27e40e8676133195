// Tests that the size of the journal follows its use.
#include <optional>
#include <string>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/forwarding_files.h"
#include "support/lab/simulated_disk.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr int64_t kMiB = 1 << 20;
// The list of files, and the smallest size of the reserve beyond that of the journal.
constexpr int64_t kOverheadBytes = 4096 + (288 << 10);

// A disk that can report its free space.
class Volume final : public ForwardingFiles {
 public:
  explicit Volume(SimulatedDisk* disk) : ForwardingFiles(disk), disk_(disk) {}

  std::optional<int64_t> FreeBytes(const std::string&) override {
    return capacity.has_value() ? std::optional(*capacity - disk_->Bytes()) : std::nullopt;
  }

  std::optional<int64_t> capacity;

 private:
  SimulatedDisk* const disk_;
};

// Each append takes 4 KiB of the journal.
struct JournaledLog {
  void Open() {
    log = OpenLog({.directory = "/log", .clock = &clock, .file_system = &volume});
    topic = *log.OpenTopic("t");
  }
  void Append(int count, absl::Duration pause, bool runs_maintenance = true) {
    absl::Status status;
    for (int i = 0; i < count && status.ok(); ++i) {
      status = topic.Append({.value = "v"}).status();
      clock.Advance(pause);
      if (runs_maintenance) status.Update(log.RunMaintenance());
    }
    REQUIRE(status == absl::OkStatus());
  }
  // Includes the reserve file.
  int64_t JournalBytes() {
    int64_t bytes = 0;
    for (const std::string& path : disk.Files()) {
      if (!path.starts_with("/log/journal/")) continue;
      bytes += *(*disk.OpenFile(path, FileSystem::Open::kReadOnly))->Size();
    }
    return bytes;
  }

  SimulatedDisk disk;
  Volume volume{&disk};
  ManualClock clock;
  Log log;
  Topic topic;
};

TEST_CASE_METHOD(JournaledLog, "a moderate load keeps the journal small", "[scenario][once]") {
  Open();
  Append(4000, absl::Milliseconds(20));
  CHECK(JournalBytes() <= 8 * kMiB);
}

TEST_CASE_METHOD(JournaledLog, "a burst grows the journal, which shrinks when the log is idle",
                 "[scenario][once]") {
  Open();
  Append(4000, absl::Microseconds(100));
  CHECK(JournalBytes() > 30 * kMiB);
  for (int seconds = 0; seconds < 150; ++seconds) {
    clock.Advance(absl::Seconds(1));
    REQUIRE(log.RunMaintenance().ok());
  }
  CHECK(JournalBytes() <= 8 * kMiB + kOverheadBytes);
  Append(1, absl::ZeroDuration());
  const auto left = disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, 1);
  Log recovered = OpenLog({.directory = "/log", .clock = &clock, .file_system = left.get()});
  CHECK(ReadTopic(&recovered, "t").size() == 4001);
}

TEST_CASE_METHOD(JournaledLog, "Close deletes most of the journal", "[scenario][once]") {
  Open();
  Append(4000, absl::ZeroDuration());
  REQUIRE(log.Close().ok());
  CHECK(JournalBytes() <= 2 * kMiB + kOverheadBytes);
  Open();
  CHECK(ReadTopic(&log, "t").size() == 4000);
}

TEST_CASE_METHOD(JournaledLog, "the journal leaves most of a small disk to others",
                 "[scenario][once]") {
  volume.capacity = 56 * kMiB;
  Open();
  Append(4000, absl::ZeroDuration(), /*runs_maintenance=*/GENERATE(false, true));
  CHECK(JournalBytes() <= 8 * kMiB + kOverheadBytes);
}

TEST_CASE_METHOD(JournaledLog, "a journal that cannot grow is reused", "[scenario][once]") {
  disk.SetCapacity(4 * kMiB);
  const bool knows_free_space = GENERATE(false, true);
  if (knows_free_space) volume.capacity = 4 * kMiB;
  Open();
  Append(3000, absl::ZeroDuration(), /*runs_maintenance=*/!knows_free_space);
  CHECK(topic.GetWatermarks(0)->high_watermark == 3000);
}

TEST_CASE("the preallocated space of many partitions does not fill a small disk",
          "[scenario][once]") {
  constexpr int32_t kPartitions = 32;
  JournaledLog test;
  test.volume.capacity = 40 * kMiB;
  test.Open();
  const Topic topic = *test.log.OpenTopic("wide", {.partitions = kPartitions});
  const std::string value(300'000, 'v');
  for (int32_t i = 0; i < 3 * kPartitions; ++i) {
    REQUIRE(topic.Append({.value = value, .partition = i % kPartitions}).ok());
  }
  CHECK(test.disk.Bytes() - test.JournalBytes() < 3 * kPartitions * 310'000);
}

}  // namespace
}  // namespace eventlog::test
