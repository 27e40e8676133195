// Golden files of the internal topics whose format Kafka Streams does not define. Each file holds
// the records of a topic: the timestamp, key and value of each, preceded by their sizes. The files
// must always remain readable, and the current code must reproduce them.
#include "support/golden.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "eventlog/testing/manual_clock.h"
#include "streams/plan.h"
#include "streams/program.h"
#include "streams/staging_topic.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;

constexpr const char* kStaging = "app-__staging-changelog";
constexpr const char* kUnmatched = "app-join-outer-shared-join-store-changelog";

// A log with the lowest max_record_bytes, so that small inputs cause fragments and overflow
// entries.
struct GoldenLog {
  GoldenLog() {
    for (const char* topic : {"left", "right", "out"}) REQUIRE(log.OpenTopic(topic).ok());
  }
  void Run(const StreamsBuilder& topology) {
    auto streams = Streams::Start(log, topology, options);
    REQUIRE(streams.status() == absl::OkStatus());
    REQUIRE(streams->CatchUp() == absl::OkStatus());
  }
  void Append(const char* topic, const ProducerRecord& record) {
    REQUIRE(log.OpenTopic(topic)->Append(record).status() == absl::OkStatus());
  }
  // Returns all records of a topic that fit in one Poll.
  ConsumerRecords Read(const char* topic) {
    ConsumerRecords records;
    REQUIRE(log.NewConsumer({.topics = {topic}})->Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(records.caught_up());
    return records;
  }
  Text Save(const char* topic) {
    Text file;
    for (const RecordView& record : Read(topic)) {
      serde_internal::AppendMember(ToBytes(absl::ToUnixMillis(record.timestamp())), &file);
      serde_internal::AppendMember(record.key(), &file);
      serde_internal::AppendMember(record.value(), &file);
    }
    return file;
  }
  void Load(const char* topic, const Text& file) {
    std::string_view rest = file;
    const auto field = [&rest] {
      const auto member = serde_internal::TakeMember(&rest);
      REQUIRE((member.ok() && member->has_value()));
      return **member;
    };
    while (!rest.empty()) {
      const absl::Time time = absl::FromUnixMillis(*Serde<int64_t>::Deserialize(field()));
      const std::string_view key = field();
      Append(topic, {.key = key, .value = field(), .timestamp = time});
    }
  }

  ManualClock clock;
  Log log = OpenLog({.memory = true, .max_record_bytes = 1024, .clock = &clock});
  const StreamsOptions options = {.application_id = "app"};
};

Text LongValue(char letter) { return Text(400, letter); }

// Topic IDs are random, so the golden file contains this text in place of the ID of "out".
Text PlaceholderFor(const Text& topic_id) { return Text(topic_id.size(), '#'); }

TEST_CASE("the staging topic is written as in its golden file", "[format]") {
  GoldenLog run;
  const Topic out = *run.log.OpenTopic("out");
  const streams_internal::Topology topology;
  const streams_internal::Program program = {topology, run.options, &run.log, run.log.options()};
  const auto produce = [&](streams_internal::RecordSink sink) {
    sink(out, {.key = "a",
               .value = LongValue('a'),
               .headers = {{"h", "1"}, {"null", nullptr}},
               .timestamp = At(7)});
    sink(out, {.value = LongValue('b')});
    sink(out, {.key = "deleted", .timestamp = At(8), .partition = 0});
    sink(out, {.key = "", .value = LongValue('c'), .timestamp = At(9)});
  };
  REQUIRE(streams_internal::StagingTopic(program).Commit(produce, {.group = "app"}, {}) ==
          absl::OkStatus());
  const Text id = run.log.DescribeTopic("out")->topic_id;
  const Text encoded = absl::StrReplaceAll(run.Save(kStaging), {{id, PlaceholderFor(id)}});
  CHECK((Golden("streams_staging_topic", encoded) == encoded));
}

TEST_CASE("the golden staging topic stays readable", "[format]") {
  GoldenLog run;
  const Text id = run.log.DescribeTopic("out")->topic_id;
  run.Load(kStaging,
           absl::StrReplaceAll(OldGolden("streams_staging_topic", 1), {{PlaceholderFor(id), id}}));
  StreamsBuilder builder;
  builder.Stream<Text, Text>("left");
  run.clock.SetWall(At(1'000'000'000));
  run.Run(builder);
  Lines published;
  for (const RecordView& record : run.Read("out")) {
    Text& line = published.emplace_back(record.has_key() ? record.key() : "null");
    line.append("=").append(record.is_tombstone() ? "null" : record.value());
    line.append("@").append(TextOf(absl::ToUnixSeconds(record.timestamp())));
    for (const Header& header : record.headers()) {
      line.append(" ").append(header.key).append(":");
      line.append(header.value.is_null() ? "null" : header.value.view());
    }
  }
  CHECK(published == Lines{"a=" + LongValue('a') + "@7 h:1 null:null",
                           "null=" + LongValue('b') + "@1000000000", "deleted=null@8",
                           "=" + LongValue('c') + "@9"});
}

TEST_CASE("a shortened name of a staging topic never changes", "[format]") {
  CHECK(streams_internal::StagingTopicOf(Text(229, 'a')) ==
        Text(229, 'a') + "-__staging-changelog");
  CHECK(streams_internal::StagingTopicOf(Text(230, 'a')) ==
        Text(200, 'a') + "-d0fc9c512e1bce89-__staging-changelog");
  CHECK(streams_internal::StagingTopicOf("__my app") ==
        "-_my_app-51fa2431088110b7-__staging-changelog");
}

StreamsBuilder GoldenJoin() {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("left")
      .OuterJoin(builder.Stream<Text, Text>("right"), {absl::Seconds(1), absl::Seconds(1)}, "join",
                 OuterBoth)
      .To("out");
  return builder;
}

// Each side has a list of two records and two overflow entries.
TEST_CASE("the unmatched records of a join are written as in their golden file", "[format]") {
  GoldenLog run;
  for (const char* side : {"left", "right"}) {
    for (const char letter : {'a', 'b', 'c', 'd'}) {
      run.Append(side, {.key = side, .value = LongValue(letter), .timestamp = At(100)});
    }
    run.Run(GoldenJoin());
  }
  const Text encoded = run.Save(kUnmatched);
  CHECK((Golden("streams_join_overflow", encoded) == encoded));
}

TEST_CASE("the golden overflow entries of a join stay readable", "[format]") {
  GoldenLog run;
  run.Load(kUnmatched, OldGolden("streams_join_overflow", 1));
  run.Append("left", {.key = "other", .value = "v", .timestamp = At(200)});
  run.Run(GoldenJoin());
  Lines left, right;
  for (const RecordView& record : run.Read("out")) {
    REQUIRE((record.key() == "left" || record.key() == "right"));
    CHECK(record.timestamp() == At(100));
    (record.key() == "left" ? left : right).emplace_back(record.value());
  }
  Lines expected_left, expected_right;
  for (const char letter : {'a', 'b', 'c', 'd'}) {
    expected_left.push_back(Both(LongValue(letter), "none"));
    expected_right.push_back(Both("none", LongValue(letter)));
  }
  CHECK(left == expected_left);
  CHECK(right == expected_right);
}

}  // namespace
}  // namespace eventlog::test
