// Tests of sinks: delivery, resuming and error reporting. The clock is manual, so CatchUp does the
// work.
#include <string>
#include <vector>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "eventlog/metrics.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/prometheus.h"
#include "support/restored_log.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Strings = std::vector<std::string>;
using Catch::Contains;
using State = ConnectorDescription::State;

struct World {
  World() { topic = *log.OpenTopic("orders"); }
  void Append(const Strings& values) const {
    for (const std::string& value : values) REQUIRE(topic.Append({.value = value}).ok());
  }
  Connector Start(ConnectorOptions options = {}) {
    if (options.name.empty()) options.name = "sink";
    if (options.topics.empty()) options.topics = {"orders"};
    return Must(Connector::Start(log, std::make_unique<TargetTask>(&target), options));
  }
  // Returns the error that blocks the connector.
  std::string BlockingError(Connector* connector) const {
    const absl::Status late = connector->CatchUp(absl::Seconds(1));
    CHECK(ReasonOf(late) == ErrorReason::kTimedOut);
    CHECK(connector->Describe().state == State::kRetrying);
    return std::string(late.message());
  }

  ManualClock clock;
  Log log = *Log::Open({.memory = true, .clock = &clock});
  Topic topic;
  Target target;
};

TEST_CASE("the lag of a sink excludes the gap of a restore", "[once]") {
  const TempDir root;
  World world;
  world.log = OpenLogWithGap(root, &world.clock);
  world.target.fault = [](std::string_view call, bool /*done*/) {
    return call == "Put" ? absl::UnavailableError("down") : absl::OkStatus();
  };
  Connector connector = world.Start({.topics = {"events"}});
  CHECK_FALSE(connector.CatchUp(absl::ZeroDuration()).ok());
  CHECK(connector.Describe().lag == 3);
}

TEST_CASE("a sink receives all records in order") {
  World world;
  Strings all;
  for (int i = 0; i < 1200; ++i) all.push_back(std::to_string(i));
  world.Append(all);
  Connector connector = world.Start();
  CHECK(connector.Describe().lag == 0);  // the sink has not opened its topics yet
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == all);
  const ConnectorDescription now = connector.Describe();
  CHECK(now.state == State::kRunning);
  CHECK(now.error == absl::OkStatus());
  CHECK(now.records == 1200);
  CHECK(now.lag == 0);
  CHECK(now.last_record == world.clock.Now());
}

TEST_CASE("metrics report whether a connector runs and how many records it has moved") {
  World world;
  world.Append({"a", "b"});
  const std::string running = "eventlog_connector_running{connector=\"sink\"}";
  {
    Connector connector = world.Start();
    REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    Samples samples = PrometheusReader::Read(PrometheusText(world.log));
    CHECK(samples.at(running) == 1);
    CHECK(samples.at("eventlog_connector_records_total{connector=\"sink\"}") == 2);
    CHECK(samples.at("eventlog_connector_dead_letters_total{connector=\"sink\"}") == 0);

    world.target.fault = [](std::string_view, bool) { return absl::UnavailableError("away"); };
    world.Append({"c"});
    world.BlockingError(&connector);
    samples = PrometheusReader::Read(PrometheusText(world.log));
    CHECK(samples.at(running) == 0);
  }
  CHECK(!PrometheusReader::Read(PrometheusText(world.log)).contains(running));
}

TEST_CASE("a sink retries an error with exponential backoff until it succeeds") {
  World world;
  world.Append({"a"});
  std::vector<absl::Duration> tries;
  world.target.fault = [&](std::string_view call, bool done) {
    if (call != "Put" || done) return absl::OkStatus();
    tries.push_back(world.clock.Monotonic());
    return tries.size() < 10 ? absl::UnavailableError("away") : absl::OkStatus();
  };
  Connector connector = world.Start();
  CHECK_THAT(world.BlockingError(&connector), Contains("away"));
  const ConnectorDescription retrying = connector.Describe();
  CHECK(retrying.error == absl::UnavailableError("away"));
  CHECK(retrying.lag == 1);
  REQUIRE(connector.CatchUp(absl::Hours(1)) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"a"});
  REQUIRE(tries.size() == 10);
  CHECK(tries[1] - tries[0] == absl::Seconds(1));
  CHECK(tries[2] == tries[1]);  // CatchUp does not wait for the backoff to end
  CHECK(tries[3] - tries[2] == absl::Seconds(4));
  CHECK(tries[8] - tries[7] == absl::Minutes(1));
  CHECK(tries[9] - tries[8] == absl::Minutes(1));
}

TEST_CASE("a sink caps its retry backoff at 8 seconds if the target returns OutOfRange") {
  World world;
  world.Append({"a"});
  std::vector<absl::Duration> tries;
  world.target.fault = [&](std::string_view call, bool done) {
    if (call != "Put" || done) return absl::OkStatus();
    tries.push_back(world.clock.Monotonic());
    return tries.size() < 10 ? absl::OutOfRangeError("no partition") : absl::OkStatus();
  };
  Connector connector = world.Start();
  REQUIRE(connector.CatchUp(absl::Hours(1)) == absl::OkStatus());
  REQUIRE(tries.size() == 10);
  CHECK(tries[9] - tries[8] == absl::Seconds(8));
}

TEST_CASE("a rejected record blocks the sink after all earlier records are stored") {
  World world;
  world.Append({"1", "2", "3", "bad", "4"});
  Connector connector = world.Start();
  CHECK_THAT(world.BlockingError(&connector),
             Contains("the target rejected orders-0 offset 3: no such value"));
  CHECK(world.target.Values() == Strings{"1", "2", "3"});
  world.target.refused = "none";
  CHECK(connector.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1", "2", "3", "bad", "4"});
}

TEST_CASE("a rejected record goes to the dead-letter topic if one is configured") {
  World world;
  REQUIRE(world.topic
              .Append({.key = "k",
                       .value = "bad",
                       .headers = {{"h", "1"}},
                       .timestamp = absl::FromUnixSeconds(7)})
              .ok());
  world.Append({"1", "2", "3", "bad"});
  Connector connector = world.Start({.topics = {"*"}, .dead_letter_topic = "refused"});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1", "2", "3"});
  CHECK(connector.Describe().dead_letters == 2);
  CHECK(connector.Describe().lag == 0);
  CHECK(connector.Describe().records == 3);
  auto refused = world.log.NewConsumer({.topics = {"refused"}});
  ConsumerRecords records;
  REQUIRE(refused->Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 2);
  const RecordView& record = records[0];
  CHECK(record.key() == "k");
  CHECK(record.timestamp() == absl::FromUnixSeconds(7));
  CHECK(record.headers().Last("h") == "1");
  CHECK(record.headers().Last("__dlq.errors.topic") == "orders");
  CHECK(record.headers().Last("__dlq.errors.partition") == "0");
  CHECK(record.headers().Last("__dlq.errors.offset") == "0");
  CHECK(record.headers().Last("__dlq.errors.group") == "sink");
  CHECK(record.headers().Last("__dlq.errors.message") == "no such value");
  CHECK(records[1].headers().Last("__dlq.errors.offset") == "4");
}

TEST_CASE("a sink stops dead-lettering after 1000 consecutive rejections") {
  World world;
  const Topic other = *world.log.OpenTopic("other");
  for (int i = 0; i < 600; ++i) {
    world.Append({"bad", "bad"});
    REQUIRE(other.Append({.value = "good"}).ok());  // does not reset the first topic's count
  }
  const ConnectorOptions options = {.topics = {"orders", "other"}, .dead_letter_topic = "refused"};
  Connector connector = world.Start(options);
  CHECK_THAT(
      world.BlockingError(&connector),
      Contains(
          "the target has rejected 1000 consecutive records of topic orders, which suggests a "
          "problem with the target, so orders-0 offset 1000 is not dead-lettered: no such value"));
  CHECK(connector.Describe().dead_letters == 1000);
  CHECK_THAT(world.BlockingError(&connector), Contains("offset 1000"));  // it remains blocked

  SECTION("the sink resumes when the target is repaired") {
    world.target.refused = "worse";
    CHECK(connector.CatchUp(absl::Minutes(2)) == absl::OkStatus());
    CHECK(connector.Describe().dead_letters == 1000);
    world.Append({"worse", "good"});
    CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    CHECK(connector.Describe().dead_letters == 1001);
  }
  SECTION("restarting the connector resets the limit") {
    REQUIRE(connector.Close().ok());
    connector = world.Start(options);
    CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    CHECK(connector.Describe().dead_letters == 200);
  }
}

TEST_CASE("the observer receives one event for each connector outage") {
  ManualClock clock;
  std::vector<std::string> events;
  Connector connector;
  const auto note = [&](const LogEvent& event) {
    if (event.kind != LogEvent::Kind::kConnectorError) return;
    events.emplace_back(event.message);
    CHECK(ReasonOf(connector.Close()) == ErrorReason::kInCallback);
  };
  Log log = *Log::Open({.memory = true, .clock = &clock, .observer = note});
  Target target;
  bool is_away = true;
  target.fault = [&](std::string_view, bool) {
    return is_away ? absl::UnavailableError("away") : absl::OkStatus();
  };
  connector = *Connector::Start(log, std::make_unique<TargetTask>(&target),
                                {.name = "sink", .topics = {"orders"}});
  CHECK(!connector.CatchUp(absl::Minutes(1)).ok());  // a missing topic is not reported as an error
  CHECK(events.empty());
  const Topic topic = *log.OpenTopic("orders");
  for (int i = 1; i <= 2; ++i) {
    is_away = true;
    REQUIRE(topic.Append({.value = "v"}).ok());
    CHECK(!connector.CatchUp(absl::Hours(1)).ok());
    is_away = false;
    CHECK(connector.CatchUp(absl::Hours(1)).ok());
    CHECK(events == Strings(static_cast<std::size_t>(i), "connector sink: away"));
  }
}

TEST_CASE("a record of the maximum size can become a dead letter") {
  World world;
  world.target.refused = std::string((1 << 20) - 60, 'x');
  world.Append({world.target.refused});
  Connector connector = world.Start({.dead_letter_topic = "refused"});
  CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(connector.Describe().dead_letters == 1);
}

TEST_CASE("a transform changes and drops records") {
  World world;
  world.target.offsets.emplace();
  world.Append({"a1", "b2", "a3", "b4"});
  const auto only_a = [](Record& record) {
    const bool keeps = record.value->starts_with("a");
    record.value = record.value->substr(1);
    return keeps;
  };
  Connector connector = world.Start({.transform = only_a});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1", "3"});
  const auto& offset = world.target.offsets->at({"orders", 0});
  CHECK(offset.offset == 4);
  CHECK(offset.leader_epoch >= 0);
  CHECK(offset.metadata == world.log.DescribeTopic("orders")->topic_id);
  world.Append({"b5"});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.offsets->at({"orders", 0}).offset == 5);
}

TEST_CASE("a restarted sink resumes after the last record that its target has stored") {
  World world;
  const bool keeps_offsets = GENERATE(true, false);
  if (keeps_offsets) world.target.offsets.emplace();
  world.Append({"1", "2"});
  REQUIRE(world.Start().CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  world.Append({"3"});
  REQUIRE(world.Start().CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1", "2", "3"});
  CHECK(world.log.CommittedOffsets("sink")->back().offset == 3);

  REQUIRE(world.log.AlterOffsets("sink", {{"orders", 0, 3}}).ok());
  if (keeps_offsets) {
    REQUIRE(world.log.AlterOffsets("sink", {{"orders", 0, 1}}).ok());
    Connector connector = world.Start();
    REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
    CHECK(connector.Describe().lag == 0);  // the target's offsets were copied to the group again
  }

  world.target.rows.clear();  // the target has lost everything
  if (keeps_offsets) world.target.offsets->clear();
  REQUIRE(world.Start().CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == (keeps_offsets ? Strings{"1", "2", "3"} : Strings{}));
}

TEST_CASE("a sink blocks with an error if its target's offset is beyond the end of the log") {
  World world;
  world.target.offsets.emplace();
  world.Append({"1", "2"});
  auto& offset = (*world.target.offsets)[{"orders", 0}];
  offset = {.topic = "orders", .offset = 5};
  Connector connector = world.Start();
  CHECK_THAT(world.BlockingError(&connector),
             Contains("offset 5 is not between log start 0 and high watermark 2; to resume at "
                      "offset 2, store that offset in the sink's target system"));
  world.Append({"3"});
  offset.offset = 2;
  CHECK(connector.CatchUp(absl::Minutes(1)) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"3"});
}

TEST_CASE("a sink fails instead of skipping new records whose offsets a restored log has reused",
          "[not-leader]") {
  const TempDir directory;
  ManualClock clock;
  Target target;
  target.offsets.emplace();
  const auto open = [&](const std::string& name) {
    return *Log::Open({.directory = directory / name, .clock = &clock});
  };
  const auto start = [&](Log* log) {
    return *Connector::Start(*log, std::make_unique<TargetTask>(&target),
                             {.name = "sink", .topics = {"orders"}});
  };
  {
    Log log = open("log");
    const Topic orders = *log.OpenTopic("orders");
    REQUIRE(orders.Append({.value = "1"}).ok());
    REQUIRE(log.Backup(directory / "backup").ok());
    REQUIRE(orders.Append({.value = "lost"}).ok());
    REQUIRE(start(&log).CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  }
  REQUIRE(Log::Restore(directory / "backup", directory / "restored").ok());
  Log log = open("restored");
  const Topic orders = *log.OpenTopic("orders");
  for (const char* const value : {"2", "3"}) REQUIRE(orders.Append({.value = value}).ok());
  Connector connector = start(&log);
  const absl::Status late = connector.CatchUp(absl::Seconds(1));
  CHECK_THAT(std::string(late.message()), Contains("the log was truncated at offset 1"));
  target.offsets->at({"orders", 0}) = {.topic = "orders", .offset = 1};
  CHECK(connector.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(target.Values() == Strings{"1", "lost", "2", "3"});
}

TEST_CASE("records that expired before delivery to a sink are not skipped silently") {
  World world;
  world.Append({"1", "2", "3"});
  REQUIRE(world.log.AlterOffsets("sink", {{"orders", 0, 1}}).ok());
  REQUIRE(world.topic.DeleteRecords(0, 2).ok());
  {
    Connector connector = world.Start();
    CHECK_THAT(
        world.BlockingError(&connector),
        Contains("to resume at offset 2, close the connector and reset its group to that offset"));
  }
  REQUIRE(world.log.AlterOffsets("sink", {{"orders", 0, 2}}).ok());
  CHECK(world.Start().CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"3"});
}

TEST_CASE("a stopped sink holds the records of every topic that it subscribes to") {
  World world;
  REQUIRE(world.Start({.topics = {"order*"}, .dead_letter_topic = "orders.dead"})
              .CatchUp(absl::ZeroDuration())
              .ok());
  const Topic later = *world.log.OpenTopic("orders.later", {.retention = absl::Hours(1)});
  const Topic dead = *world.log.OpenTopic("orders.dead", {.retention = absl::Hours(1)});
  for (const Topic& topic : {later, dead}) REQUIRE(topic.Append({.value = "1"}).ok());
  const auto pass_60_days = [&world] {
    world.clock.Advance(absl::Hours(60 * 24));
    REQUIRE(world.log.RunMaintenance().ok());
  };
  pass_60_days();
  CHECK(dead.GetWatermarks(0)->log_start_offset == 1);
  CHECK(world.Start({.topics = {"order*"}}).CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1"});
  pass_60_days();
  CHECK(later.GetWatermarks(0)->log_start_offset == 1);
}

TEST_CASE("a sink detects that its topic was deleted and recreated") {
  World world;
  const bool keeps_offsets = GENERATE(true, false);
  const bool restarts = GENERATE(true, false);
  if (keeps_offsets) world.target.offsets.emplace();
  world.Append({"old"});
  Connector connector = world.Start();
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  if (restarts) REQUIRE(connector.Close().ok());
  REQUIRE(world.log.DeleteTopic("orders").ok());
  if (!restarts) CHECK_THAT(world.BlockingError(&connector), Contains("orders"));
  world.topic = *world.log.OpenTopic("orders");
  world.Append({"new 1", "new 2"});
  if (restarts) connector = world.Start();
  CHECK_THAT(world.BlockingError(&connector), Contains("topic orders was deleted and recreated"));
  CHECK(world.target.Values() == Strings{"old"});
  if (keeps_offsets) {
    world.target.offsets->clear();
  } else {
    REQUIRE(connector.Close().ok());
    REQUIRE(world.log.AlterOffsets("sink", {{"orders", 0, 0}}).ok());
    connector = world.Start();
  }
  CHECK(connector.CatchUp(absl::Minutes(2)) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"old", "new 1", "new 2"});
}

TEST_CASE("a running sink detects that a topic matching its pattern was recreated") {
  World world;
  if (GENERATE(true, false)) world.target.offsets.emplace();
  world.Append({"old 1", "old 2"});
  Connector connector = world.Start({.topics = {"ord*"}});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  REQUIRE(world.log.DeleteTopic("orders").ok());
  world.topic = *world.log.OpenTopic("orders");
  world.Append({"new"});
  CHECK_THAT(world.BlockingError(&connector), Contains("topic orders was deleted and recreated"));
  CHECK(world.target.Values() == Strings{"old 1", "old 2"});
}

TEST_CASE("a sink waits for a topic that does not exist yet") {
  World world;
  Connector connector = world.Start({.topics = {"later"}});
  CHECK_THAT(world.BlockingError(&connector), Contains("later"));
  REQUIRE(connector.CatchUp(absl::Hours(1)).ok() == false);
  REQUIRE(world.log.OpenTopic("later")->Append({.value = "1"}).ok());
  CHECK(connector.CatchUp(absl::Seconds(2)) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1"});
}

TEST_CASE("a topic that does not exist yet does not block a sink's other topics") {
  World world;
  if (GENERATE(false, true)) world.target.offsets.emplace();
  REQUIRE(world.topic.Append({.value = "1"}).ok());
  Connector connector = world.Start({.topics = {"later", "orders"}});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK_THAT(connector.Describe().warning, Contains("do not exist yet: later"));
  REQUIRE(world.log.OpenTopic("later")->Append({.value = "2"}).ok());
  CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values() == Strings{"1", "2"});
}

TEST_CASE("a sink picks up topics and partitions that are added later") {
  World world;
  world.target.offsets.emplace();
  Connector connector = world.Start({.topics = {"ord*"}});
  REQUIRE(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  REQUIRE(world.log.AlterTopic("orders", {.partitions = 2}).ok());
  REQUIRE(world.topic.Append({.value = "1", .partition = 1}).ok());
  REQUIRE(world.log.OpenTopic("ordinary")->Append({.value = "2"}).ok());
  CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());
  CHECK(world.target.Values().size() == 2);
  CHECK(connector.Describe().lag == 0);
}

// A sink that buffers records until it has three or is flushed.
class Buffering : public TargetTask {
 public:
  explicit Buffering(Target* target) : TargetTask(target), target_(target) {}
  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    buffer_.insert(buffer_.end(), records.begin(), records.end());
    return buffer_.size() < 3 ? absl::OkStatus() : Flush();
  }
  absl::Status PreCommit(std::vector<TopicPartitionOffset>* offsets) override {
    if (!buffer_.empty()) offsets->front().offset = buffer_.front().offset;
    return absl::OkStatus();
  }
  absl::Status Flush() override {
    target_->rows.insert(target_->rows.end(), buffer_.begin(), buffer_.end());
    buffer_.clear();
    return absl::OkStatus();
  }
  void Stop() override { buffer_.clear(); }

 private:
  Target* const target_;
  std::vector<Record> buffer_;
};

TEST_CASE("CatchUp flushes a buffering sink and commits its offsets") {
  World world;
  world.Append({"1", "2", "3", "4", "5"});
  const auto start = [&] {
    return *Connector::Start(world.log, std::make_unique<Buffering>(&world.target),
                             {.name = "sink", .topics = {"orders"}, .max_poll_records = 1});
  };
  Connector connector = start();
  CHECK(connector.CatchUp(absl::ZeroDuration()) == absl::OkStatus());  // flushes
  CHECK(world.target.Values() == Strings{"1", "2", "3", "4", "5"});
  CHECK(world.log.CommittedOffsets("sink")->back().offset == 5);
  CHECK(connector.Describe().lag == 0);
}

TEST_CASE("only one connector with a given name runs at a time") {
  World world;
  Connector connector = world.Start();
  const auto start = [&] {
    return Connector::Start(world.log, std::make_unique<TargetTask>(&world.target),
                            {.name = "sink", .topics = {"orders"}})
        .status();
  };
  CHECK(ReasonOf(start()) == ErrorReason::kGroupActive);
  REQUIRE(connector.Close().ok());
  CHECK(start() == absl::OkStatus());
}

TEST_CASE("invalid sink options are rejected") {
  World world;
  REQUIRE(world.log.CreateTopic("compact", {.cleanup_policy = CleanupPolicy::kCompact}).ok());
  const auto start = [&](const ConnectorOptions& options) {
    const auto started =
        Connector::Start(world.log, std::make_unique<TargetTask>(&world.target), options);
    CHECK(absl::IsInvalidArgument(started.status()));
    return std::string(started.status().message());
  };
  CHECK_THAT(start({}), Contains("name must not be empty; the option 'topics' must not be empty"));
  CHECK_THAT(start({.name = "s",
                    .topics = {"orders"},
                    .retry_backoff = absl::ZeroDuration(),
                    .max_poll_records = 0}),
             Contains("retry_backoff must be 1 ms to 1 min; max_poll_records must be"));
  CHECK_THAT(start({.name = "s", .topics = {"orders"}, .dead_letter_topic = "orders"}),
             Contains("must not be listed in the option 'topics'"));
  CHECK_THAT(start({.name = "s", .topics = {"orders"}, .dead_letter_topic = "compact"}),
             Contains("must not be a compacted topic"));
  CHECK_THAT(start({.name = "s", .topics = {"orders"}, .dead_letter_topic = "a/b"}),
             Contains("a/b"));
  CHECK_THAT(start({.name = "s", .topics = {"a/b"}}), Contains("a/b"));
}

TEST_CASE("a standby does nothing until the other connector is closed") {
  World world;
  world.Append({"a"});
  Connector active = world.Start({.standby = true});
  Connector standby = world.Start({.standby = true});
  CHECK(standby.Describe().state == State::kFollowing);
  CHECK(ReasonOf(standby.CatchUp(absl::Seconds(1))) == ErrorReason::kTimedOut);
  REQUIRE(active.CatchUp(absl::Seconds(1)).ok());
  world.Append({"b"});
  REQUIRE(active.Close().ok());
  REQUIRE(standby.CatchUp(absl::Seconds(1)) == absl::OkStatus());
  CHECK(standby.Describe().state == State::kRunning);
  CHECK(world.target.Values() == Strings{"a", "b"});
}

}  // namespace
}  // namespace eventlog::test
