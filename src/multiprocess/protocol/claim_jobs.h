// Restores the jobs that a process held under the previous owner.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "engine/engine.h"
#include "group/share_groups.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Called in a new owner. Marks a guest's jobs as held by that guest again, unless they were already
// redelivered, and returns their queue. Fails with NotFound (kUnknownTopic, kUnknownPartition).
absl::StatusOr<std::shared_ptr<ShareQueue>> ClaimJobs(const Holding& holding,
                                                      WorkerProcessId process, Engine* engine);

}  // namespace eventlog::inline v1::internal::multiprocess
