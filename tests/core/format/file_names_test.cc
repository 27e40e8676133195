#include "format/file_names.h"

#include <limits>

#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

std::string LastPart(const std::string& path) { return path.substr(path.rfind('/') + 1); }

TEST_CASE("file paths match docs/format.md", "[format]") {
  CHECK(LockPath("shop") == "shop/lock");
  CHECK(CatalogPath("shop") == "shop/catalog");
  CHECK(CheckpointPath("shop") == "shop/checkpoint");
  CHECK(JournalDirectory("shop") == "shop/journal");
  CHECK(JournalReservePath("shop") == "shop/journal/reserve");
  CHECK(JournalListPath("shop") == "shop/journal/files");
  CHECK(JournalPath("shop", 1) == "shop/journal/00000001.journal");
  CHECK(SegmentsDirectory("shop") == "shop/segments");
  const std::string partition = PartitionDirectory("shop", 1, 0);
  CHECK(partition == "shop/segments/1-0");
  CHECK(SegmentPath(partition, 81234) == "shop/segments/1-0/00000000000000081234.log");
  CHECK(OffsetIndexPath(partition, 81234) == "shop/segments/1-0/00000000000000081234.index");
  CHECK(TimeIndexPath(partition, 81234) == "shop/segments/1-0/00000000000000081234.timeindex");
  CHECK(KeyIndexPath(partition, 81234) == "shop/segments/1-0/00000000000000081234.keyindex");
  CHECK(SegmentPath(partition, {7, 81234, 12}) ==
        "shop/segments/1-0/00000000000000000007-00000000000000081234-12.log");
}

TEST_CASE("generated file names can be parsed back", "[format]") {
  for (const uint64_t number : {uint64_t{0}, uint64_t{7}, uint64_t{99'999'999},
                                uint64_t{100'000'000}, std::numeric_limits<uint64_t>::max()}) {
    CHECK(ParseJournalName(LastPart(JournalPath("d", number))) == number);
  }
  for (const int64_t base_offset : {int64_t{0}, int64_t{81234}, INT64_MAX}) {
    CHECK(ParseSegmentName(LastPart(SegmentPath("d", base_offset))) == base_offset);
  }
  for (const int32_t number : {0, 1, 10, INT32_MAX}) {
    const auto name = ParsePartitionDirectoryName(LastPart(PartitionDirectory("d", number, 3)));
    REQUIRE(name.has_value());
    CHECK(name->topic_id == number);
    CHECK(name->partition == 3);
  }
}

TEST_CASE("the file name parsers reject non-canonical names", "[format]") {
  for (const char* name :
       {"", ".journal", "1.journal", "0000001.journal", "000000001.journal", "-0000001.journal",
        "+0000001.journal", "0000000x.journal", "00000001.journal.tmp", "00000001",
        " 0000001.journal", "18446744073709551616.journal", "00000001.log"}) {
    CAPTURE(name);
    CHECK_FALSE(ParseJournalName(name).has_value());
  }
  for (const char* name : {"", "-", "1", "1-", "-1", "01-0", "1-00", "1-01", "1--1", "+1-0", "-1-0",
                           "1-0-0", "1-0.tmp", "2147483648-0", "0-2147483648", "a-b", " 1-0"}) {
    CAPTURE(name);
    CHECK_FALSE(ParsePartitionDirectoryName(name).has_value());
  }
  for (const char* name : {"",
                           ".log",
                           "0.log",
                           "0000000000000000000.log",
                           "000000000000000000000.log",
                           "-0000000000000000001.log",
                           "09223372036854775808.log",
                           "99999999999999999999.log",
                           "00000000000000000000.index",
                           "00000000000000000000.log.tmp",
                           "0000000000000000000x.log",
                           "00000000000000000000-.log",
                           "00000000000000000000-00000000000000000009.log",
                           "00000000000000000000-00000000000000000009-.log",
                           "00000000000000000000-00000000000000000009-0.log",
                           "00000000000000000000-00000000000000000009-01.log",
                           "00000000000000000000-00000000000000000009--1.log",
                           "00000000000000000000-00000000000000000009-2147483648.log",
                           "00000000000000000009-00000000000000000009-1.log",
                           "00000000000000000000_00000000000000000009-1.log",
                           "00000000000000000000-0000000000000000009-11.log"}) {
    CAPTURE(name);
    CHECK_FALSE(ParseSegmentName(name).has_value());
  }
}

TEST_CASE("FindSegments ignores segments that compaction has replaced", "[format][rule:R21]") {
  const auto find = [](std::vector<SegmentName> segments) {
    std::vector<std::string> names = {"lost+found", "00000000000000000000.index"};
    for (const SegmentName& segment : segments)
      names.push_back(LastPart(SegmentPath("d", segment)));
    return FindSegments(names);
  };
  using Names = std::vector<SegmentName>;
  CHECK((find({}).names == Names{}));
  CHECK((find({20, 0, 10}).names == Names{0, 10, 20}));
  const SegmentName first = {0, 20, 1};
  const SegmentName second = {0, 40, 2};
  CHECK((find({10, 20, first, 0}).names == Names{first, 20}));
  CHECK((find({10, 20, first, 0}).replaced == Names{0, 10}));
  CHECK((find({30, {20, 40, 1}, second, first, 0, 40}).names == Names{second, 40}));
  CHECK(find({30, {20, 40, 1}, second, first, 0, 40}).replaced.size() == 4);
  // The first segment does not cover all offsets of the second, so both are listed.
  CHECK((find({{0, 20, 2}, {10, 30, 1}}).names == Names{{0, 20, 2}, {10, 30, 1}}));
  CHECK_FALSE(SegmentName(10, 30, 2).Replaces({0, 20, 1}));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
