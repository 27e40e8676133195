#include "base/boot_id.h"

namespace eventlog::inline v1::internal {

std::string BootId() { return ""; }

}  // namespace eventlog::inline v1::internal
