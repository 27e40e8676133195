#include "io/read_only_files.h"

#include <string>
#include <vector>

#include "core/io/file_io.h"
#include "eventlog/errors.h"
#include "eventlog/testing/memory_file_system.h"
#include "io/durable_file.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

using test::Contents;
using test::MakeFile;

TEST_CASE("ReadOnlyFiles reads existing files and rejects modifications", "[io]") {
  MemoryFileSystem disk;
  REQUIRE(disk.CreateDirectory("log").ok());
  REQUIRE(MakeFile(&disk, "log/old", "old bytes") != nullptr);
  ReadOnlyFiles files(&disk);

  CHECK(Contents(&files, "log/old") == "old bytes");
  const absl::Status refused[] = {files.CreateDirectory("log/new"),
                                  files.Rename("log/old", "log/new"),
                                  files.Link("log/old", "log/new"), files.Remove("log/old"),
                                  files.LockDirectory("log").status()};
  for (const absl::Status& status : refused) CHECK(ReasonOf(status) == ErrorReason::kReadOnly);
  CHECK(absl::IsNotFound(files.Remove("log/none")));
  CHECK(*disk.List("log") == std::vector<std::string>{"old"});
}

TEST_CASE("a file created through ReadOnlyFiles exists only in memory", "[io]") {
  MemoryFileSystem disk;
  REQUIRE(disk.CreateDirectory("log").ok());
  ReadOnlyFiles files(&disk);
  REQUIRE(ReplaceFile(&files, "log/index", "bytes").ok());
  CHECK(Contents(&files, "log/index") == "bytes");
  CHECK(disk.List("log")->empty());
  CHECK(files.Remove("log/index").ok());
  CHECK(absl::IsNotFound(files.OpenFile("log/index", FileSystem::Open::kReadOnly).status()));
}

}  // namespace
}  // namespace eventlog::internal
