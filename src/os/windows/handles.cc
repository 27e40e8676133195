#include "os/windows/handles.h"

#include <cstring>
#include <utility>

#include "base/error.h"
#include "io/durable_file.h"
#include "os/windows/errors.h"
#include "os/windows/paths.h"
#include "os/windows/security.h"

namespace eventlog::inline v1::internal {
namespace {

DWORD AttributesOf(const std::string& path) { return GetFileAttributesW(NativePath(path).c_str()); }

absl::StatusOr<OwnedDescriptor> OpenWithRetries(const std::string& path, DWORD access,
                                                HandleOptions options) {
  std::optional<OwnedDescriptor> file;
  const DWORD error = RetryWhileInUse([&]() -> DWORD {
    const DWORD failure = ErrorOf(file.emplace(OpenHandle(path, access, options)));
    if (failure != ERROR_ACCESS_DENIED || !IsDirectory(path)) return failure;
    return options.creation == CREATE_NEW ? ERROR_FILE_EXISTS : ERROR_DIRECTORY_NOT_SUPPORTED;
  });
  EVENTLOG_RETURN_IF_ERROR(PathError(error, "open", path));
  return *std::move(file);
}

}  // namespace

OwnedDescriptor OpenHandle(const std::string& path, DWORD access, HandleOptions options) {
  // Without "backup semantics", a directory cannot be opened.
  const DWORD flags = (options.creation == OPEN_EXISTING ? FILE_FLAG_BACKUP_SEMANTICS : 0) |
                      (options.follows_links ? 0 : FILE_FLAG_OPEN_REPARSE_POINT);
  const std::wstring native = NativePath(path);
  return Own(CreateFileW(native.c_str(), access, options.sharing, PrivateAccess(), options.creation,
                         flags, nullptr));
}

absl::StatusOr<OwnedDescriptor> OpenRegularFile(const std::string& path, DWORD access,
                                                DWORD creation) {
  auto file = OpenWithRetries(path, access, {.creation = creation, .follows_links = false});
  if (!file.ok() || creation == CREATE_NEW) return file;
  FILE_ATTRIBUTE_TAG_INFO kind = {};
  if (!GetFileInformationByHandleEx(ToHandle(*file), FileAttributeTagInfo, &kind, sizeof kind)) {
    return WindowsError(GetLastError(), "examine", path);
  }
  const bool is_reparse_point = (kind.FileAttributes & FILE_ATTRIBUTE_REPARSE_POINT) != 0;
  if ((kind.FileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0 ||
      (is_reparse_point && IsReparseTagNameSurrogate(kind.ReparseTag))) {
    return absl::FailedPreconditionError(path + " is not a regular file");
  }
  // Other reparse points are files whose contents a driver provides, such as deduplicated ones.
  if (is_reparse_point) return OpenWithRetries(path, access, {});
  return file;
}

bool IsDirectory(const std::string& path) {
  const DWORD attributes = AttributesOf(path);
  return attributes != INVALID_FILE_ATTRIBUTES && (attributes & FILE_ATTRIBUTE_DIRECTORY) != 0;
}

absl::Status CheckIsDirectory(std::string_view call, const std::string& path) {
  EVENTLOG_RETURN_IF_ERROR(CheckNotDevice(path));
  const std::wstring native = NativePath(path);
  const DWORD attributes = GetFileAttributesW(native.c_str());
  if (attributes == INVALID_FILE_ATTRIBUTES) return PathError(GetLastError(), call, path);
  if ((attributes & FILE_ATTRIBUTE_DIRECTORY) != 0) return absl::OkStatus();
  return absl::FailedPreconditionError(path + " is not a directory");
}

absl::Status PathError(DWORD error, std::string_view call, const std::string& path) {
  if (error != ERROR_PATH_NOT_FOUND) return WindowsError(error, call, path);
  std::string below = path;
  std::string above = ParentDirectory(path);
  while (above != below && AttributesOf(above) == INVALID_FILE_ATTRIBUTES) {
    below = std::exchange(above, ParentDirectory(above));
  }
  return WindowsError(above == below || IsDirectory(above) ? error : ERROR_DIRECTORY, call, path);
}

// The IDs of ReFS have 128 bits. On NTFS, the upper half is zero.
std::optional<FileIdentity> IdentityOfHandle(HANDLE file) {
  FILE_ID_INFO info = {};
  if (!GetFileInformationByHandleEx(file, FileIdInfo, &info, sizeof info)) return std::nullopt;
  uint64_t halves[2];
  std::memcpy(halves, &info.FileId, sizeof halves);
  return FileIdentity{.device = info.VolumeSerialNumber ^ halves[1], .inode = halves[0]};
}

std::optional<FileIdentity> IdentityOf(const std::string& path) {
  const OwnedDescriptor file = OpenHandle(path, FILE_READ_ATTRIBUTES);
  return file.get() < 0 ? std::nullopt : IdentityOfHandle(ToHandle(file));
}

}  // namespace eventlog::inline v1::internal
