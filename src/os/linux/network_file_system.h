// Detects network file systems, whose locks and fsyncs are not reliable across machines.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string_view>

#include "os/posix/file_calls.h"

namespace eventlog::inline v1::internal {

// Returns the name, such as "NFS", of the network file system with this f_type from statfs(2).
// Returns an empty string if the type is not a network file system.
std::string_view NetworkFileSystemName(int64_t statfs_type);

// Returns the name, such as "sshfs", of the FUSE network file system on `device`, which is the
// st_dev of stat(2). Returns an empty string for a local one, such as mergerfs. All FUSE file
// systems have the same f_type, so the name is looked up in `mountinfo`, the contents of
// /proc/self/mountinfo.
std::string_view NetworkFuseName(std::string_view mountinfo, dev_t device);

}  // namespace eventlog::inline v1::internal
