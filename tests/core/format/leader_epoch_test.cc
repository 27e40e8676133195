// [rule:R17]
#include "format/leader_epoch.h"

#include <algorithm>

#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

class ConstantRandom final : public Random {
 public:
  explicit ConstantRandom(char byte) : byte_(byte) {}
  void Fill(absl::Span<char> bytes) override { std::fill(bytes.begin(), bytes.end(), byte_); }

 private:
  const char byte_;
};

TEST_CASE("a restored log's first leader epoch is in the lower half of the backup's epoch range",
          "[format]") {
  const int32_t backup = NextBackupBlock(17);
  CHECK(IsBackupEpoch(backup));
  ConstantRandom lowest(0);
  ConstantRandom highest('\xff');
  CHECK(NextLeaderEpoch(backup, &lowest) == backup + 1);
  CHECK(NextLeaderEpoch(backup, &highest) == backup + kEpochsPerBlock / 2);
}

TEST_CASE("NextLeaderEpoch skips the leader epochs that are reserved for backups", "[format]") {
  CHECK(NextLeaderEpoch(17, nullptr) == 18);
  CHECK(NextLeaderEpoch(kEpochsPerBlock - 1, nullptr) == kEpochsPerBlock + 1);
}

TEST_CASE("IsFromOtherRestore detects leader epochs that this copy of the log never had",
          "[format]") {
  const int32_t own = NextBackupBlock(0) + 5000;
  const EpochHistory history = {.current_epoch = own, .record_epoch = 3, .generation = 10};
  for (const int32_t epoch : {-1, 3, 9999, NextBackupBlock(0), own - 10, own}) {
    CHECK_FALSE(IsFromOtherRestore(epoch, history));
  }
  for (const int32_t epoch : {own - 11, own + 1, NextBackupBlock(own) + 1}) {
    CHECK(IsFromOtherRestore(epoch, history));
  }
  // After another restore, the records show which epochs the earlier history had.
  const EpochHistory later = {NextBackupBlock(own) + 9, own, 12};
  CHECK_FALSE(IsFromOtherRestore(own + 2, later));
  CHECK(IsFromOtherRestore(own + 100, later));
  // A backup's own epoch does not show which epochs its restored copies chose.
  CHECK_FALSE(IsFromOtherRestore(own, {later.current_epoch, NextBackupBlock(0), 12}));
}

TEST_CASE("NextBackupBlock does not overflow", "[format]") {
  const int32_t last_block = EpochBlockStart(INT32_MAX);
  CHECK(NextBackupBlock(last_block - kEpochsPerBlock - 1) == last_block);
  CHECK(NextBackupBlock(last_block - 1) == last_block - 1);
}

}  // namespace
}  // namespace eventlog::inline v1::internal
