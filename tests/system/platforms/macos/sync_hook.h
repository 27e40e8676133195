// Lets a test observe and fail the sync calls of the simulated macOS.
#pragma once

#include <functional>

namespace simulated {

enum class Sync { kFull, kBarrier, kPlain };  // F_FULLFSYNC, F_BARRIERFSYNC and fsync(2)

// If set, it is called before each sync, and returns the error number with which that fails, or 0.
inline std::function<int(Sync)> on_sync;

}  // namespace simulated
