#include "cli/disk_usage.h"

#include <filesystem>

#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::cli {
namespace {

TEST_CASE("BytesUnder sums file sizes recursively", "[cli]") {
  const test::TempDir directory;
  test::WriteFileText(directory / "a.log", "12345");
  std::filesystem::create_directory(directory / "below.log");
  test::WriteFileText(directory / "below.log/b.log", "123");
  test::WriteFileText(directory / "below.log/b.index", "12");
  CHECK(BytesUnder(directory.path()) == 10);
  CHECK(BytesUnder(directory.path(), ".log") == 8);
  CHECK(BytesUnder(directory / "none") == 0);
}

}  // namespace
}  // namespace eventlog::cli
