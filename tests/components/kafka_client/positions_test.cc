// Tests of the mirror's offset mapping and of its stored form.
#include "kafka_client/positions.h"

#include <limits>
#include <map>
#include <string>

#include "support/catch.h"

namespace eventlog::kafka_client {
namespace {

constexpr int64_t kNoneNeeded = std::numeric_limits<int64_t>::max();
const TopicPartition kOrders = {"orders", 2};

// A fake compacted topic.
class CompactedTopic {
 public:
  void Take(Positions* positions) {
    for (auto& [key, value] : positions->TakeChanges()) {
      if (value.has_value()) records_[key] = *value;
      if (!value.has_value()) records_.erase(key);
    }
  }
  Positions Read() const {
    Positions positions;
    for (const auto& [key, value] : records_) REQUIRE(positions.Read(key, value).ok());
    return positions;
  }
  std::size_t size() const { return records_.size(); }

 private:
  std::map<std::string, std::string> records_;
};

// Records that `count` consecutive records, starting at `offset`, were mirrored.
void Mirror(Positions* positions, int64_t offset, int64_t remote, int64_t count, int64_t needed) {
  for (int64_t i = 0; i < count; ++i) positions->Add(kOrders, offset + i, remote + i);
  positions->SetNext({.topic = "orders",
                      .partition = 2,
                      .offset = offset + count,
                      .leader_epoch = 7,
                      .metadata = "id"},
                     needed);
}

TEST_CASE("the mirror translates log offsets to cluster offsets") {
  Positions written;
  CompactedTopic kept;
  Mirror(&written, 10, 100, 5, 0);
  Mirror(&written, 15, 106, 5, 0);  // after a transaction marker
  Mirror(&written, 30, 112, 2, 0);  // after a gap of deleted records
  kept.Take(&written);
  for (const Positions& positions : {written, kept.Read()}) {
    const OffsetMapping& mapping = positions.mappings().at(kOrders);
    CHECK(mapping.Find(0) == 100);  // the first record
    CHECK(mapping.Find(10) == 100);
    CHECK(mapping.Find(14) == 104);
    CHECK(mapping.Find(15) == 106);
    CHECK(mapping.Find(19) == 110);
    CHECK(mapping.Find(20) == 112);
    CHECK(mapping.Find(31) == 113);
    CHECK(mapping.Find(32) == 114);  // the next record to be mirrored
    CHECK(mapping.Find(99) == 114);
    CHECK(mapping.next == 32);
    CHECK(mapping.leader_epoch == 7);
    CHECK(mapping.topic_id == "id");
  }
}

TEST_CASE("the mirror discards log-to-cluster offset mappings that no consumer group needs") {
  Positions written;
  CompactedTopic kept;
  for (int64_t i = 0; i < 100; ++i) {
    Mirror(&written, i * 10, i * 11, 10, i * 10 - 15);
    kept.Take(&written);
  }
  CHECK(kept.size() < 6);
  for (const Positions& positions : {written, kept.Read()}) {
    const OffsetMapping& mapping = positions.mappings().at(kOrders);
    CHECK(mapping.Find(975) == 97 * 11 + 5);
    CHECK(mapping.Find(100) == std::nullopt);
  }
  Mirror(&written, 1000, 1100, 10, kNoneNeeded);
  kept.Take(&written);
  CHECK(kept.size() == 1);
  CHECK(kept.Read().mappings().at(kOrders).Find(1009) == std::nullopt);
  CHECK(kept.Read().mappings().at(kOrders).Find(1010) == 1110);
}

TEST_CASE("the positions topic stores the log ID and the offsets of groups") {
  Positions written;
  written.SetLog("a log");
  written.SetGroup("group with blanks", kOrders, 12);
  written.SetGroup("group with blanks", kOrders, 13);
  CompactedTopic kept;
  kept.Take(&written);
  const Positions positions = kept.Read();
  CHECK(positions.log() == "a log");
  REQUIRE(positions.FindGroup("group with blanks", kOrders) != nullptr);
  CHECK(*positions.FindGroup("group with blanks", kOrders) == 13);
  CHECK(positions.FindGroup("group", kOrders) == nullptr);
}

TEST_CASE("malformed records in the positions topic are rejected") {
  Positions positions;
  const std::pair<const char*, const char*> records[] = {
      {"", ""},
      {"next", ""},
      {"next orders", "1 0 1 0 id"},
      {"next orders x", "1 0 1 0 id"},
      {"next orders -1", "1 0 1 0 id"},
      {"next orders 99999999999", "1 0 1 0 id"},
      {"next orders 1", "1 0 1 0"},
      {"next orders 1", "-1 0 1 0 id"},
      {"next orders 1", "1 x 1 0 id"},
      {"next orders 1 2", "1 0 1 0 id"},
      {"stretch orders 1", "1 1"},
      {"stretch orders 1 x", "1 1"},
      {"stretch orders 1 5", "1"},
      {"stretch orders 1 5", "1 -1"},
      {"group orders 1", "1"},
      {"group orders 1 g", "x"},
      {"other orders 1 g", "1"},
  };
  for (const auto& [key, value] : records) {
    INFO(key << ": " << value);
    CHECK(absl::IsDataLoss(positions.Read(key, value)));
  }
}

}  // namespace
}  // namespace eventlog::kafka_client
