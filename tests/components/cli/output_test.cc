#include "cli/output.h"

#include <signal.h>
#include <unistd.h>

#include <string>
#include <thread>

#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::cli {
namespace {

TEST_CASE("Output writes on Flush or when its buffer is full", "[cli]") {
  const test::TempDir directory;
  const int fd = test::OpenForTool(directory / "out", O_WRONLY | O_CREAT);
  Output output(fd);
  REQUIRE(output.Append("a").ok());
  CHECK(test::ReadFileText(directory / "out").empty());
  REQUIRE(output.Flush().ok());
  CHECK(test::ReadFileText(directory / "out") == "a");
  REQUIRE(output.Append(std::string(Output::kBufferBytes, 'b')).ok());
  CHECK(test::ReadFileText(directory / "out").size() == Output::kBufferBytes + 1);
  close(fd);
}

TEST_CASE("Output returns Cancelled permanently after the reader closes the pipe", "[cli]") {
  auto* const before = signal(SIGPIPE, SIG_IGN);
  int ends[2];
  REQUIRE(pipe(ends) == 0);
  close(ends[0]);
  Output output(ends[1]);
  REQUIRE(output.Append("a").ok());
  CHECK(absl::IsCancelled(output.Flush()));
  CHECK(absl::IsCancelled(output.Append("b")));
  close(ends[1]);
  signal(SIGPIPE, before);
}

TEST_CASE("Output returns Internal if a write fails", "[cli]") {
  Output output(-1);
  REQUIRE(output.Append("a").ok());
  CHECK(absl::IsInternal(output.Flush()));
}

TEST_CASE("Output waits until a full non-blocking pipe is writable", "[cli]") {
  int ends[2];
  REQUIRE(pipe2(ends, O_CLOEXEC | O_NONBLOCK) == 0);
  const std::string text(4 << 20, 'a');
  std::string got;
  std::thread reader([&] {
    std::string some(1 << 12, '\0');
    for (ssize_t bytes; (bytes = read(ends[0], some.data(), some.size())) != 0;) {
      if (bytes > 0) got.append(some, 0, static_cast<std::size_t>(bytes));
    }
  });
  Output output(ends[1]);
  CHECK(output.Append(text).ok());
  CHECK(output.Flush().ok());
  close(ends[1]);
  reader.join();
  close(ends[0]);
  CHECK(got == text);
}

}  // namespace
}  // namespace eventlog::cli
