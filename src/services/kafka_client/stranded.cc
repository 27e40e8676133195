#include "kafka_client/stranded.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "catalog/topic_config.h"
#include "connect/shared_log.h"
#include "connect/sink_position.h"
#include "connect/source_transfer.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/dead_letter.h"
#include "eventlog/job_queue.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka_client/mirrored_topic.h"

namespace eventlog::inline v1::kafka_client {
namespace {

class StrandedSearch {
 public:
  explicit StrandedSearch(Log& log) : log_(log) {}

  absl::StatusOr<std::vector<std::string>> Run(const std::string& mirror) && {
    std::map<std::string, int64_t> holders = log_.CountUnfinishedOfHolders();
    holders.erase(mirror);
    const std::vector<std::string> consumer_groups = log_.ConsumerGroups();
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> groups, log_->ListGroups());
    for (const std::string& name : groups) {
      EVENTLOG_ASSIGN_OR_RETURN(const GroupDescription group, log_->DescribeGroup(name));
      std::set<std::string> topics;
      for (const auto& partition : group.partitions) topics.insert(partition.committed.topic);
      const bool is_queue = std::count(consumer_groups.begin(), consumer_groups.end(), name) == 0;
      const std::size_t known = found_.size();
      EVENTLOG_RETURN_IF_ERROR(is_queue ? CheckQueue(name, topics) : CheckConnector(group, topics));
      if (is_queue || found_.size() > known) holders.erase(name);
      read_topics_.merge(topics);
    }
    for (const auto& [group, unfinished] : holders) {
      if (unfinished == 0) continue;
      found_.push_back(fmt::format(
          "group {} holds {} unfinished records, as a queue, an inbox or a connector does; let it "
          "catch up, or remove it with `eventlog group delete`",
          group, unfinished));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const auto topics, TopicsOf(*log_, {"*"}));
    for (const TopicDescription& topic : topics) EVENTLOG_RETURN_IF_ERROR(CheckTopic(topic));
    return std::move(found_);
  }

 private:
  absl::Status CheckQueue(const std::string& group, const std::set<std::string>& topics) {
    int64_t unfinished = 0;
    for (const std::string& name : topics) {
      EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log_->OpenTopic(name));
      EVENTLOG_ASSIGN_OR_RETURN(const JobQueue queue, JobQueue::Open(topic, group));
      EVENTLOG_ASSIGN_OR_RETURN(const JobCounts counts, queue.Count());
      unfinished += counts.delayed + counts.waiting + counts.running;
    }
    if (unfinished > 0) {
      found_.push_back(fmt::format(
          "queue {} has {} unfinished jobs, which no worker could run afterwards; finish them, or "
          "cancel them with `eventlog queue purge`",
          group, unfinished));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t dead, DeadJobs(&*log_, {.group = group}).Count());
    if (dead > 0) {
      found_.push_back(fmt::format(
          "queue {} has {} dead jobs, which could not be retried afterwards; redrive them, or "
          "remove them with `eventlog queue discard`",
          group, dead));
    }
    return absl::OkStatus();
  }

  absl::Status CheckConnector(const GroupDescription& group, const std::set<std::string>& topics) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string position,
                              internal::StoredPosition(&log_, group.name));
    if (!position.empty()) {
      found_.push_back(fmt::format(
          "source connector or outbox {} has its position in the log, and cannot resume on the "
          "cluster; let it catch up, replace it, and remove it with `eventlog group delete`",
          group.name));
    }
    int64_t lag = 0;
    for (const auto& partition : group.partitions) lag += std::max<int64_t>(partition.lag, 0);
    if (lag > 0 && topics.contains(std::string(internal::kSinkStateTopic))) {
      found_.push_back(fmt::format(
          "sink connector {} has a lag of {}, and cannot resume on the cluster; let it catch up, "
          "or remove it with `eventlog group delete`",
          group.name, lag));
    }
    return absl::OkStatus();
  }

  absl::Status CheckTopic(const TopicDescription& topic) {
    if (internal::IsManaged(topic.options.configs)) {
      found_.push_back(
          fmt::format("topic {} is an event store, which does not work on Kafka; keep mirroring "
                      "it, or delete it first",
                      topic.name));
      return absl::OkStatus();
    }
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const Watermarks& ends = topic.partitions[i].watermarks;
      if (ends.last_stable_offset == ends.high_watermark) continue;
      found_.push_back(fmt::format(
          "{}-{} has an open transaction, so the records from offset {} on cannot be copied; end "
          "it, or run `eventlog maintain` after its transaction.timeout.ms",
          topic.name, i, ends.last_stable_offset));
    }
    return read_topics_.contains(topic.name) ? absl::OkStatus() : CheckUnclaimedJobs(topic.name);
  }

  // The log knows a queue only once a worker has taken a job. Until then, only the header that
  // marks jobs identifies it, so check the oldest records.
  absl::Status CheckUnclaimedJobs(const std::string& topic) {
    EVENTLOG_ASSIGN_OR_RETURN(
        Consumer reader, log_->NewConsumer({.topics = {topic},
                                            .isolation_level = IsolationLevel::kReadUncommitted}));
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(reader.Poll(absl::ZeroDuration(), &records));
    if (std::any_of(records.begin(), records.end(), [](const RecordView& record) {
          return record.headers().Last(JobQueue::kImmediateHeader).has_value() &&
                 !record.headers().Last(DeadLetter::kTopic).has_value();
        })) {
      found_.push_back(fmt::format(
          "topic {} has jobs, but no worker has taken any; finish them, or delete the topic",
          topic));
    }
    return absl::OkStatus();
  }

  internal::SharedLog log_;
  std::set<std::string> read_topics_;  // in which some group has a position
  std::vector<std::string> found_;
};

}  // namespace

absl::StatusOr<std::vector<std::string>> FindStranded(Log& log, const std::string& mirror) {
  return StrandedSearch(log).Run(mirror);
}

}  // namespace eventlog::inline v1::kafka_client
