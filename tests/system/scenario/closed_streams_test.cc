// Tests of processes that run with standard input, output and error closed, as some daemons do.
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "support/catch.h"
#include "support/child_report.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

void CloseStandardStreams() {
  for (int fd = 0; fd < 3; ++fd) close(fd);
}

// Writes to the closed standard streams from another thread, until it is destroyed.
class Printer {
 public:
  Printer() : thread_([this] { Print(); }) {}
  ~Printer() {
    stop_ = true;
    thread_.join();
  }

 private:
  // Uses syscall(2), because ThreadSanitizer would report a race with other uses of these
  // descriptor numbers.
  void Print() {
    constexpr std::string_view kText = "a line of text that a library prints\n";
    while (!stop_) {
      for (int fd = 0; fd < 3; ++fd) syscall(SYS_write, fd, kText.data(), kText.size());
    }
  }

  std::atomic<bool> stop_{false};
  std::thread thread_;
};

TEST_CASE("writes to closed standard streams do not corrupt the log", "[scenario]") {
  Place place(World::kDirectory);
  const bool is_killed = GENERATE(false, true);
  const Durability durability = GENERATE(Durability::kDisk, Durability::kProcess);
  const std::string report = ReportOfChild([&]() -> std::string {
    CloseStandardStreams();
    const Printer printer;
    auto log = Log::Open(place.options());
    if (!log.ok()) return log.status().ToString();
    auto topic = log->OpenTopic("t", {.durability = durability});
    if (!topic.ok()) return topic.status().ToString();
    for (int i = 0; i < 100; ++i) {
      const auto appended = topic->Append({.value = std::to_string(i)});
      if (!appended.ok()) return appended.status().ToString();
    }
    if (is_killed) _exit(0);
    return log->Close().ok() ? "" : "Close failed";
  });
  REQUIRE(report.empty());
  std::vector<std::string> appended;
  for (int i = 0; i < 100; ++i) appended.push_back(std::to_string(i));
  Log log = OpenLog(place.options());
  CHECK(ReadTopic(&log, "t") == appended);
}

TEST_CASE("writes to closed standard streams do not make ReadyFd readable", "[scenario]") {
  Place place(AnyWorld());
  const std::string report = ReportOfChild([&]() -> std::string {
    CloseStandardStreams();
    const Printer printer;
    auto log = Log::Open(place.options());
    if (!log.ok() || !log->OpenTopic("t").ok()) return "cannot open the log or topic";
    auto consumer = log->NewConsumer({.topics = {"t"}});
    if (!consumer.ok()) return consumer.status().ToString();
    const auto fd = consumer->ReadyFd();
    if (!fd.ok() || *fd < 3) return "ReadyFd reuses the descriptor of a standard stream";
    pollfd polled{*fd, POLLIN, 0};
    return poll(&polled, 1, 20) == 0 ? "" : "readable without a record";
  });
  CHECK(report.empty());
}

}  // namespace
}  // namespace eventlog::test
