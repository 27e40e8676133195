// Small file systems that are private to a child process, for full-disk tests.
#pragma once

#include <string>

#include "support/catch.h"
#include "support/child_report.h"
#include "support/skip.h"
#include "support/temp_dir.h"

namespace eventlog::test {

// Mounts a file system at `path`, visible only to this process and its children: a tmpfs or an ext4
// of the given size, or an XFS or btrfs of minimum size. All but tmpfs require root. Returns false
// if that is not possible.
bool MountSmallDisk(const std::string& path, const std::string& file_system, int mebibytes);

// Calls `body` with a path on a small disk, and checks that it returns no failure message.
template <typename Body>
void OnSmallDisk(const std::string& file_system, Body body, int mebibytes = 6) {
  constexpr char kSkipped[] = "cannot be mounted here";
  const TempDir directory;
  const std::string report = ReportOfChild([&] {
    return MountSmallDisk(directory.path(), file_system, mebibytes) ? body(directory.path())
                                                                    : std::string(kSkipped);
  });
  if (report == kSkipped) return test::Skip(std::string(file_system) + " " + report);
  CHECK(report == "");
}

}  // namespace eventlog::test
