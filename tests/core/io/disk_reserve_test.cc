#include "io/disk_reserve.h"

#include <memory>
#include <string>

#include "base/error.h"
#include "eventlog/testing/manual_clock.h"
#include "io/monitored_files.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

using internal::DiskReserve;

struct ReserveFixture {
  ReserveFixture() {
    REQUIRE(disk.CreateDirectory("/segments").ok());
    reserve.SetJournalBytes(256 << 10);
  }

  int64_t FileBytes() { return *(*disk.OpenFile("/reserve", FileSystem::Open::kReadOnly))->Size(); }
  absl::Status Create(const std::string& path, int64_t bytes) {
    return (*files->OpenFile(path, FileSystem::Open::kCreateNew))->Allocate(0, bytes);
  }

  SimulatedDisk disk;
  ManualClock clock;
  internal::EventQueue events{nullptr};
  internal::StorageErrors errors{&clock, &events};
  DiskReserve reserve{&disk, {"/reserve", "/segments", "/arena"}, &errors};
  std::unique_ptr<FileSystem> files = internal::MonitorFiles(&disk, &errors, &reserve);
};

TEST_CASE_METHOD(ReserveFixture, "the disk reserve follows the journal, the state and the records",
                 "[io]") {
  CHECK(FileBytes() == 544 << 10);
  reserve.SetJournalBytes(1024 << 10);
  reserve.SetPartitionCount(17);
  CHECK(FileBytes() == (1024 + 2 * 128 + 160) << 10);
  reserve.Resize(/*checkpoint_bytes=*/64 << 10, /*stored_bytes=*/5 << 20);
  CHECK(FileBytes() == (1024 + 2 * 192 + 256 + 96) << 10);
  REQUIRE(Create("/segments/0", 3 << 20).ok());
  REQUIRE(reserve.Refill().ok());
  CHECK(FileBytes() == (1024 + 2 * 192 + 512 + 352) << 10);
  reserve.SetJournalBytes(256 << 10);
  reserve.SetPartitionCount(1);
  CHECK(FileBytes() == (1024 + 2 * 192 + 512 + 352) << 10);
  reserve.Resize(0, 0);
  CHECK(FileBytes() == 544 << 10);
}

TEST_CASE_METHOD(ReserveFixture, "only essential files take space from the disk reserve", "[io]") {
  disk.SetCapacity(disk.Bytes());
  CHECK(internal::IsDiskFull(Create("/segments/0", 100 << 10)));
  {
    const DiskReserve::Use use(&reserve);
    CHECK(internal::IsDiskFull(Create("/segments/0.tmp", 100 << 10)));
    CHECK(FileBytes() == 544 << 10);
    CHECK(Create("/segments/1", 100 << 10).ok());
  }
  CHECK(FileBytes() == 444 << 10);
  CHECK(reserve.CanSpare(100 << 10));
  CHECK_FALSE(reserve.CanSpare(200 << 10));
  CHECK(internal::IsDiskFull(reserve.Refill()));
  disk.SetCapacity(SimulatedDisk::kNoCapacity);
  CHECK(reserve.Refill().ok());
  CHECK(FileBytes() == 544 << 10);
}

}  // namespace
}  // namespace eventlog::test
