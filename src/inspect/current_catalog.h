// Caches the decoded catalog of a log that another process may change. If the writer has only
// appended changes to the file, only those are read, so the cost does not depend on the number of
// topics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"

namespace eventlog::inline v1::inspect {

// Not thread-safe.
class CurrentCatalog {
 public:
  using Changes = std::vector<internal::CatalogChange>;

  CurrentCatalog(FileSystem* file_system, std::string path)
      : file_system_(file_system), path_(std::move(path)) {}

  // Reads what has changed since the last call. Fails like ReadCatalog.
  absl::Status Refresh();
  // Returns the contents as of the last Refresh.
  const internal::CatalogFile& contents() const { return contents_; }
  // Increases whenever Refresh finds a change. 0 before the first read.
  int64_t version() const { return version_; }
  // Returns the changes since the previous call. Returns nullopt on the first call, and if the
  // whole file has been read since the previous one.
  std::optional<Changes> TakeChanges() { return std::exchange(changes_, Changes()); }

 private:
  // Returns false if the file that starts with `head` is not the known one plus appended changes.
  absl::StatusOr<bool> ReadAppended(File* file, std::string_view head);
  absl::Status ReadWhole();

  FileSystem* const file_system_;
  const std::string path_;
  std::optional<std::string> head_;  // the header and the proof, which identify the contents
  internal::CatalogFile contents_;
  internal::CatalogRoom room_;
  int64_t version_ = 0;
  std::optional<Changes> changes_;
};

}  // namespace eventlog::inline v1::inspect
