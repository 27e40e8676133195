#include "remote/client/remote_job_queue.h"

#include <utility>
#include <vector>

#include "engine/queues/first_job_id.h"

namespace eventlog::inline v1::remote {
namespace {

class RemoteJobQueue final : public internal::JobQueueState {
 public:
  RemoteJobQueue(std::shared_ptr<Link> link, TopicRef topic, std::string topic_id,
                 std::string_view group)
      : link_(std::move(link)),
        topic_(std::move(topic)),
        topic_id_(std::move(topic_id)),
        group_(group) {}

  std::string IdOf(const RecordView& job) const override {
    return internal::FirstJobId(topic_id_, group_, job);
  }
  absl::StatusOr<std::string> IdAt(int32_t partition, int64_t offset) const override {
    return link_->Call<calls::JobIdAt>(topic_, group_, partition, offset);
  }
  absl::StatusOr<Record> RecordAt(int32_t partition, int64_t offset) const override {
    return link_->Call<calls::JobAt>(topic_, group_, partition, offset);
  }
  absl::StatusOr<JobDescription> Describe(std::string_view id) const override {
    return link_->Call<calls::DescribeJob>(topic_, group_, id);
  }
  absl::StatusOr<std::vector<JobDescription>> List(const JobFilter& filter) const override {
    return link_->Call<calls::ListJobs>(topic_, group_, filter);
  }
  absl::StatusOr<JobCounts> Count() const override {
    return link_->Call<calls::CountJobs>(topic_, group_);
  }
  absl::StatusOr<bool> Cancel(std::string_view id) const override {
    return link_->Call<calls::CancelJob>(topic_, group_, id);
  }
  absl::StatusOr<int64_t> Purge() const override {
    return link_->Call<calls::PurgeJobs>(topic_, group_);
  }

 private:
  const std::shared_ptr<Link> link_;
  const TopicRef topic_;
  const std::string topic_id_;
  const std::string group_;
};

}  // namespace

std::shared_ptr<const internal::JobQueueState> NewRemoteJobQueue(std::shared_ptr<Link> link,
                                                                 TopicRef topic,
                                                                 std::string topic_id,
                                                                 std::string_view group) {
  return std::make_shared<const RemoteJobQueue>(std::move(link), std::move(topic),
                                                std::move(topic_id), group);
}

}  // namespace eventlog::inline v1::remote
