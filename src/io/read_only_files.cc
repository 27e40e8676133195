#include "io/read_only_files.h"

#include <algorithm>

#include "base/error.h"

namespace eventlog::inline v1::internal {
namespace {

std::string NameInMemory(std::string path) {
  std::replace(path.begin(), path.end(), '/', ':');
  return path;
}

}  // namespace

absl::StatusOr<std::unique_ptr<File>> ReadOnlyFiles::OpenFile(const std::string& path, Open how) {
  auto made = made_.OpenFile(NameInMemory(path), how);
  if (!absl::IsNotFound(made.status())) return made;
  return disk_->OpenFile(path, Open::kReadOnly);
}

absl::Status ReadOnlyFiles::CreateDirectory(const std::string& /*path*/) { return ReadOnlyError(); }

absl::Status ReadOnlyFiles::Rename(const std::string& from, const std::string& to) {
  const absl::Status renamed = made_.Rename(NameInMemory(from), NameInMemory(to));
  return absl::IsNotFound(renamed) ? ReadOnlyError() : renamed;
}

absl::Status ReadOnlyFiles::Link(const std::string& /*from*/, const std::string& /*to*/) {
  return ReadOnlyError();
}

absl::Status ReadOnlyFiles::Remove(const std::string& path) {
  const absl::Status removed = made_.Remove(NameInMemory(path));
  // For a .tmp file, ignore the disk. A file there with that name belongs to the writer process,
  // which may be building the same index as this reader.
  if (!absl::IsNotFound(removed) || path.ends_with(".tmp")) return removed;
  const absl::Status on_disk = disk_->OpenFile(path, Open::kReadOnly).status();
  return absl::IsNotFound(on_disk) ? on_disk : ReadOnlyError();
}

absl::StatusOr<std::unique_ptr<File>> ReadOnlyFiles::LockDirectory(const std::string& /*path*/) {
  return ReadOnlyError();
}

}  // namespace eventlog::inline v1::internal
