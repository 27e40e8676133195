// An initialized store ends with a start point that names no log. The first backup follows it like
// the start point of a backup that has uploaded nothing.
#include "base/error.h"
#include "continuous_backup/history.h"
#include "continuous_backup/takeover.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {

absl::StatusOr<bool> IsNewStore(ObjectStore* store) {
  if (store == nullptr) {
    return internal::MakeError(ErrorReason::kInvalidOption, "store must not be null");
  }
  const absl::Status restorable = internal::RequireNewestPoint(store).status();
  if (restorable.ok()) return false;
  if (ReasonOf(restorable) != ErrorReason::kDirectoryNotFound) return restorable;
  EVENTLOG_ASSIGN_OR_RETURN(const internal::NewestPoint newest, internal::FindNewestPoint(store));
  if (newest.header.has_value() && newest.header->log_id == internal::Uuid()) return true;
  return internal::MakeError(
      ErrorReason::kDirectoryNotFound,
      std::string(restorable.message()) +
          "; check the location. To start with an empty log, run `eventlog backup-init` "
          "(InitializeStore) once on this store");
}

absl::Status InitializeStore(ObjectStore* store) {
  const auto prepare =
      [store](const internal::PointHeader&) -> absl::StatusOr<internal::PointHeader> {
    const absl::StatusOr<bool> is_new = IsNewStore(store);
    if (is_new.ok()) {
      return absl::AlreadyExistsError(
          store->location() + (*is_new ? " is already initialized" : " already has a backup"));
    }
    if (ReasonOf(is_new.status()) != ErrorReason::kDirectoryNotFound) return is_new.status();
    return internal::PointHeader{.keep_ms = absl::ToInt64Milliseconds(internal::kDefaultKeep),
                                 .generation = 1};
  };
  if (store == nullptr) return IsNewStore(store).status();
  return internal::PutStartPoint(store, prepare).status();
}

}  // namespace eventlog::inline v1
