#include "inspect/log_file.h"

#include <filesystem>
#include <string>

#include "core/inspect/stored_fixture.h"
#include "format/file_names.h"
#include "support/catch.h"
#include "support/log_files.h"

namespace eventlog::inspect {
namespace {

template <typename Contents>
bool Is(const std::string& path) {
  const auto file = ReadLogFile(FileSystem::Posix(), path);
  INFO(path << ": " << file.status());
  REQUIRE(file.ok());
  return std::holds_alternative<Contents>(*file);
}

TEST_CASE("ReadLogFile recognizes and decodes every kind of file", "[inspect]") {
  test::StoredFixture fixture(300);
  fixture.Close();
  const std::string& log = fixture.path();
  CHECK(Is<internal::CatalogFile>(internal::CatalogPath(log)));
  CHECK(Is<internal::Checkpoint>(internal::CheckpointPath(log)));
  CHECK(Is<JournalFile>(internal::JournalPath(log, 0)));
  CHECK(Is<SegmentWalk>(test::FirstSegment(log)));
  CHECK(Is<IndexFile>(internal::OffsetIndexPath(fixture.partition_path(), 0)));
  CHECK(Is<IndexFile>(internal::TimeIndexPath(fixture.partition_path(), 0)));
}

TEST_CASE("ReadLogFile accepts a relative path from within the file's directory", "[inspect]") {
  test::StoredFixture fixture(1);
  fixture.Close();
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(internal::JournalDirectory(fixture.path()));
  CHECK(Is<JournalFile>("00000000.journal"));
  CHECK(Is<JournalFile>("../journal/00000000.journal"));
  std::filesystem::current_path(before);
}

TEST_CASE("ReadLogFile names the missing checkpoint or segment that a file depends on",
          "[inspect]") {
  test::StoredFixture fixture(300);
  fixture.Close();
  const auto message = [](const std::string& path) {
    const absl::Status status = ReadLogFile(FileSystem::Posix(), path).status();
    CHECK(absl::IsNotFound(status));
    return std::string(status.message());
  };
  const std::string checkpoint = internal::CheckpointPath(fixture.path());
  std::filesystem::remove(checkpoint);
  CHECK(message(internal::JournalPath(fixture.path(), 0)).find(checkpoint) != std::string::npos);
  const std::string segment = test::FirstSegment(fixture.path());
  std::filesystem::remove(segment);
  CHECK(message(internal::OffsetIndexPath(fixture.partition_path(), 0)).find(segment) !=
        std::string::npos);
}

TEST_CASE("ReadLogFile rejects a file that is not an eventlog file", "[inspect]") {
  const test::TempDir directory;
  test::WriteFileText(directory / "letter", "Dear reader");
  const auto letter = ReadLogFile(FileSystem::Posix(), directory / "letter").status();
  CHECK(absl::IsDataLoss(letter));
  CHECK(letter.message().find("not an eventlog file") != std::string::npos);
  CHECK(absl::IsNotFound(ReadLogFile(FileSystem::Posix(), directory / "none").status()));
}

}  // namespace
}  // namespace eventlog::inspect
