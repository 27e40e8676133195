// What a remote log (see OpenRemote) forwards in addition to engine/cluster_handles.h. The server
// runs each of these functions as a whole. They fail like the public ones of the same names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/handle_access.h"
#include "engine/cluster_handles.h"
#include "engine/topics/topic_state.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/health.h"
#include "eventlog/internal/view_notes.h"
#include "eventlog/managed_topic.h"
#include "eventlog/redrive.h"

namespace eventlog::inline v1::internal {

class RemoteTopicHandle : public ClusterTopic {
 public:
  RemoteTopicHandle* AsRemote() final { return this; }
  virtual absl::StatusOr<std::shared_ptr<const JobQueueState>> OpenJobQueue(
      std::string_view group) = 0;

  // For ManagedTopic.
  virtual absl::Status Read(ManagedRead* read, ConsumerRecords* records) = 0;
  virtual absl::StatusOr<int64_t> Write(const ManagedWrite& write) = 0;
  virtual absl::Status CheckErasable() = 0;
  virtual absl::Status Erase(absl::Span<const int64_t> offsets) = 0;
  // Returns the client's runner for deferred work, or null if it cannot be used.
  virtual WorkRunner* work_runner() = 0;
};

class RemoteLogHandle : public ClusterLog {
 public:
  RemoteLogHandle* AsRemote() final { return this; }
  virtual const LogOptions& options() const = 0;

  virtual absl::StatusOr<std::vector<DeadJob>> ListDeadJobs(const DeadJobsOptions& of,
                                                            std::size_t limit,
                                                            std::string_view after) = 0;
  virtual absl::StatusOr<DeadJob> FindDeadJob(const DeadJobsOptions& of, std::string_view id) = 0;
  virtual absl::StatusOr<int64_t> CountDeadJobs(const DeadJobsOptions& of) = 0;
  virtual absl::Status RetryDeadJobs(const DeadJobsOptions& of,
                                     absl::Span<const std::string> ids) = 0;
  virtual absl::Status DiscardDeadJobs(const DeadJobsOptions& of,
                                       absl::Span<const std::string> ids) = 0;
  virtual absl::StatusOr<int64_t> PurgeDeadJobs(const DeadJobsOptions& of) = 0;
  virtual absl::StatusOr<RedriveCounts> Redrive(const RedriveOptions& options) = 0;

  virtual absl::StatusOr<std::string> Lineage() = 0;
  virtual absl::Status AdoptTable(std::string_view name) = 0;
  virtual absl::StatusOr<bool> IsAdopting(std::string_view name) = 0;
  virtual absl::Status EndAdoption(std::string_view name) = 0;
  virtual absl::StatusOr<std::vector<RunnerHealth>> DescribeHealth() = 0;
  virtual absl::Status ReportHealth(const HealthReport& report) = 0;
  virtual absl::StatusOr<ViewNotes> ReadViewNotes(std::string_view store,
                                                  std::string_view view) = 0;
  virtual absl::Status ChangeViewNotes(std::string_view store, std::string_view view,
                                       const ViewNoteChanges& changes) = 0;
  virtual std::string PrometheusText() = 0;
};

// These return null unless the handle belongs to a remote log.
inline RemoteLogHandle* RemoteOf(const Log& log) {
  const auto& cluster = HandleAccess::Cluster(log);
  return cluster == nullptr ? nullptr : cluster->AsRemote();
}
inline RemoteTopicHandle* RemoteOf(const std::shared_ptr<TopicState>& topic) {
  return ClusterOf(topic) == nullptr ? nullptr : ClusterOf(topic)->AsRemote();
}

}  // namespace eventlog::inline v1::internal
