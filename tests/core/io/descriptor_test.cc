#include "os/posix/descriptor.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <thread>

#include "support/catch.h"
#include "support/child_report.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

using test::ReportOfChild;
using test::TempDir;

TEST_CASE("a new descriptor never gets the number of a closed standard stream", "[io]") {
  const TempDir directory;
  const int closed = GENERATE(range(1, 8));  // a bit for each stream
  CAPTURE(closed);
  const std::string report = ReportOfChild([&]() -> std::string {
    for (int fd = 0; fd < 3; ++fd) {
      if ((closed >> fd & 1) != 0) close(fd);
    }
    const int file = OpenDescriptor(AT_FDCWD, directory / "file", O_RDWR | O_CREAT | O_EXCL);
    const int event = NewDescriptor([] { return eventfd(0, EFD_CLOEXEC); });
    if (file < 3 || event < 3) return "got a descriptor below 3";
    if ((fcntl(file, F_GETFD) & fcntl(event, F_GETFD) & FD_CLOEXEC) == 0)
      return "FD_CLOEXEC is not set";
    for (int fd = 0; fd < 3; ++fd) {
      const bool is_closed = fcntl(fd, F_GETFD) == -1;
      if (is_closed != ((closed >> fd & 1) != 0)) return "a standard stream changed";
    }
    const int none = OpenDescriptor(AT_FDCWD, directory / "none", O_RDWR);
    return none == -1 && errno == ENOENT ? "" : "a missing file was opened";
  });
  CHECK(report.empty());
}

TEST_CASE("output to a closed standard stream never ends up in a file being opened", "[io]") {
  const TempDir directory;
  const std::string path = directory / "file";
  std::ofstream(path) << "what the file has";
  const std::string report = ReportOfChild([&]() -> std::string {
    for (int fd = 0; fd < 3; ++fd) close(fd);
    std::atomic<bool> stop{false};
    std::thread printer([&] {
      constexpr std::string_view kText = "a line of text";
      while (!stop) {
        for (int fd = 0; fd < 3; ++fd) syscall(SYS_write, fd, kText.data(), kText.size());
      }
    });
    std::atomic<int> low{0};
    const auto open_often = [&] {
      for (int i = 0; i < 5000; ++i) {
        const int fd = OpenDescriptor(AT_FDCWD, path, O_RDWR);
        if (fd < 3) ++low;
        close(fd);
      }
    };
    std::thread second(open_often);
    open_often();
    second.join();
    stop = true;
    printer.join();
    return low == 0 ? "" : "got a descriptor below 3";
  });
  CHECK(report.empty());
  std::ifstream file(path);
  CHECK(std::string(std::istreambuf_iterator<char>(file), {}) == "what the file has");
}

TEST_CASE("a new descriptor is moved above 2 if a standard stream closes concurrently", "[io]") {
  const std::string report = ReportOfChild([]() -> std::string {
    const int null = open("/dev/null", O_RDWR);
    for (int stream = 0; stream < 3; ++stream) dup2(null, stream);
    const int event = NewDescriptor([] {
      close(0);  // after NewDescriptor has found it open
      return eventfd(0, EFD_CLOEXEC);
    });
    return event >= 3 ? "" : "the descriptor is " + std::to_string(event);
  });
  CHECK(report.empty());
}

}  // namespace
}  // namespace eventlog::internal
