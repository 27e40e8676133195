#include "inspect/current_catalog.h"

#include "absl/types/span.h"
#include "base/error.h"
#include "inspect/stored_file.h"

namespace eventlog::inline v1::inspect {
namespace {

constexpr std::size_t kCatalogHeadBytes =
    internal::kCatalogHeaderBytes + internal::kCatalogProofBytes;

absl::StatusOr<std::string> ReadRange(File* file, int64_t position, std::size_t size) {
  std::string bytes(size, '\0');
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read, file->ReadAt(position, absl::MakeSpan(bytes)));
  bytes.resize(read);
  return bytes;
}

}  // namespace

absl::Status CurrentCatalog::Refresh() {
  {
    EVENTLOG_ASSIGN_OR_RETURN(const auto file,
                              file_system_->OpenFile(path_, FileSystem::Open::kReadOnly));
    EVENTLOG_ASSIGN_OR_RETURN(const std::string head, ReadRange(file.get(), 0, kCatalogHeadBytes));
    if (head == head_) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_read, ReadAppended(file.get(), head));
    if (is_read) return absl::OkStatus();
  }
  return ReadWhole();
}

absl::StatusOr<bool> CurrentCatalog::ReadAppended(File* file, std::string_view head) {
  using internal::kCatalogHeaderBytes;
  // A change that was not known to be fsynced may have been replaced by another.
  if (!head_.has_value() || !head.starts_with(head_->substr(0, kCatalogHeaderBytes)) ||
      room_.proven != room_.next) {
    return false;
  }
  const std::optional<int64_t> end =
      internal::DecodeCatalogProof(head.substr(kCatalogHeaderBytes), room_);
  if (!end.has_value() || *end <= room_.next || *end > room_.end) return false;
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string bytes,
      ReadRange(file, room_.next, static_cast<std::size_t>(*end - room_.next)));
  internal::CatalogRoom room = room_;
  const std::optional<Changes> changes = internal::DecodeCatalogChanges(bytes, &room);
  if (!changes.has_value() || room.next != *end) return false;
  head_.reset();  // in case a change is invalid
  for (const internal::CatalogChange& change : *changes) {
    if (!internal::ApplyCatalogChange(change, &contents_)) return false;
    if (changes_.has_value()) changes_->push_back(change);
  }
  head_.emplace(head);
  room_ = room;
  room_.proven = *end;
  ++version_;
  return true;
}

absl::Status CurrentCatalog::ReadWhole() {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes, ReadReplacedFile(file_system_, path_));
  internal::CatalogRoom room;
  absl::StatusOr<internal::CatalogFile> decoded = internal::DecodeCatalogAndRoom(bytes, &room);
  if (!decoded.ok()) return internal::Annotate(decoded.status(), path_);
  head_ = bytes.substr(0, kCatalogHeadBytes);
  contents_ = *std::move(decoded);
  room_ = room;
  changes_.reset();
  ++version_;
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::inspect
