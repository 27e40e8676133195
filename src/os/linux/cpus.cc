#include <sched.h>

#include "base/process.h"

namespace eventlog::inline v1::internal {

int CurrentCpu() { return sched_getcpu(); }

int UsableCpus() {
  cpu_set_t cpus;
  return sched_getaffinity(0, sizeof cpus, &cpus) == 0 ? CPU_COUNT(&cpus) : 1;
}

}  // namespace eventlog::inline v1::internal
