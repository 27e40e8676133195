#include "catalog/catalog_writer.h"

#include <cstdint>
#include <utility>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxCatalogBytes = int64_t{256} << 20;
// A catalog up to this size reserves no space for appends, because rewriting it is as fast.
constexpr int64_t kSmallCatalogBytes = 32 << 10;

}  // namespace

CatalogWriter::CatalogWriter(FileSystem* file_system, std::string path)
    : file_system_(file_system), path_(std::move(path)), file_(file_system, path_) {}

absl::StatusOr<CatalogFile> CatalogWriter::Read() {
  room_ = {};
  unproven_.clear();
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes,
                            ReadWholeFile(file_system_, path_, kMaxCatalogBytes));
  CatalogRoom room;
  auto catalog = DecodeCatalogAndRoom(bytes, &room);
  if (!catalog.ok()) return Annotate(catalog.status(), path_);
  room_ = room;
  unproven_ = bytes.substr(static_cast<std::size_t>(room.proven),
                           static_cast<std::size_t>(room.next - room.proven));
  return catalog;
}

// Writes the same bytes again before the fsync. If an earlier fsync failed, the kernel has marked
// their pages as clean, and another fsync alone would not write them.
absl::Status CatalogWriter::Settle() {
  if (unproven_.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(WriteAndSync(room_.proven, unproven_));
  EVENTLOG_RETURN_IF_ERROR(WriteAndSync(kCatalogHeaderBytes, EncodeCatalogProof(room_)));
  unproven_.clear();
  return absl::OkStatus();
}

absl::StatusOr<bool> CatalogWriter::Add(const CatalogChange& change) {
  CatalogRoom after = room_;
  const std::string bytes = EncodeCatalogChange(change, &after);
  if (after.next > after.end || !unproven_.empty()) return false;
  // Clear room_ during the write, so that the reserved space is not used again after an error.
  const absl::Status written = WriteAndSync(std::exchange(room_, {}).next, bytes);
  // On a copy-on-write file system, even overwriting reserved space can fail for lack of space.
  // Return false, because rewriting the catalog into the spare file may still work.
  if (IsDiskFull(written)) return false;
  EVENTLOG_RETURN_IF_ERROR(written);
  EVENTLOG_RETURN_IF_ERROR(AsFailure(WriteAndSync(kCatalogHeaderBytes, EncodeCatalogProof(after))));
  room_ = after;
  return true;
}

absl::Status CatalogWriter::WriteAndSync(int64_t at, std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                            file_system_->OpenFile(path_, FileSystem::Open::kExisting));
  EVENTLOG_RETURN_IF_ERROR(file->WriteAt(at, {&bytes, 1}));
  return AsFailure(file->SyncData());
}

absl::Status CatalogWriter::Replace(const CatalogFile& catalog) {
  const std::string whole = EncodeCatalog(catalog);
  const int64_t bytes = std::ssize(whole);
  if (bytes > kMaxCatalogBytes) {
    return MakeError(ErrorReason::kInvalidOption,
                     "the names and configs of all topics exceed the catalog limit of 256 MiB");
  }
  room_ = {};
  unproven_.clear();
  // Reserve 50% of the catalog's size for appends. The total bytes written by rewrites are then
  // only a few times the total size of the changes.
  const int64_t room_bytes = bytes / 2;
  if (bytes > kSmallCatalogBytes && 2 * bytes < kMaxCatalogBytes &&
      catalog.hand_over == HandOver::kNone) {
    CatalogRoom room;
    const absl::Status replaced =
        file_.Replace(EncodeCatalogWithRoom(catalog, static_cast<uint32_t>(room_bytes), &room));
    if (replaced.ok()) room_ = room;
    if (!IsDiskFull(replaced)) return replaced;
  }
  return file_.Replace(whole);
}

}  // namespace eventlog::inline v1::internal
