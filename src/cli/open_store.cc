#include "cli/open_store.h"

#include <algorithm>
#include <utility>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

absl::StatusOr<std::shared_ptr<ObjectStore>> OpenPlainStore(const std::string& location,
                                                            const StoreArguments& arguments) {
  constexpr std::string_view kScheme = "s3://";
  if (!IsUrl(location)) {
    if (location.empty()) return absl::InvalidArgumentError("the name of the store is empty");
    if (!arguments.needs_s3()) return DirectoryStore(location);
    return absl::InvalidArgumentError(
        "--endpoint, --region, --virtual-host and --proxy need an s3:// URL, not " + location);
  }
  if (!location.starts_with(kScheme)) {
    return absl::InvalidArgumentError(
        location +
        " is neither a directory nor s3://BUCKET/PREFIX; for an S3-compatible server, "
        "pass its address with --endpoint");
  }
  const std::string path = location.substr(kScheme.size());
  const std::size_t slash = std::min(path.find('/'), path.size());
  return S3Store({.bucket = path.substr(0, slash),
                  .prefix = path.substr(std::min(slash + 1, path.size())),
                  .region = arguments.region,
                  .endpoint = arguments.endpoint,
                  .virtual_host = arguments.virtual_host,
                  .proxy = arguments.proxy});
}

}  // namespace

bool IsUrl(const std::string& location) {
  const std::size_t scheme = location.find_first_not_of("abcdefghijklmnopqrstuvwxyz3");
  return location.starts_with("s3:/") ||
         (scheme != std::string::npos && location.substr(scheme).starts_with("://"));
}

bool IsStore(const std::string& location) {
  return IsUrl(location) ||
         (!location.empty() && FileSystem::Posix()->List(location + "/points").ok());
}

bool IsUnusedDirectory(const std::string& location) {
  const auto names = FileSystem::Posix()->List(location);
  if (!names.ok()) return absl::IsNotFound(names.status());
  return names->empty() || (names->size() == 1 && names->front() == "lost+found");
}

absl::StatusOr<std::shared_ptr<ObjectStore>> OpenStore(const std::string& location,
                                                       const StoreArguments& arguments) {
  EVENTLOG_ASSIGN_OR_RETURN(auto store, OpenPlainStore(location, arguments));
  if (arguments.key_file.empty()) return store;
  return EncryptedStore(std::move(store), arguments.key_file);
}

}  // namespace eventlog::inline v1::cli
