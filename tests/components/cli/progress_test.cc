#include "cli/progress.h"

#include <unistd.h>

#include <string>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::cli {
namespace {

using test::Arguments;
using test::TempDir;

// Runs the CLI with a terminal as its standard error, and returns that output.
std::string OnTerminal(const Arguments& arguments) {
  const test::ToolResult result = test::RunToolOnTerminal(arguments, STDERR_FILENO);
  CHECK(result.exit_code == 0);
  return result.err;
}

TEST_CASE("the progress bar shows the percentage, the total and the remaining time", "[cli]") {
  const Progress::Work work{.what = "verifying shop", .total = 1 << 20};
  CHECK(Progress::Line(work, 0, absl::ZeroDuration()) ==
        "verifying shop [........................]   0% of 1.0 MiB");
  CHECK(Progress::Line(work, 1 << 18, absl::Seconds(30)) ==
        "verifying shop [######..................]  25% of 1.0 MiB, 1 min 30 s left");
  CHECK(Progress::Line(work, 1 << 19, absl::Seconds(2)) ==
        "verifying shop [############............]  50% of 1.0 MiB, 2 s left");
  CHECK(Progress::Line(work, 1 << 21, absl::Seconds(2)).find("100% of 1.0 MiB, 0 s left") !=
        std::string::npos);
  CHECK(Progress::Line({.what = "recovering shop", .size_bytes = 2048}, 0, absl::Seconds(4)) ==
        "recovering shop: 2.0 KiB, 4 s so far");
}

TEST_CASE("the progress bar is drawn only for a large log and only on a terminal", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  std::string megabyte;
  while (megabyte.size() < 1 << 20) megabyte += std::string(9999, 'x') + "\n";
  test::WriteFileText(directory / "lines", megabyte);
  REQUIRE(test::RunTool({"produce", log, "t", "--file", directory / "lines"}).exit_code == 0);
  CHECK(OnTerminal({"verify", log}).empty());
  Arguments produce = {"produce", log, "t"};
  for (int i = 0; i < 64; ++i) {
    produce.insert(produce.end(), {"--file", directory / "lines"});
  }
  REQUIRE(test::RunTool(produce).exit_code == 0);
  const std::string drawn = OnTerminal({"verify", log});
  CHECK(drawn.find("verifying " + log + " [") != std::string::npos);
  CHECK(drawn.ends_with("\r\033[K"));
  CHECK(OnTerminal({"verify", log, "--no-progress"}).empty());
  CHECK(OnTerminal({"recover", log, "--mode", "refuse", "--no-progress"}).empty());
  CHECK(test::RunTool({"verify", log}).err.empty());
}

}  // namespace
}  // namespace eventlog::cli
