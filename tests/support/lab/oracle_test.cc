// Tests that the oracle detects violations, by giving it facts that contradict the log.
#include "support/lab/oracle.h"

#include <string>

#include "support/catch.h"
#include "support/lab/labelled_record.h"

namespace eventlog::test {
namespace {

const TopicPartition kPlace = {"t", 0};
const absl::Duration kNow = absl::Hours(1);

// A log with the records "0", "1", "2" in t-0, and an oracle that knows about them.
struct World {
  World() {
    log = *Log::Open({.memory = true});
    topic = *log.CreateTopic("t");
    oracle.Learn({.kind = Fact::Kind::kTopicTried, .disk = true, .place = kPlace, .number = 1});
    oracle.Learn({.kind = Fact::Kind::kTopicMade, .place = kPlace});
    for (const char* value : {"0", "1", "2"}) Append(value);
  }
  void Append(const std::string& value) {
    Try(value);
    const auto at = topic.Append({.value = value});
    REQUIRE(at.ok());
    Acknowledge(value, at->offset);
  }
  void Try(const std::string& value, int64_t write = 0) {
    oracle.Learn(
        {.kind = Fact::Kind::kAppendTried, .place = kPlace, .value = value, .number = write});
  }
  void Acknowledge(const std::string& value, int64_t offset) {
    oracle.Learn({.kind = Fact::Kind::kAppended,
                  .place = kPlace,
                  .value = value,
                  .offset = offset,
                  .at = kNow});
  }
  void Learn(Fact::Kind kind, int64_t offset) {
    oracle.Learn({.kind = kind, .place = kPlace, .offset = offset});
  }
  void Commit(int64_t offset, bool disk, int64_t write = 0) {
    oracle.Learn({.kind = Fact::Kind::kCommitTried,
                  .disk = disk,
                  .place = kPlace,
                  .group = "g",
                  .offset = offset,
                  .number = write});
    oracle.Learn({.kind = Fact::Kind::kCommitted, .place = kPlace, .group = "g", .offset = offset});
  }
  std::string Verify(Crash crash = Crash::kPowerLoss) { return oracle.Verify(&log, crash, kNow); }

  Log log;
  Topic topic;
  Oracle oracle;
};

using Catch::Contains;

TEST_CASE("the test oracle accepts a log that matches the recorded operations", "[lab]") {
  World world;
  CHECK(world.Verify().empty());
  world.Append("3");
  CHECK(world.Verify(Crash::kNone).empty());
  CHECK(world.oracle.records_verified() == 7);
}

TEST_CASE("the oracle detects the loss of a record that was acknowledged or read", "[lab]") {
  World world;
  world.Try("3");
  const bool read = GENERATE(false, true);
  world.oracle.Learn({.kind = read ? Fact::Kind::kRead : Fact::Kind::kAppended,
                      .place = kPlace,
                      .value = "3",
                      .offset = 3});
  CHECK_THAT(world.Verify(), Contains("lost record 3 at offset 3"));
}

TEST_CASE("the oracle allows the loss of an unacknowledged record", "[lab]") {
  World world;
  world.Try("3");
  CHECK(world.Verify().empty());
}

TEST_CASE("the oracle detects a record that the application never appended", "[lab]") {
  World world;
  REQUIRE(world.topic.Append({.value = "nobody's"}).ok());
  CHECK_THAT(world.Verify(), Contains("nobody's at offset 3 is a phantom or a duplicate"));
}

TEST_CASE("the oracle detects a key, timestamp or header that contradicts the record's label",
          "[lab]") {
  const std::string value = LabelledValue(5, absl::FromUnixSeconds(1), 0);
  const LabelledRecord labelled(value, 0);
  ProducerRecord record = labelled.view();
  const auto verify = [&] {
    World world;
    world.Try(value);
    REQUIRE(world.topic.Append(record).ok());
    return world.Verify();
  };
  REQUIRE(verify().empty());
  SECTION("key") {
    record.key = "another";
    CHECK_THAT(verify(), Contains("0000000000005 has the key 'another' instead of 'key 005'"));
    record.key = {};
    CHECK_THAT(verify(), Contains("has the key '' instead of"));
  }
  SECTION("timestamp") {
    record.timestamp = absl::FromUnixSeconds(2);
    CHECK_THAT(verify(), Contains("has the timestamp"));
  }
  SECTION("headers") {
    record.headers = {};
    CHECK_THAT(verify(), Contains("has the wrong headers"));
  }
}

TEST_CASE("the oracle detects a duplicated record", "[lab]") {
  World world;
  REQUIRE(world.topic.Append({.value = "2"}).ok());
  CHECK_THAT(world.Verify(), Contains("a phantom or a duplicate"));
}

TEST_CASE("the oracle detects reordered records", "[lab]") {
  World world;
  world.Try("3");
  world.Try("4");
  REQUIRE(world.topic.Append({.value = "4"}).ok());
  REQUIRE(world.topic.Append({.value = "3"}).ok());
  CHECK_THAT(world.Verify(), Contains("4 at offset 3 appears before 3"));
}

TEST_CASE("the oracle detects an unacknowledged record that survives while an earlier one is lost",
          "[lab]") {
  World world;
  world.Try("3");
  world.Try("4");
  REQUIRE(world.topic.Append({.value = "4"}).ok());
  CHECK_THAT(world.Verify(), Contains("before 3"));
}

TEST_CASE("the oracle allows the record of a failed append to be present or missing", "[lab]") {
  World world;
  const bool there = GENERATE(false, true);
  world.Try("refused");
  world.Learn(Fact::Kind::kRefused, -1);
  if (there) REQUIRE(world.topic.Append({.value = "refused"}).ok());
  world.Append("3");
  CHECK(world.Verify().empty());
}

TEST_CASE("the oracle detects a rolled-back record that is still in the log", "[lab]") {
  World world;
  world.Try("undone");
  world.Learn(Fact::Kind::kUndone, -1);
  REQUIRE(world.topic.Append({.value = "undone"}).ok());
  CHECK_THAT(world.Verify(), Contains("a phantom or a duplicate"));
}

TEST_CASE("the oracle detects a record at a different offset than was acknowledged", "[lab]") {
  World world;
  world.Try("3");
  REQUIRE(world.topic.Append({.value = "3"}).ok());
  world.Acknowledge("3", 4);
  CHECK_THAT(world.Verify(), Contains("3 at offset 3 was previously at 4"));
}

TEST_CASE("the oracle detects a partial atomic write", "[lab]") {
  World world;
  world.Try("half", /*write=*/1);
  world.Try("other half", /*write=*/1);
  REQUIRE(world.topic.Append({.value = "half"}).ok());
  CHECK_THAT(world.Verify(), Contains("partial atomic write: 1 records exist and 1 are missing"));
}

TEST_CASE("the oracle detects a log that ends below a high watermark that a reader had seen",
          "[lab]") {
  World world;
  world.Try("3");
  world.Learn(Fact::Kind::kSeen, 3);
  CHECK(world.Verify().empty());
  world.Learn(Fact::Kind::kSeen, 4);
  const Crash crash = GENERATE(Crash::kNone, Crash::kKill, Crash::kPowerLoss);
  CHECK_THAT(world.Verify(crash),
             Contains("the high watermark 4 was visible, but the log ends at 3"));
}

TEST_CASE("the oracle allows power loss to lower the high watermark of a process topic", "[lab]") {
  World world;
  world.oracle.Learn({.kind = Fact::Kind::kTopicTried, .place = kPlace, .number = 1});
  world.Learn(Fact::Kind::kSeen, 4);
  const Crash crash = GENERATE(Crash::kKill, Crash::kPowerLoss);
  CHECK(world.Verify(crash).empty() == (crash == Crash::kPowerLoss));
}

TEST_CASE("the oracle detects an atomic write that kept only its records or only its offset",
          "[lab]") {
  World world;
  const bool records = GENERATE(false, true);
  world.Try("with an offset", /*write=*/1);
  world.oracle.Learn({.kind = Fact::Kind::kCommitTried,
                      .disk = true,
                      .place = kPlace,
                      .group = "g",
                      .offset = 2,
                      .number = 1});
  if (records) {
    REQUIRE(world.topic.Append({.value = "with an offset"}).ok());
    CHECK_THAT(world.Verify(), Contains("records of an atomic write without its offset 2"));
  } else {
    REQUIRE(world.log.AlterOffsets("g", {{.topic = "t", .partition = 0, .offset = 2}}).ok());
    CHECK_THAT(world.Verify(), Contains("the offset 2 of an atomic write without its records"));
  }
}

TEST_CASE("the oracle detects deleted records that reappear and records deleted by mistake",
          "[lab]") {
  World world;
  const bool back = GENERATE(false, true);
  if (back) {
    world.Learn(Fact::Kind::kDeleted, 2);
    CHECK_THAT(world.Verify(), Contains("the log start moved back to 0 from 2"));
  } else {
    world.Learn(Fact::Kind::kDeleteTried, 1);
    REQUIRE(world.topic.DeleteRecords(0, 2).ok());
    CHECK_THAT(world.Verify(), Contains("the log start 2 is beyond 1"));
  }
}

TEST_CASE("the oracle detects the loss of an acknowledged offset commit", "[lab]") {
  World world;
  world.Commit(2, /*disk=*/true);
  CHECK_THAT(world.Verify(), Contains("the committed offset is -1, although 2 was acknowledged"));
}

TEST_CASE("the oracle allows power loss, but not a kill, to drop a non-durable offset commit",
          "[lab]") {
  World world;
  const Crash crash = GENERATE(Crash::kKill, Crash::kPowerLoss);
  world.Commit(2, /*disk=*/false);
  CHECK(world.Verify(crash).empty() == (crash == Crash::kPowerLoss));
}

TEST_CASE("the oracle detects an offset that was never committed", "[lab]") {
  World world;
  world.Commit(2, /*disk=*/true);
  REQUIRE(world.log.AlterOffsets("g", {{.topic = "t", .partition = 0, .offset = 1}}).ok());
  CHECK_THAT(world.Verify(), Contains("the offset 1 was never committed"));
}

TEST_CASE("the oracle detects committed offsets of an unknown group", "[lab]") {
  World world;
  WriteBatch batch;
  batch.CommitOffsets({.group = "stranger"}, {{.topic = "t", .offset = 1}});
  REQUIRE(world.log.Write(batch).ok());
  CHECK_THAT(world.Verify(),
             Contains("group stranger of t-0: has an offset that was never committed"));
}

TEST_CASE("the oracle detects a consumer that silently skips records after committing too far",
          "[lab]") {
  World world;
  world.Commit(5, /*disk=*/true);
  // Commit without a leader epoch, so that a consumer gets no error once the log has regrown.
  REQUIRE(world.log.AlterOffsets("g", {{.topic = "t", .partition = 0, .offset = 5}}).ok());
  CHECK(world.Verify().empty());
  for (const char* value : {"3", "4", "5"}) world.Append(value);
  const bool deleted = GENERATE(false, true);
  if (deleted) {
    world.Learn(Fact::Kind::kDeleteTried, 5);
    REQUIRE(world.topic.DeleteRecords(0, 5).ok());
    CHECK(world.Verify().empty());  // the skipped records are deleted anyway
  } else {
    CHECK_THAT(
        world.Verify(),
        Contains("the offset 5 is ahead of the log, but a consumer that resumes from it gets"));
  }
}

TEST_CASE("the oracle detects missing topics and topics that were never created", "[lab]") {
  World world;
  const bool missing = GENERATE(false, true);
  if (missing) {
    REQUIRE(world.log.DeleteTopic("t").ok());
    CHECK_THAT(world.Verify(), Contains("missing topic t"));
  } else {
    REQUIRE(world.log.CreateTopic("nobodys").ok());
    CHECK_THAT(world.Verify(), Contains("topic nobodys was never created"));
  }
}

TEST_CASE("the oracle accepts either outcome of an interrupted topic creation or deletion",
          "[lab]") {
  World world;
  const bool deleted = GENERATE(false, true);
  world.oracle.Learn({.kind = Fact::Kind::kTopicDoomed, .place = kPlace});
  if (deleted) REQUIRE(world.log.DeleteTopic("t").ok());
  world.oracle.Learn(
      {.kind = Fact::Kind::kTopicTried, .disk = true, .place = {"new"}, .number = 2});
  const bool made = GENERATE(false, true);
  if (made) REQUIRE(world.log.CreateTopic("new", {.partitions = 2}).ok());
  CHECK(world.Verify().empty());
}

TEST_CASE("the oracle detects records that retention deleted too early", "[lab]") {
  World world;
  world.oracle.Learn({.kind = Fact::Kind::kTopicTried,
                      .disk = true,
                      .place = kPlace,
                      .number = 1,
                      .retention = absl::Minutes(1)});
  REQUIRE(world.topic.DeleteRecords(0, 2).ok());
  CHECK_THAT(world.Verify(), Contains("offset 0 was deleted early"));
}

}  // namespace
}  // namespace eventlog::test
