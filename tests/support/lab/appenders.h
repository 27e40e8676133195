// Multithreaded workload for a process that will be killed. Each thread writes to its own
// partition, using a mix of append methods.
#pragma once

#include <cstdint>

#include "support/lab/shared_facts.h"

namespace eventlog::test {

// Creates missing topics and appends to `log` until every thread has hit an error. The first error
// is stored in `facts`. `number` must be unique per process, so that record values are unique.
void AppendUntilKilled(Log* log, uint64_t seed, int64_t number, SharedFacts* facts);

}  // namespace eventlog::test
