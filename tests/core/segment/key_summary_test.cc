#include "segment/key_summary.h"

#include <map>
#include <random>

#include "core/format/fixtures.h"
#include "core/segment/segment_fixture.h"
#include "io/durable_file.h"
#include "segment/summary_listing.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Ages = std::vector<std::size_t>;

TEST_CASE("a key summary lookup finds entries that overflowed from their hash page into the next",
          "[segment]") {
  std::mt19937_64 random(3);
  const std::size_t most_segments_of_key = GENERATE(1u, 58u, 2000u);
  std::map<uint64_t, Ages> model = {{0, {0}}, {UINT64_MAX << 16, {0, 1}}};
  while (model.size() < 200) {
    Ages& ages = model[random() >> 16 << 16];
    for (std::size_t age = random() % most_segments_of_key; age < most_segments_of_key; ++age) {
      ages.push_back(age);
    }
  }
  std::vector<uint64_t> entries;
  for (const auto& [hash, ages] : model) {
    for (const std::size_t age : ages) entries.push_back(hash + age);
  }
  SegmentFixture fixture;
  const std::string bytes =
      internal::EncodeKeySummary(std::vector<uint64_t>(2000), entries, fixture.seed);
  REQUIRE(internal::ReplaceFile(&fixture.memory, "/p/s", bytes).ok());
  const auto summary = internal::KeySummary::Open(&fixture.files, "/p/s", fixture.seed);
  REQUIRE(summary.ok());
  internal::KeySummary::RecordCursor cursor;
  const auto find = [&](uint64_t hash) {
    Ages ages;
    const absl::Status found = (*summary)->Find({hash, 0}, [&](const internal::SummarySlot& slot) {
      ages.push_back(internal::AgeOfSummaryEntry(slot.entry));
      std::vector<internal::SummaryRecord> records;
      for (uint64_t i = 0; i < slot.record_count; ++i) {
        records.push_back(cursor.At(**summary, slot.first_record + i).value());
      }
      if (records != internal::FixtureSummaryRecords(slot.entry)) ages.pop_back();
      return true;
    });
    REQUIRE(found.ok());
    return ages;
  };
  for (const auto& [hash, ages] : model) REQUIRE((find(hash + 0xFFFF) == ages));
  for (int i = 0; i < 200; ++i) {
    fixture.disk.ResetCounts();
    REQUIRE(find(random()).empty());
    REQUIRE(fixture.disk.Count("ReadAt") <= 20);  // out of up to 4,000 pages
  }
}

TEST_CASE("a key summary lists the records of a key that has a few in each of several segments",
          "[segment]") {
  internal::KeySummaryEncoder encoder({1, 2, 3, 4}, 10, 0);
  internal::SummaryListing listing(&encoder);
  const auto add = [&](uint64_t key, uint64_t age, const std::vector<uint32_t>& deltas) {
    if (deltas.empty()) listing.Add({(key << 16) + age});
    for (const uint32_t delta : deltas) {
      listing.Add({(key << 16) + age, internal::SummaryRecord{delta}});
    }
  };
  add(1, 0, {5});
  add(1, 1, {5});
  add(2, 0, {3, 9, 3, 4});  // two keys with the same entry
  add(2, 1, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
  add(2, 2, {});
  add(2, 3, {1, 2, 3, 4, 5, 6, 7, 8});
  listing.Flush();
  encoder.Finish();
  std::string bytes;
  for (const auto& piece : encoder.TakePieces()) bytes += piece.bytes;
  SegmentFixture fixture;
  REQUIRE(internal::ReplaceFile(&fixture.memory, "/p/s", bytes).ok());
  const auto summary = internal::KeySummary::Open(&fixture.files, "/p/s", 0).value();
  using Listed = std::vector<std::vector<uint32_t>>;
  const auto listed = [&](uint64_t key) {
    Listed all;
    internal::KeySummary::RecordCursor cursor;
    const absl::Status found =
        summary->Find({key << 16, 0}, [&](const internal::SummarySlot& slot) {
          all.emplace_back();
          for (uint64_t i = 0; i < slot.record_count; ++i) {
            all.back().push_back(cursor.At(*summary, slot.first_record + i).value().offset_delta);
          }
          return true;
        });
    REQUIRE(found.ok());
    return all;
  };
  CHECK((listed(1) == Listed{{}, {}}));
  CHECK((listed(2) == Listed{{9, 4, 3}, {}, {}, {8, 7, 6, 5, 4, 3, 2, 1}}));
  CHECK(absl::IsDataLoss(internal::KeySummary::RecordCursor().At(*summary, 18).status()));
}

}  // namespace
}  // namespace eventlog::test
