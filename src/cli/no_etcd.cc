// Replaces coordination/etcd_coordinator.cc in builds without libcurl.
#include "eventlog/etcd_coordinator.h"

namespace eventlog::inline v1 {

absl::StatusOr<std::unique_ptr<Coordinator>> NewEtcdCoordinator(
    const EtcdCoordinatorOptions& /*options*/) {
  return absl::UnimplementedError("this executable was built without libcurl, which etcd needs");
}

}  // namespace eventlog::inline v1
