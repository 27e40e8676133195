// The ID by which a view names its store. It is the ID of the store's topic, which restores and
// replicas keep. An import records the exported store's ID in a config of the new topic.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

struct StoreIdentity {
  std::string id = {};
  // The last position that an import has copied. Later ones differ from those of the original.
  int64_t imported_head = kStartPosition;
  bool has_unknown_origin = false;  // it was imported from a file without an ID
};

absl::StatusOr<StoreIdentity> IdentityOf(Store* store);
// InvalidArgument unless `id` is empty or could be the ID of a store.
absl::Status CheckStoreId(std::string_view id);
// `id` is empty if the export has none.
absl::Status RecordImport(Store* store, std::string_view id, int64_t head);

}  // namespace eventlog::inline v1::event_store_internal
