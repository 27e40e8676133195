#include "engine/role.h"

#include "base/error.h"

namespace eventlog::inline v1::internal {

absl::Status LogRole::CheckWritable() const {
  switch (get()) {
    case Role::kWriter:
      return absl::OkStatus();
    case Role::kReader:
      return ReadOnlyError();
    case Role::kFollower:
    case Role::kGuest:
      break;
  }
  return NotLeaderError();
}

}  // namespace eventlog::inline v1::internal
