#include "multiprocess/protocol/claim_jobs.h"

#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal::multiprocess {

absl::StatusOr<std::shared_ptr<ShareQueue>> ClaimJobs(const Holding& holding,
                                                      WorkerProcessId process, Engine* engine) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic,
                            engine->topics().Find(holding.topic.name, holding.topic.id));
  EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(holding.partition).status());
  auto queue = engine->shares()->Open({holding.group, topic->id(), holding.partition});
  MutexLock lock(&queue->mutex);
  for (const Holding::Job& job : holding.jobs) {
    queue->records.Claim(job.offset, holding.holder, job.deliveries, process);
  }
  return queue;
}

}  // namespace eventlog::inline v1::internal::multiprocess
