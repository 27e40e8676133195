#include "inspect/segment_walk.h"

#include <string>

#include "support/batch_factory.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

using Kind = SegmentPart::Kind;

const std::string kFirst = test::MakeCountedBatch(test::TestIdentity(), 0, 3).bytes;
const std::string kSecond =
    test::MakeCountedBatch(test::TestIdentity(), 3, 2, 200, CompressionType::kLz4).bytes;
const std::string kHeader = internal::EncodeSegmentHeader({test::TestIdentity(), 0, 0});

// The parts of a segment file. Their records are counted, but not retained.
struct Walked {
  std::vector<SegmentPart> parts = {};
  std::size_t records = 0;
};
Walked Walk(std::string_view bytes, const std::string& holder = "") {
  const test::TempDir directory;
  test::WriteFileText(directory / "segment", bytes);
  auto file =
      test::Must(FileSystem::Posix()->OpenFile(directory / "segment", FileSystem::Open::kReadOnly));
  auto walk = test::Must(SegmentWalk::Open(std::move(file), holder));
  REQUIRE(walk.header().ok());
  Walked walked;
  int64_t position = internal::kSegmentHeaderBytes;
  while (!walk.at_end()) {
    auto part = test::Must(walk.Next());
    CHECK(part.position == position);
    position = part.end_position;
    REQUIRE(part.records.ok());
    walked.records += part.records->size();
    walked.parts.push_back(std::move(part));
  }
  return walked;
}

TEST_CASE("SegmentWalk returns the batches of a valid segment, then its unwritten space",
          "[inspect]") {
  const Walked walked = Walk(kHeader + kFirst + kSecond + std::string(1000, '\0'));
  REQUIRE(walked.parts.size() == 3);
  CHECK(walked.records == 5);
  CHECK(walked.parts[1].kind == Kind::kBatch);
  CHECK(walked.parts[1].damage.ok());
  CHECK(walked.parts[1].header.base_offset == 3);
  CHECK(walked.parts[2].kind == Kind::kUnwritten);
}

TEST_CASE("SegmentWalk reports a corrupt batch header as a hole up to the next batch",
          "[inspect]") {
  std::string bytes = kHeader + kFirst + kSecond;
  bytes[60] ^= 1;
  const Walked walked = Walk(bytes);
  REQUIRE(walked.parts.size() == 2);
  CHECK(walked.parts[0].kind == Kind::kDamage);
  CHECK(absl::IsDataLoss(walked.parts[0].damage));
  CHECK(walked.parts[1].kind == Kind::kBatch);
}

TEST_CASE("SegmentWalk returns the header of a batch whose body is corrupt or truncated",
          "[inspect]") {
  std::string flipped = kHeader + kFirst + kSecond;
  flipped[56 + 100] ^= 1;
  for (const std::string& bytes : {flipped, kHeader + kFirst.substr(0, kFirst.size() - 1)}) {
    const Walked walked = Walk(bytes);
    CHECK(walked.parts[0].kind == Kind::kBatch);
    CHECK(absl::IsDataLoss(walked.parts[0].damage));
    CHECK(walked.parts[0].header.record_count == 3);
  }
}

TEST_CASE("SegmentWalk returns no parts if the segment header is corrupt", "[inspect]") {
  const test::TempDir directory;
  test::WriteFileText(directory / "segment", kHeader + kFirst);
  test::FlipByte(directory / "segment", 30);
  auto file =
      test::Must(FileSystem::Posix()->OpenFile(directory / "segment", FileSystem::Open::kReadOnly));
  const auto walk = test::Must(SegmentWalk::Open(std::move(file), ""));
  CHECK(absl::IsDataLoss(walk.header().status()));
  CHECK(walk.at_end());
}

TEST_CASE("SegmentWalk does not report an incomplete last batch of an open log as corrupt",
          "[inspect]") {
  const std::string torn = kHeader + kFirst + kSecond.substr(0, kSecond.size() - 5) + "zzzzz";
  for (const std::string& bytes : {torn, kHeader + kFirst + std::string(500, '\0')}) {
    const Walked walked = Walk(bytes, "process 7");
    REQUIRE(walked.parts.size() == 2);
    CHECK(walked.parts[1].kind == Kind::kUnfinished);
    CHECK(walked.parts[1].damage.ok());
  }
  CHECK_FALSE(Walk(torn).parts[1].damage.ok());
  std::string hole = kHeader + kFirst + kSecond;
  hole[kHeader.size() + 20] ^= 1;
  // The following batch proves that this one was completely written.
  CHECK(Walk(hole, "process 7").parts[0].kind == Kind::kDamage);
}

}  // namespace
}  // namespace eventlog::inspect
