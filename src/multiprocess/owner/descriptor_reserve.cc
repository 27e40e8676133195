#include "multiprocess/owner/descriptor_reserve.h"

#include "base/process.h"
#include "fmt/format.h"
#include "io/free_descriptors.h"

namespace eventlog::inline v1::internal::multiprocess {

absl::Status TooFewDescriptors() {
  return absl::ResourceExhaustedError(
      fmt::format("too many open files for another connection; raise its limit of {} (ulimit -n)",
                  DescriptorLimit()));
}

absl::Status CheckFreeDescriptors(int count) {
  return HasFreeDescriptors(count) ? absl::OkStatus() : TooFewDescriptors();
}

}  // namespace eventlog::inline v1::internal::multiprocess
