#include "engine/call.h"

#include <string>

#include "base/error.h"

namespace eventlog::inline v1::internal {

absl::Status ClosedError(std::string_view what) {
  return MakeError(ErrorReason::kClosed, std::string(what) + " is closed");
}

absl::Status Call::EntryError() const {
  if (engine_ == nullptr) return ClosedError("the handle");
  return ForkedError("the log");
}

}  // namespace eventlog::inline v1::internal
