// Decides which tombstones must be kept past their delete horizon.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

class TombstoneGuard {
 public:
  virtual ~TombstoneGuard() = default;
  // Called in offset order. If it returns false, the tombstone is dropped.
  virtual bool Keeps(std::string_view key, int64_t offset) = 0;
  // Whether a segment without the dropped tombstones may be installed now. False: the compaction
  // asks again in its next step. An error ends the compaction.
  virtual absl::StatusOr<bool> MayInstall() = 0;
};

}  // namespace eventlog::inline v1::internal
