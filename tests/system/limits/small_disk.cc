#include "system/limits/small_disk.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cstdlib>

#include "fmt/format.h"

namespace eventlog::test {
namespace {

bool WriteText(const char* path, const std::string& text) {
  const int fd = open(path, O_WRONLY | O_CLOEXEC);
  const bool written =
      fd >= 0 && write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  close(fd);
  return written;
}

// Enters a private mount namespace. Users other than root first enter a user namespace.
bool Isolate() {
  const uid_t user = geteuid();
  if (user != 0) {
    const std::string map = "0 " + std::to_string(user) + " 1";
    if (unshare(CLONE_NEWUSER) != 0 || !WriteText("/proc/self/uid_map", map)) return false;
  }
  return unshare(CLONE_NEWNS) == 0 && mount("", "/", "", MS_REC | MS_PRIVATE, nullptr) == 0;
}

// Mounts a loopback image, which is deleted together with the mount.
bool MountImage(const std::string& path, const std::string& file_system, int mebibytes) {
  const std::string image = path + ".image";
  const std::string command = fmt::format(
      "PATH=$PATH:/usr/sbin:/sbin; truncate -s {}M '{}' && mkfs.{} -q '{}' && mount -o loop '{}' "
      "'{}'",
      mebibytes, image, file_system, image, image, path);
  const bool mounted = std::system(("(" + command + ") >/dev/null 2>&1").c_str()) == 0;
  unlink(image.c_str());
  return mounted;
}

}  // namespace

bool MountSmallDisk(const std::string& path, const std::string& file_system, int mebibytes) {
  if (!Isolate()) return false;
  if (file_system == "xfs") return MountImage(path, file_system, 300);
  if (file_system == "btrfs") return MountImage(path, file_system, 128);
  // The options are those of a large volume, with the smallest journal.
  if (file_system == "ext4") return MountImage(path, "ext4 -b 4096 -J size=4", mebibytes + 4);
  const std::string options = fmt::format("size={}m,mode=0700", mebibytes);
  return mount("none", path.c_str(), file_system.c_str(), 0, options.c_str()) == 0;
}

}  // namespace eventlog::test
