// RLIMIT_FSIZE, which raises SIGXFSZ, RLIMIT_NOFILE, RLIMIT_NPROC and seccomp, in a child process.
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/stat.h>

#include <string>
#include <vector>

#include "support/catch.h"
#include "support/child_report.h"
#include "support/deny_system_call.h"
#include "support/no_threads.h"
#include "support/skip.h"
#include "support/temp_dir.h"
#include "system/limits/limited_log.h"

namespace eventlog::test {
namespace {

void Limit(__rlimit_resource_t resource, rlim_t soft) {
  rlimit limit;
  EVENTLOG_ASSERT(getrlimit(resource, &limit) == 0);
  limit.rlim_cur = soft;
  EVENTLOG_ASSERT(setrlimit(resource, &limit) == 0);
}

}  // namespace

TEST_CASE("logs get distinct IDs in a sandbox that forbids getrandom", "[limits]") {
  CHECK(ReportOfChild([] {
          EVENTLOG_ASSERT(DenySystemCall(SYS_getrandom, ENOSYS));
          const auto id = [] { return std::string(Log::Open({.memory = true})->cluster_id()); };
          const std::string first = id();
          return first == id() ? first : "";
        }) == "");
}

TEST_CASE("RLIMIT_FSIZE behaves like a full disk and never raises a signal",
          "[limits][promise:process-limits]") {
  int refused = 0;
  for (const rlim_t bytes : std::initializer_list<rlim_t>{0, 5, 100, 4096, 70'000, 256 << 10,
                                                          300 << 10, 600 << 10, 1 << 20}) {
    for (const bool found : {false, true}) {  // true: the log was created without the limit
      CAPTURE(bytes, found);
      const TempDir directory;
      const std::string report = ReportOfChild([&] {
        signal(SIGXFSZ, SIG_DFL);
        LimitedLog log(directory / "log");
        if (found) {
          log.Expect("Open", log.Open());
          log.Work(20);
          log.Expect("Close", log.application()->Close());
          if (log.refused() > 0) log.Fail("an operation was rejected without a limit");
        }
        Limit(RLIMIT_FSIZE, bytes);
        const absl::Status opened = log.Open();
        log.Expect("Open with the limit", opened);
        if (opened.ok()) {
          log.Work(30);
          log.Verify("with the limit");
        }
        const bool any_refused = log.refused() > 0;
        Limit(RLIMIT_FSIZE, RLIM_INFINITY);
        if (!opened.ok()) log.Expect("Open", log.Open());
        log.Verify("without the limit");
        log.ExpectNoRejection("without the limit");
        log.Verify("at the end");
        log.Kill();
        log.Expect("Open after a kill", log.Open());
        log.Verify("after a kill");
        return log.wrong() + (any_refused ? "refused" : "");
      });
      INFO(report);
      CHECK((report.empty() || report == "refused"));
      if (report == "refused") ++refused;
    }
  }
  CHECK(refused > 5);
}

TEST_CASE("RLIMIT_NOFILE causes errors, and the log recovers once the limit is raised",
          "[limits][promise:process-limits]") {
  int refused = 0;
  for (rlim_t files = 3; files < 24; ++files) {
    CAPTURE(files);
    const TempDir directory;
    const std::string report = ReportOfChild([&] {
      LimitedLog log(directory / "log");
      log.Expect("Open", log.Open());
      log.Work(8);
      const rlim_t usual = 1024;
      // Apply the limit to an open log, and then during Open.
      for (const bool open : {true, false}) {
        if (!open) log.Kill();
        Limit(RLIMIT_NOFILE, files);
        const absl::Status opened = open ? absl::OkStatus() : log.Open();
        log.Expect("Open with the limit", opened);
        if (opened.ok()) log.Work(8);
        Limit(RLIMIT_NOFILE, usual);
        if (!opened.ok()) log.Expect("Open", log.Open());
        log.Verify("without the limit");
        const int before = log.refused();
        log.Work(2);
        if (log.refused() != before) log.Fail("an operation was rejected without the limit");
        log.Verify("at the end");
      }
      return log.wrong() + (log.refused() > 0 ? "refused" : "");
    });
    INFO(report);
    CHECK((report.empty() || report == "refused"));
    if (report == "refused") ++refused;
  }
  CHECK(refused > 5);
}

TEST_CASE("the files of many logs leave the descriptors that select can use to the application",
          "[limits][promise:low-descriptors]") {
  constexpr rlim_t kLimit = 4096;
  rlimit limit;
  REQUIRE(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  if (limit.rlim_max < kLimit) return test::Skip("the descriptor limit is too low");
  const auto [count, partitions] = GENERATE(table<int, int32_t>({{2, 600}, {40, 1}}));
  const TempDir directory;
  CHECK(ReportOfChild([&, logs = count, width = partitions]() -> std::string {
          Limit(RLIMIT_NOFILE, kLimit);
          std::vector<Log> open_logs;
          for (int i = 0; i < logs; ++i) {
            Log& log =
                open_logs.emplace_back(*Log::Open({.directory = directory / std::to_string(i)}));
            const Topic topic = *log.OpenTopic(
                "t",
                {.partitions = width, .durability = Durability::kProcess, .batch_bytes = 1024});
            for (int32_t partition = 0; partition < width; ++partition) {
              if (!topic.Append({.value = "v", .partition = partition}).ok()) return "Append";
            }
          }
          int last = 0;
          for (int i = 0; i < FD_SETSIZE - 100; ++i) last = open("/dev/null", O_RDONLY | O_CLOEXEC);
          return last > 0 && last < FD_SETSIZE ? "" : std::to_string(last);
        }) == "");
}

TEST_CASE("at the thread limit, Open fails with the cause, or works without a background thread",
          "[limits]") {
  const TempDir directory;
  REQUIRE(chmod(directory.path().c_str(), 0777) == 0);
  CHECK(ReportOfChild([&]() -> std::string {
          AllowNoFurtherThread();
          const absl::Status refused = Log::Open({.directory = directory / "log"}).status();
          if (!absl::IsResourceExhausted(refused)) return refused.ToString();
          if (refused.message().find("TasksMax") == refused.message().npos) return "no cause";
          auto log = Log::Open({.directory = directory / "log", .background_thread = false});
          if (!log.ok()) return log.status().ToString();
          const auto topic = log->OpenTopic("t");
          const auto done = topic->Append({.value = "a"});
          return done.ok() ? log->Close().ToString() : done.status().ToString();
        }) == "OK");
}

}  // namespace eventlog::test
