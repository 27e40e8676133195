#include "eventlog/consumer.h"

#include <string>
#include <utility>

#include "base/error.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/compaction.h"
#include "support/polling.h"

namespace eventlog {
namespace {

struct Member {
  Member() {
    log = *Log::Open({.memory = true});
    topic = *log.OpenTopic("t", {.partitions = 2});
    for (int32_t i = 0; i < 10; ++i) {
      REQUIRE(topic.Append({.value = std::to_string(i), .partition = i % 2}).ok());
    }
    consumer = *log.NewConsumer({.group = "g", .topics = {"t"}});
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
  }
  Log log;
  Topic topic;
  Consumer consumer;
  ConsumerRecords records;
};

TEST_CASE("Commit stores the consumer's positions and their leader epochs", "[client]") {
  Member member;
  REQUIRE(member.consumer.Commit().ok());
  const auto committed = member.consumer.Committed();
  REQUIRE(committed->size() == 2);
  CHECK((*committed)[0].offset == 5);
  CHECK((*committed)[1].offset == 5);
  CHECK((*committed)[0].leader_epoch == member.records[0].leader_epoch());
  CHECK(member.consumer.GroupMetadata().group == "g");
}

TEST_CASE("committing a record commits the next offset of its partition only", "[client]") {
  Member member;
  REQUIRE(member.consumer.Commit(member.records[1]).ok());
  const auto committed = member.consumer.Committed();
  REQUIRE(committed->size() == 1);
  CHECK(committed->front().partition == member.records[1].partition());
  CHECK(committed->front().offset == member.records[1].offset() + 1);
}

TEST_CASE("Commit stores explicit offsets with their metadata, atomically", "[client]") {
  Member member;
  const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 3, 0, "three"},
                                                     {"t", 1, 4, 0, "four"}};
  REQUIRE(member.consumer.Commit(offsets).ok());
  CHECK(*member.consumer.Committed() == offsets);
  // One invalid offset fails the whole commit.
  CHECK_FALSE(member.consumer.Commit({{"t", 0, 5, 0, ""}, {"t", 9, 5, 0, ""}}).ok());
  CHECK(*member.consumer.Committed() == offsets);
}

TEST_CASE("a moved Consumer keeps its positions", "[client]") {
  Member member;
  Consumer moved = std::move(member.consumer);
  CHECK(*moved.Position({"t", 0}) == 5);
  member.consumer = std::move(moved);
  CHECK(member.consumer.Commit().ok());
}

TEST_CASE("move-assigning to a Consumer closes the old consumer", "[client]") {
  Member member;
  member.consumer = Consumer();
  CHECK(member.log.NewConsumer({.group = "g", .topics = {"t"}}).ok());
  CHECK(ReasonOf(member.consumer.Poll(absl::ZeroDuration(), &member.records)) ==
        ErrorReason::kClosed);
  CHECK(member.records.empty());
}

// A compacted topic that keeps no records below offset 500, and every 100th compacted record above.
struct Compacted {
  Compacted() {
    Open();
    for (int64_t i = 0; i < kRecords; ++i) {
      REQUIRE(topic.Append({.value = std::string(400, '.'), .timestamp = absl::FromUnixMillis(i)})
                  .ok());
    }
    REQUIRE(log.Close().ok());
    const std::string directory = "log/segments/1-0";
    end = internal::FindSegments(*disk.List(directory)).names.back().base_offset;
    REQUIRE(test::CompactClosed(&disk, directory, [](int64_t offset) {
              return offset < 500 || offset % 100 != 0;
            }).ok());
    Open();
  }
  void Open() {
    log = *Log::Open({.directory = "log", .background_thread = false, .file_system = &disk});
    topic = *log.OpenTopic(
        "t",
        {.durability = Durability::kProcess, .segment_bytes = 64 << 10, .batch_bytes = 4 << 10});
  }
  static constexpr int64_t kRecords = 2000;
  MemoryFileSystem disk;
  int64_t end = 0;  // end of the compacted range
  Log log;
  Topic topic;
};

TEST_CASE("a consumer skips the offset gaps left by compaction", "[client]") {
  Compacted compacted;
  REQUIRE(compacted.end > 1000);
  const TopicPartition place = {"t", 0};
  Consumer consumer = *compacted.log.NewConsumer({.group = "g", .topics = {"t"}});
  std::vector<int64_t> offsets;
  test::Drain(consumer, [&](const RecordView& record) { offsets.push_back(record.offset()); });
  std::vector<int64_t> expected;
  for (int64_t i = 500; i < Compacted::kRecords; ++i) {
    if (i >= compacted.end || i % 100 == 0) expected.push_back(i);
  }
  CHECK(offsets == expected);
  CHECK(consumer.Position(place).value() == Compacted::kRecords);
  // An offset without a record is still a valid position.
  REQUIRE(consumer.Seek(OffsetSpec::At(701)).ok());
  REQUIRE(consumer.Commit().ok());
  REQUIRE(consumer.Seek(OffsetSpec::Committed()).ok());
  CHECK(consumer.Position(place).value() == 701);
  CHECK(test::MustPoll(consumer)[0].offset() == 800);
  REQUIRE(consumer.Seek(OffsetSpec::ForTimestamp(absl::FromUnixMillis(701))).ok());
  CHECK(consumer.Position(place).value() == 800);
}

}  // namespace
}  // namespace eventlog
