// Tests of DeadJobs and Redrive.
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "support/catch.h"
#include "system/scenario/jobs.h"

namespace eventlog::test {
namespace {

TEST_CASE("a job keeps its ID across redrives and restarts", "[scenario]") {
  Jobs jobs(World::kMemoryFileSystem, {.partitions = 2});
  const bool has_outcomes = GENERATE(false, true);
  if (has_outcomes) jobs.RecordOutcomes();
  std::set<std::string> ids;
  for (int i = 0; i < 5; ++i) ids.insert(jobs.Put("job"));
  for (int round = 0; round < 2; ++round) {
    jobs.StartWorker();
    jobs.RejectAll();
    CHECK(jobs.RedriveAll() == 5);
    jobs.Open();
    std::set<std::string> listed;
    for (JobFilter page = {.limit = 1}; !jobs.queue.List(page)->empty();) {
      page.after = jobs.queue.List(page)->front().id;
      REQUIRE(listed.insert(page.after).second);
      CHECK(jobs.StateOf(page.after) == "waiting");
    }
    CHECK(listed == ids);
  }
  const std::string cancelled = ids.extract(ids.begin()).value();
  CHECK(jobs.queue.Cancel(cancelled).value());
  CHECK(jobs.StateOf(cancelled) == (has_outcomes ? "cancelled" : "finished"));
  jobs.StartWorker();
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "job");
  const std::string accepted = ids.extract(jobs.queue.IdOf(job[0])).value();
  CHECK(jobs.StateOf(accepted) == "running");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  CHECK(jobs.StateOf(accepted) == "finished");
  jobs.RejectAll();
  for (const std::string& id : ids) CHECK(jobs.StateOf(id) == "dead");
}

TEST_CASE("a redriven job reaches only its own queue, and is a new job in a recreated topic",
          "[scenario]") {
  Jobs jobs(AnyWorld());
  jobs.RecordOutcomes();
  const std::string id = jobs.Put("job");
  jobs.StartWorker();
  jobs.RejectAll();
  SECTION("another group") {
    REQUIRE(jobs.RedriveAll() == 1);
    const JobQueue other = JobQueue::Open(jobs.topic, "other").value();
    CHECK(*other.Count() == JobCounts{.waiting = 1});
    CHECK(other.Describe(id)->offset == 0);
    CHECK(jobs.queue.Describe(id)->offset == 1);
    CHECK(jobs.queue.RecordAt(0, 1)->value == "job");
    CHECK_FALSE(jobs.queue.RecordAt(0, 1)->key.has_value());
    if (jobs.place.survives_close()) jobs.Open();  // repeated reads then use the cache
    for (int i = 0; i < 6; ++i) CHECK(ReadTopic(&jobs.log, "jobs").size() == 1);
    ShareConsumer worker =
        jobs.log.NewShareConsumer({.group = "other", .topics = {"jobs"}, .max_poll_records = 9})
            .value();
    const ConsumerRecords all = MustPoll(worker);
    CHECK(all.size() == 1);
  }
  SECTION("another group with a long backlog") {
    REQUIRE(jobs.RedriveAll() == 1);
    REQUIRE(jobs.topic.AppendAll(std::vector<ProducerRecord>(2000, {.value = "job"})).ok());
    CHECK(*JobQueue::Open(jobs.topic, "other")->Count() == JobCounts{.waiting = 2001});
  }
  SECTION("a concurrent redrive") {
    const Consumer other = jobs.log.NewConsumer({.group = "w.dead-letters.redrive"}).value();
    for (const absl::Status& status : {Redrive(&jobs.log, {.group = "w"}).status(),
                                       DeadJobs(&jobs.log, {.group = "w"}).Retry({id})}) {
      CHECK(ReasonOf(status) == ErrorReason::kGroupActive);
      CHECK_THAT(status.ToString(), Catch::Contains("another redrive"));
    }
  }
  SECTION("a recreated topic") {
    REQUIRE(jobs.log.DeleteTopic("jobs").ok());
    const JobQueue queue = JobQueue::Open(jobs.log.OpenTopic("jobs").value(), "w").value();
    REQUIRE(jobs.RedriveAll() == 1);
    const std::string redriven = queue.IdAt(0, 0).value();
    CHECK(redriven != id);
    CHECK(queue.Describe(redriven)->state == JobState::kWaiting);
  }
}

TEST_CASE("a redrive can select one topic", "[scenario]") {
  Jobs jobs(AnyWorld());
  CHECK(jobs.RedriveAll() == 0);
  CHECK(ReasonOf(Redrive(&jobs.log, {}).status()) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(Redrive(&jobs.log, {.group = "w", .dead_letter_topic = "typo"}).status()) ==
        ErrorReason::kUnknownTopic);
  jobs.Put("job");
  jobs.StartWorker();
  jobs.RejectAll();
  std::vector<int64_t> kept;
  const auto note = [&kept](const TopicPartitionOffset& letter, const absl::Status&) {
    kept.push_back(letter.offset);
  };
  CHECK(Redrive(&jobs.log, {.group = "w", .topic = "other", .on_kept = note})->kept == 1);
  CHECK(kept == std::vector<int64_t>{1});
  CHECK(Redrive(&jobs.log, {.group = "w", .topic = "jobs"})->moved == 1);
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "job");
  CHECK(job[0].headers().size() == 1);  // the ID
}

std::vector<std::string> DeadValues(const DeadJobs& dead, std::size_t limit = 100,
                                    std::string_view after = "") {
  std::vector<std::string> values;
  const std::vector<DeadJob> page = dead.List(limit, after).value();
  for (const DeadJob& job : page) values.push_back(*job.letter.value);
  return values;
}

TEST_CASE("dead jobs can be listed, retried and discarded one by one", "[scenario]") {
  using Values = std::vector<std::string>;
  Jobs jobs(AnyWorld());
  if (GENERATE(false, true)) jobs.RecordOutcomes();
  const DeadJobs dead(&jobs.log, {.group = "w"});
  CHECK(*dead.Count() == 0);
  Values ids;
  for (const char* const value : {"a", "b", "c", "d"}) ids.push_back(jobs.Put(value));
  jobs.StartWorker();
  ConsumerRecords job;
  while (!jobs.Take(&job).empty()) REQUIRE(jobs.worker.Reject(job[0], "bad", "trace").ok());
  const DeadJob found = dead.Find(ids[1]).value();
  CHECK((found.job.id == ids[1] && found.job.offset == 1 && found.job.delivery_count == 1));
  CHECK((found.topic == "jobs" && found.job.outcome == "bad" && found.details == "trace"));
  CHECK(DeadValues(dead, 2, ids[0]) == Values{"b", "c"});

  CHECK(ReasonOf(dead.Retry({ids[1], "unknown"})) == ErrorReason::kUnknownJob);
  REQUIRE(dead.Retry({ids[1]}).ok());
  CHECK(ReasonOf(dead.Retry({ids[1]})) == ErrorReason::kUnknownJob);
  REQUIRE(dead.Discard({ids[2]}).ok());
  REQUIRE(jobs.Take(&job) == "b");
  CHECK_FALSE(job[0].headers().Last(DeadLetter::kDetails).has_value());
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  CHECK(DeadValues(dead) == Values{"a", "d"});
  CHECK(DeadValues(dead, 1, ids[1]) == Values{"d"});
  if (GENERATE(false, true)) {
    CHECK(jobs.RedriveAll() == 2);
  } else {
    REQUIRE(dead.Discard({ids[0]}).ok());
    CHECK(ReadTopic(&jobs.log, "w.dead-letters").size() == 1);
    CHECK(DeadValues(dead, 1, ids[1]) == Values{"d"});
    CHECK(*dead.Purge() == 1);
    CHECK(jobs.Take(&job) == "");
  }
  CHECK(ReadTopic(&jobs.log, "w.dead-letters").empty());
  CHECK(ReadTopic(&jobs.log, "w.dead-letters.removed").empty());
}

TEST_CASE("a dead job whose own record is deleted can still be retried", "[scenario]") {
  Jobs jobs(AnyWorld());
  const std::string id = jobs.Put("old");
  jobs.StartWorker();
  jobs.RejectAll();
  REQUIRE(jobs.topic.DeleteRecords(0, 1).ok());
  CHECK(*DeadJobs(&jobs.log, {.group = "w", .topic = "another"}).Count() == 0);
  const DeadJobs dead(&jobs.log, {.group = "w", .topic = "jobs"});
  CHECK(jobs.StateOf(id) == "dead");
  REQUIRE(dead.Retry({id}).ok());
  CHECK(jobs.StateOf(id) == "waiting");
  ConsumerRecords job;
  CHECK(jobs.Take(&job) == "old");
}

TEST_CASE("a redrive changes neither the lookups nor the compaction of a keyed topic",
          "[scenario]") {
  const bool is_compacted = GENERATE(false, true);
  Jobs jobs(AnyWorld(),
            {.partitions = 3,
             .cleanup_policy = is_compacted ? CleanupPolicy::kCompact : CleanupPolicy::kDelete,
             .key_index = !is_compacted});
  REQUIRE(jobs.topic.Append({.key = "ann", .value = "old"}).ok());
  jobs.StartWorker();
  jobs.RejectAll();
  const int64_t version = jobs.topic.Append({.key = "ann", .value = "new"})->offset;
  ConsumerRecords job;
  REQUIRE(jobs.Take(&job) == "new");
  REQUIRE(jobs.worker.Accept(job[0]).ok());
  REQUIRE(jobs.RedriveAll() == 1);
  if (is_compacted) REQUIRE(jobs.topic.Compact().ok());
  CHECK(jobs.topic.Latest("ann")->offset == version);
  CHECK(ReadTopic(&jobs.log, "jobs").back() == "new");
  CHECK(jobs.topic.Latest(JobQueue::RedrivenKeyOf("w", "ann"))->value == "old");
  REQUIRE(jobs.Take(&job) == "old");
  CHECK(job[0].key() == "ann");
}

TEST_CASE("a job of the largest size can be redriven", "[scenario]") {
  Jobs jobs(World::kMemoryLog);
  jobs.Put(std::string(static_cast<std::size_t>(jobs.log.options().max_record_bytes) - 32, 'x'));
  jobs.StartWorker();
  jobs.RejectAll();
  CHECK(jobs.RedriveAll() == 1);
}

TEST_CASE("a dead letter that an application has written is redriven to all readers",
          "[scenario]") {
  Jobs jobs(AnyWorld());
  jobs.Put("order");
  Consumer consumer = jobs.log.NewConsumer({.group = "own", .topics = {"jobs"}}).value();
  const ConsumerRecords records = MustPoll(consumer);
  const Topic letters = jobs.log.OpenTopic(DeadLetter::TopicOf("own")).value();
  REQUIRE(letters.Append(DeadLetter(records[0], "own", 1, "bad").record()).ok());
  CHECK(Redrive(&jobs.log, {.group = "own"})->moved == 1);
  CHECK(ReadTopic(&jobs.log, "jobs").size() == 2);
}

// The state of each job, and the dead ones in the order of their deaths.
struct DeadJobsModel {
  void Remove(const std::string& id, const std::string& state) {
    std::erase(dead, id);
    states[id] = state;
  }

  std::map<std::string, std::string> states;
  std::vector<std::string> dead;
};

void CheckAgainst(const DeadJobsModel& model, Jobs* jobs, const DeadJobs& dead) {
  for (const auto& [id, state] : model.states) {
    REQUIRE(jobs->StateOf(id) == state);
    REQUIRE(dead.Find(id).ok() == (state == "dead"));
  }
  std::vector<std::string> listed;
  for (std::vector<DeadJob> page;
       !(page = dead.List(7, listed.empty() ? "" : listed.back()).value()).empty();) {
    for (const DeadJob& each : page) listed.push_back(each.job.id);
  }
  REQUIRE(listed == model.dead);
  REQUIRE(*dead.Count() == std::ssize(model.dead));
}

TEST_CASE("random deaths, retries and discards agree with a model", "[scenario]") {
  Jobs jobs(World::kMemoryFileSystem, {.partitions = 2});
  const auto seed = GENERATE(1u, 2u, 3u);
  std::mt19937 random(seed);
  const DeadJobs dead(&jobs.log, {.group = "w", .topic = "jobs"});
  DeadJobsModel model;
  jobs.StartWorker();
  for (int step = 1; step <= 900; ++step) {
    const auto action = random() % 100;
    ConsumerRecords job;
    if (action < 35) {
      model.states[jobs.Put("job")] = "waiting";
    } else if (action < 80 && !jobs.Take(&job).empty()) {
      const std::string id = jobs.queue.IdOf(job[0]);
      REQUIRE(model.states[id] == "waiting");
      REQUIRE((action < 75 ? jobs.worker.Reject(job[0], "bad") : jobs.worker.Accept(job[0])).ok());
      model.states[id] = action < 75 ? "dead" : "finished";
      if (action < 75) model.dead.push_back(id);
    } else if (action >= 80 && !model.dead.empty()) {
      const std::string id = model.dead[action % 3 == 0 ? 0 : random() % model.dead.size()];
      REQUIRE((action < 90 ? dead.Retry({id}) : dead.Discard({id})).ok());
      model.Remove(id, action < 90 ? "waiting" : "finished");
    }
    if (step % 300 != 0) continue;
    if (seed == 2) {  // appends every dead letter again
      REQUIRE(Redrive(&jobs.log, {.group = "w", .topic = "other"})->moved == 0);
    }
    CheckAgainst(model, &jobs, dead);
    jobs.Open();
    jobs.StartWorker();
  }
}

TEST_CASE("the index of dead jobs shrinks when they are gone", "[scenario]") {
  Jobs jobs(World::kMemoryLog);
  REQUIRE(jobs.topic.AppendAll(std::vector<ProducerRecord>(2500, {.value = "job"})).ok());
  jobs.StartWorker();
  jobs.RejectAll();
  const DeadJobs dead(&jobs.log, {.group = "w"});
  CHECK(*dead.Count() == 2500);
  CHECK(ReadTopic(&jobs.log, "w.job-index").empty());  // no consumer receives its entries
  CHECK(*dead.Purge() == 2500);
  CHECK(jobs.log.OpenTopic("w.job-index")->GetWatermarks(0)->log_start_offset == 2000);
}

}  // namespace
}  // namespace eventlog::test
