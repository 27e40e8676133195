#include "os/linux/network_file_system.h"

#include <sys/sysmacros.h>

#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("network file systems are recognized by their statfs type", "[io]") {
  CHECK(NetworkFileSystemName(0x6969) == "NFS");
  CHECK(NetworkFileSystemName(0xff534d42) == "SMB");
  CHECK(NetworkFileSystemName(static_cast<int32_t>(0xff534d42)) ==
        "SMB");  // as a signed 32-bit f_type
  CHECK(NetworkFileSystemName(0x00c36400) == "CephFS");
  CHECK(NetworkFileSystemName(0x01161970) == "GFS2");
  CHECK(NetworkFileSystemName(0xef53).empty());      // ext4
  CHECK(NetworkFileSystemName(0x58465342).empty());  // xfs
  CHECK(NetworkFileSystemName(0x01021994).empty());  // tmpfs
  CHECK(NetworkFileSystemName(0x794c7630).empty());  // overlayfs
}

TEST_CASE("FUSE network file systems are recognized by their mountinfo entry", "[io]") {
  const std::string mounts =
      "22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw\n"
      "60 22 0:50 / /srv/with\\040space rw - fuse.sshfs ann@host:/srv rw,user_id=0\n"
      "61 22 0:51 / /pool rw shared:7 master:2 - fuse.mergerfs a:b rw\n"
      "62 22 0:52 / /usb rw - fuseblk /dev/sdb1 rw\n"
      "63 22 0:53 / /ftp rw - fuse curlftpfs#ftp://host/ rw\n"
      "64 22 0:54 / /same rw - fuse.bindfs sshfs rw\n"
      "65 22 0:5 / /bucket rw - fuse.s3fs s3fs rw";
  const auto name = [&mounts](unsigned device) {
    return NetworkFuseName(mounts, makedev(0, device));
  };
  CHECK(name(50) == "sshfs");
  CHECK(name(51).empty());
  CHECK(name(52).empty());
  CHECK(name(53) == "curlftpfs");
  CHECK(name(54).empty());
  CHECK(name(5) == "s3fs");
  CHECK(name(55).empty());  // mounted later, or in another namespace
  for (std::size_t size = 0; size < mounts.size(); ++size) {
    NetworkFuseName(std::string_view(mounts).substr(0, size), makedev(0, 5));  // truncated input
  }
}

}  // namespace eventlog::internal
