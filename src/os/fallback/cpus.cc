// Without the current CPU, guests and their owner never spin, and always use the socket.
#include <algorithm>
#include <thread>

#include "base/process.h"

namespace eventlog::inline v1::internal {

int CurrentCpu() { return -1; }

int UsableCpus() { return std::max(static_cast<int>(std::thread::hardware_concurrency()), 1); }

}  // namespace eventlog::inline v1::internal
