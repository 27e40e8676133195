#include "os/windows/paths.h"

#include <algorithm>

#include "io/absolute_path.h"
#include "os/windows/handles.h"
#include "os/windows/win32.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::wstring_view kNativePrefix = LR"(\\?\)";
constexpr std::wstring_view kNativeSharePrefix = LR"(\\?\UNC\)";
constexpr std::wstring_view kDevicePrefix = LR"(\\.\)";
constexpr DWORD kMaxPathUnits = 32768;

// The inverse of NativePath. The result has forward slashes, and none at its end: "C:" is a root.
std::string PortablePath(std::wstring_view native) {
  const bool is_share = native.starts_with(kNativeSharePrefix);
  const bool has_drive = native.starts_with(kNativePrefix) && native.substr(5, 1) == L":";
  if (is_share) native.remove_prefix(kNativeSharePrefix.size());
  if (has_drive) native.remove_prefix(kNativePrefix.size());
  std::string path = (is_share ? "//" : "") + ToUtf8(native);
  std::replace(path.begin(), path.end(), '\\', '/');
  if (path.ends_with('/')) path.pop_back();
  return path;
}

}  // namespace

std::wstring ToWide(std::string_view utf8) {
  std::wstring wide(utf8.size(), L'\0');
  const auto size = static_cast<int>(utf8.size());
  wide.resize(static_cast<std::size_t>(
      MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, utf8.data(), size, wide.data(), size)));
  return wide;
}

std::string ToUtf8(std::wstring_view wide) {
  std::string utf8(3 * wide.size(), '\0');
  utf8.resize(static_cast<std::size_t>(
      WideCharToMultiByte(CP_UTF8, 0, wide.data(), static_cast<int>(wide.size()), utf8.data(),
                          static_cast<int>(utf8.size()), nullptr, nullptr)));
  return utf8;
}

std::wstring NativePath(const std::string& path) {
  // ParentDirectory("C:/log") is "C:", which Windows would take for that drive's working directory.
  const std::wstring wide = ToWide(path.size() == 2 && path[1] == ':' ? path + "/" : path);
  std::wstring full(wide.size() + MAX_PATH, L'\0');
  for (DWORD room = 0; room <= full.size();) {  // a result that does not fit is the size needed
    room = static_cast<DWORD>(full.size());
    full.resize(GetFullPathNameW(wide.c_str(), room, full.data(), nullptr));
  }
  while (full.ends_with(L'\\') && !full.ends_with(L":\\")) full.pop_back();
  if (full.empty() || full.starts_with(kNativePrefix) || full.starts_with(kDevicePrefix)) {
    return full;
  }
  return full.starts_with(LR"(\\)") ? std::wstring(kNativeSharePrefix) + full.substr(2)
                                    : std::wstring(kNativePrefix) + full;
}

absl::Status CheckNotDevice(const std::string& path) {
  const std::wstring native = NativePath(path);
  const bool is_device = native.starts_with(kDevicePrefix) &&
                         native.find_first_of(LR"(:\)", kDevicePrefix.size()) == std::wstring::npos;
  if (!is_device) return absl::OkStatus();
  return absl::InvalidArgumentError(path + ": Windows reserves this name for a device");
}

std::string AbsolutePath(const std::string& path) {
  const std::wstring native = NativePath(path);
  return native.size() <= kNativePrefix.size() ? path : PortablePath(native);
}

std::string RealPath(const std::string& path) {
  const OwnedDescriptor file = OpenHandle(path, FILE_READ_ATTRIBUTES);
  if (file.get() < 0) return AbsolutePath(path);
  std::wstring real(kMaxPathUnits, L'\0');
  real.resize(GetFinalPathNameByHandleW(ToHandle(file), real.data(), kMaxPathUnits, 0));
  return real.empty() ? AbsolutePath(path) : PortablePath(real);
}

bool IsDanglingLink(const std::string& path) {
  return OpenHandle(path, FILE_READ_ATTRIBUTES, {.follows_links = false}).get() >= 0 &&
         OpenHandle(path, FILE_READ_ATTRIBUTES).get() < 0;
}

bool IsRootDirectory(const std::string& path) {
  return path == "/" || (path.size() == 2 && path[1] == ':');
}

}  // namespace eventlog::inline v1::internal
