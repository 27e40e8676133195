// A topic "jobs" with the queue "w", under a manual clock.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {

struct Jobs {
  explicit Jobs(World world, TopicOptions its_options = {})
      : place(world), topic_options(std::move(its_options)) {
    Open();
  }
  void Open() {
    worker = ShareConsumer();
    log = Log();
    LogOptions options = place.options();
    options.clock = &clock;
    options.observer = [this](const LogEvent& event) {
      if (event.kind == LogEvent::Kind::kUnreadDeleted) warnings.emplace_back(event.message);
      if (event.kind == LogEvent::Kind::kRetentionHeld) delays.emplace_back(event.message);
    };
    log = OpenLog(options);
    topic = log.OpenTopic("jobs", topic_options).value();
    queue = JobQueue::Open(topic, "w").value();
  }
  void StartWorker() {
    worker = log.NewShareConsumer({.group = "w", .topics = {"jobs"}, .wait_for_timestamp = true})
                 .value();
  }
  void RecordOutcomes() {
    log.OpenTopic(JobQueue::OutcomeTopicOf("w"),
                  {.partitions = 3, .cleanup_policy = CleanupPolicy::kCompact})
        .value();
  }
  std::string Put(const std::string& value, absl::Duration delay = {}) {
    const RecordMetadata stored =
        topic.Append({.value = value, .timestamp = clock.Now() + delay}).value();
    return queue.IdAt(stored.partition, stored.offset).value();
  }
  std::string Take(ConsumerRecords* job) {
    REQUIRE(worker.Poll(absl::ZeroDuration(), job).ToString() == "OK");
    return job->empty() ? "" : std::string((*job)[0].value());
  }
  void RejectAll() {
    for (ConsumerRecords job; !Take(&job).empty();) REQUIRE(worker.Reject(job[0], "bad").ok());
  }
  int64_t RedriveAll() { return Redrive(&log, {.group = "w"}).value().moved; }
  std::string_view StateOf(const std::string& id) const {
    return JobStateName(queue.Describe(id).value().state);
  }

  Place place;
  const TopicOptions topic_options;
  ManualClock clock;
  std::vector<std::string> warnings;
  std::vector<std::string> delays;
  Log log;
  Topic topic;
  JobQueue queue;
  ShareConsumer worker;
};

}  // namespace eventlog::test
