#include "engine/storage/hand_over.h"

#include "base/error.h"
#include "catalog/topic_catalog.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<HandOver> ReadHandOver(FileSystem* file_system, const std::string& directory) {
  TopicCatalog catalog(file_system, directory);
  EVENTLOG_RETURN_IF_ERROR(catalog.Load());
  return catalog.hand_over();
}

absl::Status SetHandOver(FileSystem* file_system, const std::string& directory,
                         HandOver hand_over) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto lock, file_system->LockDirectory(directory));
  TopicCatalog catalog(file_system, directory);
  EVENTLOG_RETURN_IF_ERROR(catalog.Load());
  return catalog.SetHandOver(hand_over);
}

absl::Status HandedOverError(const std::string& directory, HandOver hand_over) {
  return MakeError(
      ErrorReason::kReadOnly,
      fmt::format("{} {} to another system, and can only be read (OpenMode::kReadOnly)", directory,
                  hand_over == HandOver::kDone ? "was handed over" : "is being handed over"));
}

}  // namespace eventlog::inline v1::internal
