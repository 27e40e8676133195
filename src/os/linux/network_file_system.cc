#include "os/linux/network_file_system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>

#include "fmt/format.h"
#include "io/owned_descriptor.h"
#include "os/posix/descriptor.h"
#include "os/posix/posix_path_error.h"
#include "os/posix/retry_on_eintr.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr uint32_t kFuse = 0x65735546;

// FUSE file systems that several machines can mount at the same time.
constexpr std::string_view kNetworkFuse[] = {
    "blobfuse", "blobfuse2", "ceph",          "ceph-fuse", "cephfs", "curlftpfs",  "davfs",
    "davfs2",   "drivefs",   "gcsfuse",       "glusterfs", "goofys", "gvfsd-fuse", "juicefs",
    "lizardfs", "mfs",       "mountpoint-s3", "onedriver", "ossfs",  "rclone",     "rozofs",
    "s3fs",     "seaweedfs", "smbnetfs",      "sshfs"};

// Reads a whole /proc file, whose size is unknown in advance. On an error, returns what was read.
std::string ReadProcFile(const char* path) {
  std::string text;
  const OwnedDescriptor file(OpenDescriptor(AT_FDCWD, path, O_RDONLY));
  char part[4096];
  ssize_t got = 0;
  do {
    text.append(part, static_cast<std::size_t>(got));
    const auto at = static_cast<off_t>(text.size());
    got = RetryOnEintr([&] { return pread(file.get(), part, sizeof part, at); });
  } while (got > 0);
  return text;
}

// Removes the next word from `line` and returns it.
std::string_view NextWord(std::string_view* line) {
  const std::string_view word = line->substr(0, line->find(' '));
  line->remove_prefix(std::min(line->size(), word.size() + 1));
  return word;
}

}  // namespace

absl::StatusOr<std::string> NetworkFileSystemOf(int directory_fd, const std::string& path) {
  struct statfs file_system;
  if (fstatfs(directory_fd, &file_system) != 0) return PathError(errno, "statfs", path);
  if (static_cast<uint32_t>(file_system.f_type) != kFuse) {
    return std::string(NetworkFileSystemName(static_cast<uint32_t>(file_system.f_type)));
  }
  struct stat status;
  if (fstat(directory_fd, &status) != 0) return PathError(errno, "stat", path);
  return std::string(NetworkFuseName(ReadProcFile("/proc/self/mountinfo"), status.st_dev));
}

// A mountinfo line looks like this:
//   36 35 0:52 / /mnt rw,noatime shared:1 - fuse.sshfs host:/home rw
// The name follows "fuse." in the type field. If the type is just "fuse", the name is at the start
// of the next field instead, as in "curlftpfs#ftp://host".
std::string_view NetworkFuseName(std::string_view mountinfo, dev_t device) {
  const std::string number = fmt::format("{}:{}", major(device), minor(device));
  while (!mountinfo.empty()) {
    std::string_view line = mountinfo.substr(0, mountinfo.find('\n'));
    mountinfo.remove_prefix(std::min(mountinfo.size(), line.size() + 1));
    NextWord(&line);
    NextWord(&line);
    if (NextWord(&line) != number) continue;
    const std::size_t end_of_options = line.find(" - ");
    if (end_of_options == line.npos) continue;
    line.remove_prefix(end_of_options + 3);
    const std::string_view type = NextWord(&line);
    const std::string_view source = NextWord(&line);
    const std::string_view name =
        type.starts_with("fuse.") ? type.substr(5) : source.substr(0, source.find('#'));
    const auto* const known = std::find(std::begin(kNetworkFuse), std::end(kNetworkFuse), name);
    return known == std::end(kNetworkFuse) ? std::string_view() : *known;
  }
  return {};
}

std::string_view NetworkFileSystemName(int64_t statfs_type) {
  switch (static_cast<uint32_t>(statfs_type)) {
    case 0x6969:
      return "NFS";
    case 0x517b:
    case 0xff534d42:
    case 0xfe534d42:
      return "SMB";
    case 0x01021997:
      return "9P";
    case 0x00c36400:
      return "CephFS";
    case 0x5346414f:
    case 0x6b414653:
      return "AFS";
    case 0x73757245:
      return "Coda";
    case 0x564c:
      return "NCP";
    case 0x0bd00bd0:
      return "Lustre";
    case 0x47504653:
      return "GPFS";
    case 0x19830326:
      return "BeeGFS";
    case 0x7461636f:
      return "OCFS2";
    case 0x01161970:
      return "GFS2";
    case 0xaad7aaea:
      return "PanFS";
    case 0xbeefdead:
      return "StorNext";
    case 0x61636673:
      return "ACFS";
    case 0x013111a8:
      return "IBRIX";
    case 0x20030528:
      return "OrangeFS";
    case 0x786f4256:
      return "a VirtualBox shared folder";
    case 0xbacbacbc:
      return "a VMware shared folder";
    case 0x7c7c6673:
      return "a Parallels shared folder";
    default:
      return {};
  }
}

}  // namespace eventlog::inline v1::internal
