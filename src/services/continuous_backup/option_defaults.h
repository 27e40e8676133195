// Fills in the defaults that the options of backups, restores and checks share.
#pragma once

#include "eventlog/clock.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Returns the options with the system's clock and file system in place of null ones.
template <typename Options>
Options WithSystemDefaults(Options options) {
  if (options.clock == nullptr) options.clock = Clock::System();
  if (options.file_system == nullptr) options.file_system = FileSystem::Posix();
  return options;
}

}  // namespace eventlog::inline v1::internal
