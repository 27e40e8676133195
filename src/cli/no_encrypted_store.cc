// Replaces continuous_backup/encryption in builds without OpenSSL.
#include "eventlog/object_store.h"

namespace eventlog::inline v1 {

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is that of the real function
absl::StatusOr<std::shared_ptr<ObjectStore>> EncryptedStore(std::shared_ptr<ObjectStore> /*store*/,
                                                            const std::string& /*key_file*/) {
  return absl::UnimplementedError("this executable was built without OpenSSL, which keys need");
}

}  // namespace eventlog::inline v1
