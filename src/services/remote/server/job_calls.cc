// The calls of share consumers, job queues and dead jobs.
#include "client/dead_letter_writer.h"
#include "engine/local_mutations.h"
#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote::calls {
namespace {

using internal::HeldRecord;
using internal::LocalShareConsumer;

StatusOr<ServedJobs::Worker> WorkerOf(Session session, HandleId id) {
  if (ServedJobs::Worker worker = session.jobs().FindWorker(id)) return worker;
  return internal::MakeError(ErrorReason::kNotHeld, "the share consumer has lost its group");
}

using JobChange = absl::FunctionRef<Status(const LocalShareConsumer&, const HeldRecord&)>;

Status ChangeJob(Session session, HandleId id, const JobRef& job, JobChange change) {
  const internal::Call call(session.engine().get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const ServedJobs::Worker worker, WorkerOf(session, id));
  EVENTLOG_ASSIGN_OR_RETURN(const HeldRecord held, session.jobs().Find(job));
  return change(*worker, held);
}

Status AcknowledgeJob(Session session, HandleId id, const JobRef& job, JobChange change) {
  EVENTLOG_RETURN_IF_ERROR(ChangeJob(session, id, job, change));
  session.jobs().Forget(job);
  return absl::OkStatus();
}

StatusOr<JobQueue> QueueOf(Session session, const TopicRef& topic, Name group) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic found, session.TopicOf(topic));
  return JobQueue::Open(found, group);
}

}  // namespace

Status NewWorker(Session session, HandleId id, const ShareConsumerOptions& options) {
  return session.NewWorker(id, options);
}

StatusOr<Jobs> TakeJobs(Session session, HandleId id) {
  EVENTLOG_ASSIGN_OR_RETURN(const ServedJobs::Worker worker, WorkerOf(session, id));
  return session.jobs().Take(id, worker);
}

Status AcceptJob(Session session, HandleId id, const JobRef& job) {
  return AcknowledgeJob(session, id, job, [](const auto& worker, const HeldRecord& held) {
    return worker.engine()->local_mutations().Accept(held);
  });
}

Status ReleaseJob(Session session, HandleId id, const JobRef& job, absl::Duration delay) {
  return AcknowledgeJob(session, id, job, [&](const auto& worker, const HeldRecord& held) {
    return worker.engine()->local_mutations().Release(held, worker.retries(), delay);
  });
}

Status RejectJob(Session session, HandleId id, const JobRef& job, Name reason, Name details) {
  return AcknowledgeJob(session, id, job, [&](const auto& worker, const HeldRecord& held) {
    return internal::WriteDeadLetter(worker.engine()->queues(), held,
                                     worker.options().dead_letter_topic, {reason, details});
  });
}

Status GiveBackJob(Session session, HandleId id, const JobRef& job, absl::Duration delay) {
  return AcknowledgeJob(session, id, job, [&](const auto& worker, const HeldRecord& held) {
    return worker.engine()->local_mutations().GiveBack(held, delay);
  });
}

Status ExemptJob(Session session, HandleId id, const JobRef& job) {
  return ChangeJob(session, id, job, [](const auto& worker, const HeldRecord& held) {
    return worker.engine()->local_mutations().Exempt(held);
  });
}

Status OpenJobQueue(Session session, const TopicRef& topic, Name group) {
  return QueueOf(session, topic, group).status();
}

StatusOr<std::string> JobIdAt(Session session, const TopicRef& topic, Name group, int32_t partition,
                              int64_t offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.IdAt(partition, offset);
}

StatusOr<Record> JobAt(Session session, const TopicRef& topic, Name group, int32_t partition,
                       int64_t offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.RecordAt(partition, offset);
}

StatusOr<JobDescription> DescribeJob(Session session, const TopicRef& topic, Name group, Name id) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.Describe(id);
}

StatusOr<std::vector<JobDescription>> ListJobs(Session session, const TopicRef& topic, Name group,
                                               const JobFilter& filter) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.List(filter);
}

StatusOr<JobCounts> CountJobs(Session session, const TopicRef& topic, Name group) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.Count();
}

StatusOr<bool> CancelJob(Session session, const TopicRef& topic, Name group, Name id) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.Cancel(id);
}

StatusOr<int64_t> PurgeJobs(Session session, const TopicRef& topic, Name group) {
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, QueueOf(session, topic, group));
  return queue.Purge();
}

StatusOr<std::vector<DeadJob>> ListDeadJobs(Session session, const DeadJobsOptions& of,
                                            std::size_t limit, Name after) {
  return DeadJobs(&session.log(), of).List(limit, after);
}

StatusOr<DeadJob> FindDeadJob(Session session, const DeadJobsOptions& of, Name id) {
  return DeadJobs(&session.log(), of).Find(id);
}

StatusOr<int64_t> CountDeadJobs(Session session, const DeadJobsOptions& of) {
  return DeadJobs(&session.log(), of).Count();
}

Status RetryDeadJobs(Session session, const DeadJobsOptions& of, const Ids& ids) {
  return DeadJobs(&session.log(), of).Retry(ids);
}

Status DiscardDeadJobs(Session session, const DeadJobsOptions& of, const Ids& ids) {
  return DeadJobs(&session.log(), of).Discard(ids);
}

StatusOr<int64_t> PurgeDeadJobs(Session session, const DeadJobsOptions& of) {
  return DeadJobs(&session.log(), of).Purge();
}

StatusOr<Redriven> RedriveAll(Session session, const RedriveOptions& options) {
  Redriven redriven;
  RedriveOptions collecting = options;
  collecting.on_kept = [&](const TopicPartitionOffset& letter, const Status& why) {
    redriven.kept.emplace_back(letter, why);
  };
  redriven.counts = Redrive(&session.log(), collecting);
  return redriven;
}

}  // namespace eventlog::inline v1::remote::calls
