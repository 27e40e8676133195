#include "inspect/stored_partition.h"

#include <string>
#include <vector>

#include "core/inspect/stored_fixture.h"
#include "eventlog/errors.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "segment/list_segments.h"
#include "support/catch.h"
#include "support/compaction.h"
#include "support/log_files.h"
#include "support/must.h"

namespace eventlog::inspect {
namespace {

using Fixture = test::StoredFixture;

// Verifies the records from `offset` on, and returns their number.
int64_t CountFrom(StoredPartition* partition, int64_t offset) {
  int64_t count = 0;
  for (;;) {
    const auto read = test::Must(partition->Read(offset));
    if (read.records.empty()) {
      REQUIRE(read.next_offset == offset);
      return count;
    }
    for (const StoredRecord& record : read.records) {
      REQUIRE(record.offset == offset++);
      REQUIRE(record.timestamp_ms == 10 * record.offset);
      REQUIRE(record.value.view() == test::ValueOf(record.offset));
      ++count;
    }
    REQUIRE(read.next_offset == offset);
  }
}

TEST_CASE("StoredPartition reads all records of a closed log from any offset", "[inspect]") {
  Fixture fixture(300);
  fixture.Close();
  StoredPartition partition = fixture.Open();
  CHECK(partition.topic() == "t");
  CHECK(partition.number() == 0);
  CHECK(partition.log_start_offset() == 0);
  CHECK(partition.end_offset() == 300);
  CHECK(partition.Bytes().value() > 300 * 1000);
  for (const int64_t from : {0, 1, 59, 60, 61, 255, 299, 300}) {
    CHECK(CountFrom(&partition, from) == 300 - from);
  }
}

TEST_CASE("StoredPartition reads all records of an open log without taking its lock", "[inspect]") {
  Fixture fixture(300);
  StoredPartition partition = fixture.Open();
  CHECK(partition.end_offset() == 300);
  CHECK(partition.RecordCount().value() == 300);
  CHECK(partition.Bytes().value() > 300 * 1000);
  for (const int64_t from : {0, 250, 299, 300}) CHECK(CountFrom(&partition, from) == 300 - from);
  REQUIRE(fixture.topic().Append({.value = test::ValueOf(300)}).ok());
  CHECK(partition.end_offset() == 300);
  fixture.Close();
}

// Returns the concatenated values from *next on, and advances *next to the end.
std::string ReadOn(StoredPartition* partition, int64_t* next) {
  std::string values;
  while (*next < partition->end_offset()) {
    const auto read = test::Must(partition->Read(*next));
    for (const StoredRecord& record : read.records) values += record.value.view();
    *next = read.next_offset;
  }
  return values;
}

TEST_CASE("a reader of records lost in a power loss gets kLogTruncated with the new end offset",
          "[inspect]") {
  MemoryFileSystem disk;
  const LogOptions options = {.directory = "log", .file_system = &disk};
  auto log = Log::Open(options);
  auto topic = log->OpenTopic("t", {.durability = Durability::kProcess});
  for (const char* const value : {"a", "b"}) REQUIRE(topic->Append({.value = value}).ok());
  REQUIRE(topic->DeleteRecords(0, 1).ok());  // makes a checkpoint
  for (const char* const value : {"c", "d", "e"}) REQUIRE(topic->Append({.value = value}).ok());
  auto reader = test::Must(StoredLog::Read(&disk, "log"));
  auto partition = test::Must(reader.OpenPartition(*reader.FindTopic("t").value(), 0));
  int64_t next = partition.log_start_offset();
  CHECK(ReadOn(&partition, &next) == "bcde");

  disk.CutPower();
  log = Log::Open(options);
  REQUIRE(log.ok());
  topic = log->OpenTopic("t");
  for (const char* const value : {"f", "g", "h", "i"})
    REQUIRE(topic->Append({.value = value}).ok());
  REQUIRE(reader.Refresh().ok());
  const absl::Status told = partition.Refresh();
  CHECK(ReasonOf(told) == ErrorReason::kLogTruncated);
  REQUIRE(ActualOffset(told) == 2);
  next = 2;
  CHECK(ReadOn(&partition, &next) == "fghi");
  REQUIRE(reader.Refresh().ok());
  CHECK(partition.Refresh().ok());
}

TEST_CASE("StoredPartition and recovery both stop at a corrupt batch after the checkpoint",
          "[inspect]") {
  Fixture fixture(300);
  const std::string copy = fixture.path() + ".copy";
  std::filesystem::copy(fixture.path(), copy, std::filesystem::copy_options::recursive);
  const auto bases = internal::ListSegments(FileSystem::Posix(), copy + "/segments/1-0");
  REQUIRE(bases->size() > 3);
  test::FlipByte(internal::SegmentPath(copy + "/segments/1-0", (*bases)[1]), 30'000);
  const auto stored = test::Must(StoredLog::Read(FileSystem::Posix(), copy));
  auto partition = test::Must(stored.OpenPartition(*stored.FindTopic("t").value(), 0));
  const int64_t end = partition.end_offset();
  CHECK(end > (*bases)[1].base_offset);
  CHECK(end < (*bases)[2].base_offset);
  CHECK(CountFrom(&partition, 0) == end);
  auto recovered = test::Must(Log::Open({.directory = copy}));
  CHECK(recovered.OpenTopic("t")->GetWatermarks(0)->high_watermark == end);
}

TEST_CASE("StoredPartition returns the oldest and the newest timestamp", "[inspect]") {
  Fixture fixture(300);
  REQUIRE(fixture.topic().DeleteRecords(0, 100).ok());
  if (GENERATE(true, false)) fixture.Close();
  StoredPartition partition = fixture.Open();
  CHECK(partition.OldestTimestampMs().value() == 1000);
  CHECK(partition.NewestTimestampMs().value() == 2990);
}

TEST_CASE("reading deleted records from a StoredPartition reports the log start offset",
          "[inspect]") {
  Fixture fixture(300);
  StoredPartition partition = fixture.Open();
  CHECK(CountFrom(&partition, 0) == partition.end_offset());
  REQUIRE(fixture.topic().DeleteRecords(0, 200).ok());
  const absl::Status read = partition.Read(0).status();
  CHECK(ReasonOf(read) == ErrorReason::kBelowLogStart);
  CHECK(ActualOffset(read) == 200);
  CHECK(CountFrom(&partition, 200) == partition.end_offset() - 200);
}

TEST_CASE("a StoredPartition whose records are all deleted is empty", "[inspect]") {
  Fixture fixture(300);
  REQUIRE(fixture.topic().DeleteRecords(0, 300).ok());
  fixture.Close();
  StoredPartition partition = fixture.Open();
  CHECK(partition.log_start_offset() == 300);
  CHECK(partition.end_offset() == 300);
  CHECK(CountFrom(&partition, 300) == 0);
  CHECK_FALSE(partition.OldestTimestampMs().value().has_value());
  CHECK_FALSE(partition.NewestTimestampMs().value().has_value());
}

TEST_CASE("StoredPartition reads the newest segment even if its header is corrupt", "[inspect]") {
  Fixture fixture(300);
  fixture.Close();
  const auto bases =
      test::Must(internal::ListSegments(FileSystem::Posix(), fixture.partition_path()));
  test::FlipByte(internal::SegmentPath(fixture.partition_path(), bases.back()), 10);
  StoredPartition partition = fixture.Open();
  CHECK(CountFrom(&partition, 0) == 300);
}

TEST_CASE("StoredPartition stops at a torn last batch but reports earlier corruption",
          "[inspect]") {
  Fixture fixture(300);
  fixture.Close();
  const auto bases =
      test::Must(internal::ListSegments(FileSystem::Posix(), fixture.partition_path()));
  REQUIRE(bases.size() > 3);
  const std::string last = internal::SegmentPath(fixture.partition_path(), bases.back());
  test::WriteFileText(last, test::ReadFileText(last) + "torn bytes");
  StoredPartition partition = fixture.Open();
  CHECK(partition.end_offset() == 300);
  const std::string second = internal::SegmentPath(fixture.partition_path(), bases[1]);
  const std::string good = test::ReadFileText(second);
  for (const std::size_t at : {std::size_t{60}, std::size_t{200}, good.size() - 1}) {
    test::FlipByte(second, at);
    partition = fixture.Open();
    absl::Status status;
    for (int64_t offset = bases[1].base_offset; status.ok() && offset < bases[2].base_offset;) {
      const auto read = partition.Read(offset);
      status = read.status();
      if (read.ok()) offset = read->next_offset;
    }
    CHECK(absl::IsDataLoss(status));
    test::WriteFileText(second, good);
  }
  std::filesystem::remove(second);
  CHECK(absl::IsDataLoss(fixture.Open().Read(bases[1].base_offset).status()));
}

TEST_CASE("StoredPartition neither returns nor counts records removed by compaction", "[inspect]") {
  Fixture fixture(300);
  REQUIRE(fixture.topic().DeleteRecords(0, 21).ok());
  fixture.Close();
  const auto is_odd = [](int64_t offset) { return offset % 2 == 1; };
  REQUIRE(test::CompactClosed(FileSystem::Posix(), fixture.partition_path(), is_odd).ok());
  const auto segments = internal::ListSegments(FileSystem::Posix(), fixture.partition_path());
  REQUIRE(segments->size() == 2);
  const int64_t compacted_end = segments->back().base_offset;
  StoredPartition partition = fixture.Open();
  std::vector<int64_t> offsets;
  for (int64_t offset = 21; offset < 300;) {
    const auto read = test::Must(partition.Read(offset));
    for (const StoredRecord& record : read.records) offsets.push_back(record.offset);
    offset = read.next_offset;
  }
  std::vector<int64_t> expected;
  for (int64_t offset = 21; offset < 300; ++offset) {
    if (offset >= compacted_end || !is_odd(offset)) expected.push_back(offset);
  }
  CHECK(offsets == expected);
  CHECK(partition.RecordCount().value() == std::ssize(expected));
  CHECK(partition.OldestTimestampMs().value() == 220);
}

}  // namespace
}  // namespace eventlog::inspect
