// Detects a restart of the machine, which discards all data that was not fsynced.
#pragma once

#include <string>

namespace eventlog::inline v1::internal {

// Returns a word that changes when the machine restarts. Empty if the platform has none.
std::string BootId();

}  // namespace eventlog::inline v1::internal
