// Reads and writes the catalog file. A topic change is appended to space that is reserved at the
// end of the file (CatalogRoom), so its cost does not depend on the number of topics. If the change
// does not fit there, the whole file is rewritten. Only a large catalog reserves such space when it
// is rewritten.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Each call blocks on disk I/O. If a call is rejected (see IsRefusal), the catalog
// on disk is unchanged. After any other error, it may or may not contain the change.
class CatalogWriter {
 public:
  CatalogWriter(FileSystem* file_system, std::string path);

  // Errors: NotFound; DataLoss (kCorruptData); Unimplemented (kNewerFormat).
  absl::StatusOr<CatalogFile> Read();
  // Makes the catalog that Read returned durable. This is necessary because the previous process
  // may have been killed before it fsynced its last change (R14). Needs free disk space only on
  // copy-on-write file systems. Can be retried.
  absl::Status Settle();
  // Appends the change to the reserved space. Returns false, without changing anything, if it does
  // not fit.
  absl::StatusOr<bool> Add(const CatalogChange& change);
  // Rewrites the whole file. Fails with InvalidArgument (kInvalidOption) if the catalog is too
  // large.
  absl::Status Replace(const CatalogFile& catalog);

 private:
  absl::Status WriteAndSync(int64_t at, std::string_view bytes);

  FileSystem* const file_system_;
  const std::string path_;
  ReplacedFile file_;
  CatalogRoom room_;
  std::string unproven_;  // changes found by Read that are not known to be fsynced
};

}  // namespace eventlog::inline v1::internal
