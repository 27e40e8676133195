// Opens the store of a continuous backup from command-line arguments.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::cli {

bool IsUrl(const std::string& location);
// Whether the location is a URL, or a directory with a continuous backup.
bool IsStore(const std::string& location);
// Whether the directory is missing or empty.
bool IsUnusedDirectory(const std::string& location);
// Sends no request. InvalidArgument; Unimplemented: this executable lacks a library.
absl::StatusOr<std::shared_ptr<ObjectStore>> OpenStore(const std::string& location,
                                                       const StoreArguments& arguments);

}  // namespace eventlog::inline v1::cli
