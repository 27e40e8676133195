// The file of a catalog. A change is added where the file has room, which takes the same time
// however many topics there are. Otherwise the file is replaced, and a large one gets new room.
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

// One caller at a time. Each call blocks on the disk. After an error that is no refusal
// (IsRefusal), the disk may have the catalog with or without the change.
class CatalogWriter {
 public:
  CatalogWriter(FileSystem* file_system, std::string path);

  // NotFound; DataLoss (kCorruptData); Unimplemented (kNewerFormat).
  absl::StatusOr<CatalogFile> Read();
  // Makes durable what Read has found: a killed process may not have synced its last change (R14).
  // Needs space only where blocks are copied when they are written. It can be repeated.
  absl::Status Settle();
  // False, and nothing has changed: there is no room for it.
  absl::StatusOr<bool> Add(const CatalogChange& change);
  // InvalidArgument (kInvalidOption): the catalog is too large.
  absl::Status Replace(const CatalogFile& catalog);

 private:
  absl::Status WriteAndSync(int64_t at, std::string_view bytes);

  FileSystem* const file_system_;
  const std::string path_;
  ReplacedFile file_;
  CatalogRoom room_;
  std::string unproven_;  // the last changes that Read has found
};

}  // namespace eventlog::inline v1::internal
