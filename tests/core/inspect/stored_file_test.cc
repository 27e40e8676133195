#include "inspect/stored_file.h"

#include <unistd.h>

#include <string>

#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "segment/list_segments.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

TEST_CASE("ReadReplacedFile retries if the file changes during the read", "[inspect]") {
  const test::TempDir directory;
  const std::string path = directory / "file";
  test::WriteFileText(path, "old");
  FaultFileSystem files(FileSystem::Posix());
  int reads = 0;
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "ReadAt" && ++reads <= 3)
      test::WriteFileText(path, fmt::format("ne{}", reads));
    return absl::OkStatus();
  });
  const auto bytes = test::Must(ReadReplacedFile(&files, path));
  CHECK(bytes == "ne3");
  CHECK(reads == 4);
}

TEST_CASE("ListSegments returns segments in offset order and omits replaced ones", "[inspect]") {
  const test::TempDir directory;
  for (const char* name :
       {"00000000000000000100.log", "00000000000000000007.log", "00000000000000000007.index",
        "7.log", "00000000000000000200.log", "00000000000000000100-00000000000000000200-2.log"}) {
    test::WriteFileText(directory / name, "");
  }
  const auto segments = test::Must(internal::ListSegments(FileSystem::Posix(), directory.path()));
  CHECK((segments == std::vector<internal::SegmentName>{7, {100, 200, 2}, 200}));
  CHECK(internal::ListSegments(FileSystem::Posix(), directory / "none").value().empty());
}

TEST_CASE("the error for a corrupt catalog or checkpoint starts with its path", "[inspect]") {
  const test::TempDir directory;
  const std::string path = directory / "file";
  CHECK(absl::IsNotFound(ReadCatalog(FileSystem::Posix(), path).status()));
  test::WriteFileText(path, "neither");
  for (const absl::Status& status : {ReadCatalog(FileSystem::Posix(), path).status(),
                                     ReadCheckpoint(FileSystem::Posix(), path).status()}) {
    CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
    CHECK(status.message().find(path) == 0);
  }
}

TEST_CASE("FindHolder identifies the process that has a log open", "[inspect]") {
  const test::TempDir directory;
  auto log = test::Must(Log::Open({.directory = directory / "log"}));
  CHECK(FindHolder(directory / "log") == fmt::format("process {}", getpid()));
  REQUIRE(log.Close().ok());
  CHECK(FindHolder(directory / "log").empty());
  CHECK(FindHolder(directory / "none").empty());
}

}  // namespace
}  // namespace eventlog::inspect
