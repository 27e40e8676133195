// A temporary directory for a test that needs the arena or another mapped file.
#pragma once

#include <unistd.h>

#include <string>

#include "eventlog/file_system.h"
#include "support/temp_dir.h"

namespace eventlog::test {

// Created in /dev/shm if eventlog maps no files in the usual place, as on overlayfs and btrfs.
class MappableTempDir : public TempDir {
 public:
  MappableTempDir() : TempDir(Parent()) {}

 private:
  static std::string Parent() {
    const TempDir probe;
    const auto file = FileSystem::Posix()->OpenFile(probe / "probe", FileSystem::Open::kCreateNew);
    const bool maps = file.ok() && (*file)->Allocate(0, 1).ok() && (*file)->MapShared(1).ok();
    return !maps && access("/dev/shm", W_OK) == 0 ? "/dev/shm" : DefaultParent();
  }
};

}  // namespace eventlog::test
