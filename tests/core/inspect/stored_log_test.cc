#include "inspect/stored_log.h"

#include <string>
#include <vector>

#include "core/inspect/stored_fixture.h"
#include "eventlog/errors.h"
#include "eventlog/testing/fault_file_system.h"
#include "format/file_names.h"
#include "segment/list_segments.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/must.h"

namespace eventlog::inspect {
namespace {

using Fixture = test::StoredFixture;

TEST_CASE("StoredLog reports a missing directory, topic, partition or segment", "[inspect]") {
  const test::TempDir directory;
  const auto reason = [](const absl::Status& status) { return ReasonOf(status); };
  CHECK(reason(StoredLog::Read(FileSystem::Posix(), directory / "none").status()) ==
        ErrorReason::kDirectoryNotFound);
  CHECK(reason(StoredLog::Read(FileSystem::Posix(), directory.path()).status()) ==
        ErrorReason::kDirectoryNotFound);
  Fixture fixture(300);
  fixture.Close();
  const auto stored = test::Must(StoredLog::Read(FileSystem::Posix(), fixture.path()));
  CHECK(stored.Topics().size() == 1);
  CHECK(reason(stored.FindTopic("u").status()) == ErrorReason::kUnknownTopic);
  const internal::CatalogTopic* topic = stored.FindTopic("t").value();
  CHECK(reason(stored.OpenPartition(*topic, 1).status()) == ErrorReason::kUnknownPartition);
  CHECK(reason(stored.OpenPartition(*topic, -1).status()) == ErrorReason::kUnknownPartition);
  const auto bases = internal::ListSegments(FileSystem::Posix(), fixture.partition_path());
  for (const internal::SegmentName& base : {bases->front(), bases->back()}) {
    const std::string path = internal::SegmentPath(fixture.partition_path(), base);
    const std::string bytes = test::ReadFileText(path);
    std::filesystem::remove(path);
    CHECK(reason(stored.OpenPartition(*topic, 0).status()) == ErrorReason::kDurableDataMissing);
    test::WriteFileText(path, bytes);
  }
  CHECK(stored.OpenPartition(*topic, 0).ok());
}

TEST_CASE("OpenPartition fails with kUnknownTopic if the topic was deleted after the log was read",
          "[inspect]") {
  Fixture fixture(300);
  const auto stored = test::Must(StoredLog::Read(FileSystem::Posix(), fixture.path()));
  const internal::CatalogTopic* topic = stored.FindTopic("t").value();
  REQUIRE(fixture.log().DeleteTopic("t").ok());
  fixture.Close();
  CHECK(ReasonOf(stored.OpenPartition(*topic, 0).status()) == ErrorReason::kUnknownTopic);
}

TEST_CASE("ReadGroups returns the same committed offsets as the open log", "[inspect]") {
  Fixture fixture(10);
  for (int64_t offset = 1; offset <= 5; ++offset) {
    for (const char* group : {"a", "b"}) {
      const std::vector<TopicPartitionOffset> committed = {{"t", 0, offset, -1, "note"}};
      REQUIRE(fixture.log().AlterOffsets(group, committed).ok());
    }
  }
  REQUIRE(fixture.log().DeleteGroup("b").ok());
  const auto expected = fixture.log().CommittedOffsets("a");
  fixture.Close();
  const auto stored = test::Must(StoredLog::Read(FileSystem::Posix(), fixture.path()));
  const auto groups = test::Must(stored.ReadGroups());
  CHECK(groups == StoredLog::Groups{{"a", expected.value()}});
}

TEST_CASE("after ReadOnce, opening a partition reads neither the journal nor the arena",
          "[inspect]") {
  Fixture fixture(300);
  FaultFileSystem files(FileSystem::Posix());
  const auto stored = test::Must(StoredLog::ReadOnce(&files, fixture.path()));
  int tail_calls = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    const auto is_in = [&](const char* name) {
      return call.path.starts_with(fixture.path() + name);
    };
    if (is_in("/journal") || is_in("/arena")) ++tail_calls;
    return absl::OkStatus();
  });
  CHECK(test::Must(stored.OpenPartition(**stored.FindTopic("t"), 0)).end_offset() == 300);
  files.Intercept(nullptr);
  CHECK(tail_calls == 0);
}

}  // namespace
}  // namespace eventlog::inspect
