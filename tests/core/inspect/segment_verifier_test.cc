#include "inspect/segment_verifier.h"

#include <string>

#include "format/file_names.h"
#include "format/index_file.h"
#include "format/segment_header.h"
#include "io/file_cache.h"
#include "segment/key_index_builder.h"
#include "support/batch_factory.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

using test::TempDir;

const std::string kFirst = test::MakeCountedBatch(test::TestIdentity(), 0, 3).bytes;
const std::string kSecond = test::MakeCountedBatch(test::TestIdentity(), 3, 2).bytes;
const std::string kSegment =
    internal::EncodeSegmentHeader({test::TestIdentity(), 0, 0}) + kFirst + kSecond;

struct Verified {
  int64_t end_offset = 0;
  int64_t read_bytes = 0;
  VerifyReport report = {};
};

// Verifies the directory's segment at offset 0, sealed and proven up to offset 5.
Verified VerifySealed(const TempDir& directory) {
  const SegmentTask task = {.partition_directory = directory.path(),
                            .segment = 0,
                            .proven_bytes = internal::kSegmentHeaderBytes,
                            .proven_end_offset = 5,
                            .sealed = true,
                            .max_epoch = 100};
  Verified verified;
  const OnBytes on_bytes = [&](int64_t bytes) { verified.read_bytes += bytes; };
  const auto end = SegmentVerifier(FileSystem::Posix(), task, on_bytes, &verified.report)
                       .Run(test::TestIdentity());
  REQUIRE(end.ok());
  verified.end_offset = *end;
  return verified;
}

std::string IndexBytes(int64_t base_offset, std::size_t segment_bytes) {
  internal::IndexFile index;
  index.base_offset = base_offset;
  index.segment_bytes = static_cast<int64_t>(segment_bytes);
  return internal::EncodeIndexFile(index, internal::kOffsetIndexFormat,
                                   test::TestIdentity().Seed());
}

TEST_CASE("SegmentVerifier counts all batches, records and bytes of a valid segment", "[inspect]") {
  const TempDir directory;
  test::WriteFileText(internal::SegmentPath(directory.path(), 0), kSegment);
  const Verified verified = VerifySealed(directory);
  CHECK(verified.end_offset == 5);
  CHECK(verified.report.damage.empty());
  CHECK(verified.report.batches == 2);
  CHECK(verified.report.records == 5);
  CHECK(verified.read_bytes == static_cast<int64_t>(kFirst.size() + kSecond.size()));
  CHECK(verified.report.indexes == 0);
}

TEST_CASE("SegmentVerifier reports a hole and continues with the following batches", "[inspect]") {
  const TempDir directory;
  test::WriteFileText(internal::SegmentPath(directory.path(), 0), kSegment);
  test::FlipByte(internal::SegmentPath(directory.path(), 0), 60);
  const Verified verified = VerifySealed(directory);
  REQUIRE(verified.report.damage.size() == 1);
  CHECK(verified.report.damage[0].end_offset == 3);
  CHECK(verified.report.records == 2);
  CHECK(verified.end_offset == 5);
}

TEST_CASE("SegmentVerifier reports a corrupt or stale offset index as unusable, not as data loss",
          "[inspect]") {
  const TempDir directory;
  test::WriteFileText(internal::SegmentPath(directory.path(), 0), kSegment);
  const std::string index = internal::OffsetIndexPath(directory.path(), 0);
  test::WriteFileText(index, IndexBytes(0, kSegment.size()));
  CHECK(VerifySealed(directory).report.indexes == 1);
  CHECK(VerifySealed(directory).report.useless_indexes.empty());
  test::FlipByte(index, 20);
  std::vector<std::string> useless = {test::ReadFileText(index), "", IndexBytes(1, kSegment.size()),
                                      IndexBytes(0, kSegment.size() + 1)};
  for (const std::string& bytes : useless) {
    test::WriteFileText(index, bytes);
    const Verified verified = VerifySealed(directory);
    CHECK(verified.report.indexes == 0);
    CHECK(verified.report.damage.empty());
    REQUIRE(verified.report.useless_indexes.size() == 1);
    CHECK(verified.report.useless_indexes[0].file == index);
  }
}

TEST_CASE("SegmentVerifier reports a corrupt or stale key index as unusable", "[inspect]") {
  const TempDir directory;
  const std::string segment = internal::SegmentPath(directory.path(), 0);
  const std::string index = internal::KeyIndexPath(directory.path(), 0);
  // Writes a segment with the same name and size, but different records.
  const auto write = [&](const std::string& key, int32_t epoch) {
    const std::vector<test::SimpleRecord> records(5, {.key = key});
    const std::string bytes =
        internal::EncodeSegmentHeader({test::TestIdentity(), 0, 0}) +
        test::MakeBatch(test::TestIdentity(), {.records = records, .leader_epoch = epoch}).bytes;
    test::WriteFileText(segment, bytes);
    return static_cast<int64_t>(bytes.size());
  };
  const int64_t segment_bytes = write("lost", 1);
  internal::FileCache files(FileSystem::Posix(), 10, 10);
  const uint64_t seed = test::TestIdentity().Seed();
  REQUIRE(BuildKeyIndex(&files, {segment, index, seed, 0, segment_bytes}).ok());
  CHECK(VerifySealed(directory).report.indexes == 1);
  test::FlipByte(index, 100);
  CHECK(VerifySealed(directory).report.useless_indexes.size() == 1);
  test::FlipByte(index, 100);
  CHECK(VerifySealed(directory).report.indexes == 1);
  REQUIRE(write("kept", 2) == segment_bytes);
  const VerifyReport report = VerifySealed(directory).report;
  CHECK(report.damage.empty());
  REQUIRE(report.useless_indexes.size() == 1);
  CHECK(report.useless_indexes[0].file == index);
}

TEST_CASE("SegmentVerifier returns NotFound for a missing segment and does not count it",
          "[inspect]") {
  const TempDir directory;
  VerifyReport report;
  const OnBytes no_callback;
  SegmentVerifier verifier(FileSystem::Posix(), {.partition_directory = directory.path()},
                           no_callback, &report);
  CHECK(absl::IsNotFound(verifier.Run(std::nullopt).status()));
  CHECK(report.segments == 0);
}

}  // namespace
}  // namespace eventlog::inspect
