#include "partition/superseded.h"

#include <map>
#include <random>
#include <utility>

#include "core/segment/segment_fixture.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {
namespace {

using internal::Segment;
using internal::SupersededRecords;
using Segments = std::vector<std::shared_ptr<Segment>>;

// Rolled segments of one partition, and a model of which of their records are superseded.
struct History {
  SegmentFixture fixture;
  Segments segments;
  std::vector<std::vector<uint32_t>> superseded;
  std::map<std::string, std::pair<std::size_t, uint32_t>> newest;
  int64_t next_offset = 0;

  void AddSegment(const std::vector<std::string>& keys) {
    const auto segment =
        Must(Segment::Create(&fixture.files, {"/p", TestIdentity(), next_offset}, 1, 0));
    superseded.emplace_back();
    uint32_t delta = 0;
    for (const std::string& key : keys) {
      SimpleRecord record = {.key = key};
      record.has_key = !key.empty();
      SegmentFixture::Append(segment.get(), MakeBatch(TestIdentity(), {.base_offset = next_offset++,
                                                                       .records = {record}}));
      if (record.has_key) {
        const auto older = newest.find(key);
        if (older != newest.end()) superseded[older->second.first].push_back(older->second.second);
        newest[key] = {segments.size(), delta};
      }
      ++delta;
    }
    segments.push_back(segment);
  }
  void CheckFound(const SupersededRecords& found) {
    for (std::size_t i = 0; i < segments.size(); ++i) {
      std::sort(superseded[i].begin(), superseded[i].end());
      const auto offsets = Must(found.OffsetsOf(i));
      REQUIRE(offsets == superseded[i]);
      REQUIRE(found.CountSuperseded(i) == std::ssize(superseded[i]));
      REQUIRE(found.CountKept(i) + found.CountSuperseded(i) ==
              *segments[i]->Keys()->CountEntries());
    }
  }
};

const internal::Transactions kNoTransactions;

SupersededRecords FindAll(const Segments& segments, int64_t max_entries = 1 << 20) {
  SupersededRecords found(segments, &kNoTransactions);
  for (;;) {
    const auto done = Must(found.Find(max_entries));
    if (done) return found;
  }
}

TEST_CASE("a record is superseded if a newer record has the same key", "[partition]") {
  History history;
  history.AddSegment({"a", "b", "a", "", "c"});
  history.AddSegment({"", ""});
  history.AddSegment({"b", "d"});
  const SupersededRecords found = FindAll(history.segments);
  CHECK(*found.OffsetsOf(0) == std::vector<uint32_t>{0, 1});
  CHECK(found.CountKept(0) == 2);
  CHECK(found.OffsetsOf(1)->empty());
  CHECK(found.CountSuperseded(2) == 0);
  history.CheckFound(found);
  CHECK(*SupersededRecords({}, &kNoTransactions).Find(1));
}

TEST_CASE("SupersededRecords matches a reference model with any step size", "[partition]") {
  std::mt19937_64 random(5);
  for (const uint64_t keys : {1u, 7u, 300u, 100'000u}) {
    History history;
    for (int segment = 0; segment < 6; ++segment) {
      std::vector<std::string> chosen;
      for (std::size_t i = random() % 700; i > 0; --i) {
        chosen.push_back(random() % 9 == 0 ? "" : std::to_string(random() % keys));
      }
      history.AddSegment(chosen);
    }
    history.CheckFound(FindAll(history.segments, 1 + static_cast<int64_t>(random() % 500)));
  }
}

TEST_CASE("SupersededRecords::Find fails on a removed or corrupt segment", "[partition]") {
  History history;
  history.AddSegment({"a", "b"});
  history.AddSegment({"a"});
  history.fixture.Flip(history.segments[1]->path(), 100);
  SupersededRecords damaged(history.segments, &kNoTransactions);
  REQUIRE_FALSE(*damaged.Find(10));  // this call builds the first index
  CHECK(absl::IsDataLoss(damaged.Find(10).status()));
  history.fixture.Flip(history.segments[1]->path(), 100);
  REQUIRE(history.segments[0]->Remove().ok());
  CHECK(absl::IsNotFound(SupersededRecords(history.segments, &kNoTransactions).Find(10).status()));
}

}  // namespace
}  // namespace eventlog::test
