// FileSystem::Posix() on Windows. Renames and removals use the POSIX semantics of NTFS, so they
// take effect immediately even if the file is open.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "fmt/format.h"
#include "io/absolute_path.h"
#include "io/directory_lock.h"
#include "io/posix_file_system.h"
#include "os/windows/directory_lock.h"
#include "os/windows/errors.h"
#include "os/windows/handles.h"
#include "os/windows/paths.h"
#include "os/windows/security.h"
#include "os/windows/windows_file.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

// From the headers of Windows 10 1809, which older MinGW versions lack.
constexpr auto kFileDispositionInfoEx = static_cast<FILE_INFO_BY_HANDLE_CLASS>(21);
constexpr auto kFileRenameInfoEx = static_cast<FILE_INFO_BY_HANDLE_CLASS>(22);
constexpr DWORD kDelete = 1;
constexpr DWORD kReplaceIfExists = 1;
constexpr DWORD kPosixSemantics = 2;
constexpr DWORD kDeleteEvenIfReadOnly = 0x10;
constexpr DWORD kReplaceEvenIfReadOnly = 0x40;
struct RenameInfo {
  DWORD flags;
  HANDLE root_directory;
  DWORD name_bytes;
  wchar_t name[1];
};

// Whether the file system lacks POSIX semantics, as that of Wine partly does.
bool IsUnsupported(DWORD error) {
  return error == ERROR_INVALID_PARAMETER || error == ERROR_NOT_SUPPORTED ||
         error == ERROR_INVALID_FUNCTION || error == ERROR_CALL_NOT_IMPLEMENTED;
}

OwnedDescriptor OpenName(const std::string& path) {
  return OpenHandle(path, DELETE, {.follows_links = false});
}

DWORD RenameWithPosixSemantics(const std::string& from, const std::wstring& to) {
  const OwnedDescriptor file = OpenName(from);
  if (file.get() < 0) return GetLastError();
  const auto name_bytes = static_cast<DWORD>(to.size() * sizeof(wchar_t));
  std::vector<RenameInfo> buffer(2 + name_bytes / sizeof(RenameInfo));
  buffer[0] = {
      kReplaceIfExists | kPosixSemantics | kReplaceEvenIfReadOnly, nullptr, name_bytes, {}};
  std::copy_n(reinterpret_cast<const char*>(to.c_str()), name_bytes,
              reinterpret_cast<char*>(buffer.data()) + offsetof(RenameInfo, name));
  return ErrorOf(SetFileInformationByHandle(ToHandle(file), kFileRenameInfoEx, buffer.data(),
                                            DWORD{sizeof(RenameInfo)} + name_bytes));
}

DWORD TryRemove(const std::string& path) {
  const OwnedDescriptor file = OpenName(path);
  if (file.get() < 0) return GetLastError();
  DWORD flags = kDelete | kPosixSemantics | kDeleteEvenIfReadOnly;
  const DWORD error = ErrorOf(
      SetFileInformationByHandle(ToHandle(file), kFileDispositionInfoEx, &flags, sizeof flags));
  if (!IsUnsupported(error)) return error;
  FILE_DISPOSITION_INFO on_close = {TRUE};
  return ErrorOf(
      SetFileInformationByHandle(ToHandle(file), FileDispositionInfo, &on_close, sizeof on_close));
}

// Windows would replace a file with the directory, but not an empty directory.
DWORD PrepareDirectoryRename(const std::string& from, const std::string& to) {
  if (to.starts_with(from + "/")) return ERROR_INVALID_PARAMETER;
  const std::optional<FileIdentity> target = IdentityOf(to);
  if (!target.has_value() || target == IdentityOf(from)) return ERROR_SUCCESS;
  return IsDirectory(to) ? TryRemove(to) : ERROR_DIRECTORY;
}

DWORD TryRename(const std::string& from, const std::string& to) {
  const std::wstring old_name = NativePath(from);
  const std::wstring new_name = NativePath(to);
  DWORD error = RenameWithPosixSemantics(from, new_name);
  if (IsUnsupported(error)) {
    error = ErrorOf(MoveFileExW(old_name.c_str(), new_name.c_str(), MOVEFILE_REPLACE_EXISTING));
  }
  return error == ERROR_ACCESS_DENIED && IsDirectory(to) ? ERROR_DIRECTORY_NOT_SUPPORTED : error;
}

class WindowsFileSystem final : public FileSystem {
 public:
  explicit WindowsFileSystem(std::string root)
      : root_(std::move(root)), real_root_(root_.empty() ? "" : RealPath(root_)) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& given, Open how) override {
    const std::string path = Resolve(given);
    const bool writable = how != Open::kReadOnly;
    EVENTLOG_ASSIGN_OR_RETURN(
        OwnedDescriptor file,
        OpenRegularFile(path, GENERIC_READ | (writable ? GENERIC_WRITE : 0),
                        how == Open::kCreateNew ? CREATE_NEW : OPEN_EXISTING));
    return std::make_unique<WindowsFile>(std::move(file), path, writable);
  }

  std::optional<int64_t> FreeBytes(const std::string& given) override {
    const std::wstring native = NativePath(Resolve(given));
    ULARGE_INTEGER available;
    if (!GetDiskFreeSpaceExW(native.c_str(), &available, nullptr, nullptr)) return std::nullopt;
    return static_cast<int64_t>(available.QuadPart);
  }

  absl::Status CreateDirectory(const std::string& given) override {
    const std::string path = Resolve(given);
    EVENTLOG_RETURN_IF_ERROR(CheckNotDevice(path));
    const std::wstring native = NativePath(path);
    const DWORD error = ErrorOf(CreateDirectoryW(native.c_str(), PrivateAccess()));
    const bool is_root = error == ERROR_ACCESS_DENIED && IsDirectory(path);
    return PathError(is_root ? ERROR_ALREADY_EXISTS : error, "create the directory", path);
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& given) override {
    const std::string directory = Resolve(given);
    EVENTLOG_RETURN_IF_ERROR(CheckIsDirectory("list", directory));
    const std::wstring pattern = NativePath(directory + "/*");
    WIN32_FIND_DATAW entry;
    const HANDLE search = FindFirstFileExW(pattern.c_str(), FindExInfoBasic, &entry,
                                           FindExSearchNameMatch, nullptr, 0);
    DWORD error = ErrorOf(search != INVALID_HANDLE_VALUE);
    std::vector<std::string> names;
    if (error == ERROR_FILE_NOT_FOUND) return names;  // the root of a drive has no "." and ".."
    for (; error == ERROR_SUCCESS; error = ErrorOf(FindNextFileW(search, &entry))) {
      std::string name = ToUtf8(entry.cFileName);
      if (name != "." && name != "..") names.push_back(std::move(name));
    }
    if (search != INVALID_HANDLE_VALUE) FindClose(search);
    if (error != ERROR_NO_MORE_FILES) return WindowsError(error, "list", directory);
    return names;
  }

  absl::Status Rename(const std::string& given_from, const std::string& given_to) override {
    const std::string from = Resolve(given_from);
    const std::string to = Resolve(given_to);
    const bool is_directory = IsDirectory(from);
    std::optional<std::string> holder;
    const DWORD error = RetryWhileInUse([&]() -> DWORD {
      if (!is_directory) return TryRename(from, to);
      // A directory that contains an open file cannot be renamed. For a lock, waiting is futile.
      holder = FindPosixLockHolder(from).value_or(std::nullopt);
      if (holder.has_value()) return ERROR_LOCK_VIOLATION;
      const DWORD refused = PrepareDirectoryRename(from, to);
      return refused != ERROR_SUCCESS ? refused : TryRename(from, to);
    });
    if (!holder.has_value()) return WindowsError(error, "rename", from + " to " + to);
    return absl::PermissionDeniedError(fmt::format("rename {}: it is held by {}", from, *holder));
  }

  absl::Status Link(const std::string& given_from, const std::string& given_to) override {
    const std::string from = Resolve(given_from);
    const std::string to = Resolve(given_to);
    const std::wstring old_name = NativePath(from);
    const std::wstring new_name = NativePath(to);
    const DWORD error = RetryWhileInUse(
        [&] { return ErrorOf(CreateHardLinkW(new_name.c_str(), old_name.c_str(), nullptr)); });
    return WindowsError(error, "link", from + " to " + to);
  }

  absl::Status Remove(const std::string& given) override {
    const std::string path = Resolve(given);
    return PathError(RetryWhileInUse([&] { return TryRemove(path); }), "remove", path);
  }

  // A flush requires one of the two rights to add entries. In the root of the system drive, users
  // may add only directories.
  absl::Status SyncDirectory(const std::string& given) override {
    const std::string path = Resolve(given);
    EVENTLOG_RETURN_IF_ERROR(CheckIsDirectory("open", path));
    std::optional<OwnedDescriptor> directory;
    DWORD error = ERROR_SUCCESS;
    for (const DWORD access : {DWORD{FILE_ADD_FILE}, DWORD{FILE_ADD_SUBDIRECTORY}}) {
      error = ErrorOf(directory.emplace(OpenHandle(path, access)));
      if (error != ERROR_ACCESS_DENIED) break;
    }
    if (error == ERROR_SHARING_VIOLATION) {
      error = RetryWhileInUse(
          [&] { return ErrorOf(directory.emplace(OpenHandle(path, FILE_ADD_FILE))); });
    }
    if (error == ERROR_WRITE_PROTECT) return absl::OkStatus();  // nothing can have changed
    EVENTLOG_RETURN_IF_ERROR(WindowsError(error, "open", path));
    error = ErrorOf(FlushFileBuffers(ToHandle(*directory)));
    return AsFailure(WindowsError(error, "sync directory", path));
  }

  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& given) override {
    return LockWindowsDirectory(Resolve(given), /*pins=*/given == root_);
  }

 private:
  // Bypasses the links in the path of the root, which may be changed at any time.
  std::string Resolve(const std::string& path) const {
    const bool is_below = !root_.empty() && (path + "/").starts_with(root_ + "/");
    return is_below ? real_root_ + path.substr(root_.size()) : path;
  }

  bool IsBuiltInFileSystem() const override { return true; }

  const std::string root_;  // empty: not bound to a directory
  const std::string real_root_;
};

}  // namespace

// Files are opened by path. While the directory is locked, its real path cannot change.
absl::StatusOr<std::unique_ptr<FileSystem>> PosixFilesOf(const std::string& directory) {
  EVENTLOG_RETURN_IF_ERROR(CheckIsDirectory("open", directory));
  return std::make_unique<WindowsFileSystem>(directory);
}

void ClosePosixDirectory(FileSystem* /*file_system*/) {}

bool MayReadersSync() { return true; }

absl::Status ExchangePosixNames(FileSystem* /*file_system*/, const std::string& /*first*/,
                                const std::string& /*second*/) {
  return absl::UnimplementedError("Windows cannot atomically exchange two paths");
}

}  // namespace internal

FileSystem* FileSystem::Posix() {
  static FileSystem* const file_system = new internal::WindowsFileSystem("");
  return file_system;
}

}  // namespace eventlog::inline v1
