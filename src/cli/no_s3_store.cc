// Replaces connect/http/s3_store.cc in builds without libcurl.
#include "eventlog/object_store.h"

namespace eventlog::inline v1 {

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is that of the real function
absl::StatusOr<std::shared_ptr<ObjectStore>> S3Store(S3StoreOptions /*options*/) {
  return absl::UnimplementedError("this executable was built without libcurl, which S3 needs");
}

}  // namespace eventlog::inline v1
