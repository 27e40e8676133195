// Tests a log with 10,000 topics whose writer is killed while it creates more.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "components/cli/tool.h"
#include "eventlog/log.h"
#include "support/catch.h"
#include "support/lab/shared_memory.h"

namespace eventlog::test {
namespace {

std::string NameOfTopic(int number) { return "topic-" + std::to_string(100'000 + number); }

// Creates topics, resuming after the last one, until it is killed. Appends a record to every
// hundredth topic.
[[noreturn]] void MakeTopics(const std::string& path, std::atomic<int>* made) {
  auto log = Log::Open({.directory = path});
  for (int number = *made; log.ok(); *made = ++number) {
    const auto topic = log->OpenTopic(NameOfTopic(number), {.retention_bytes = 1 + number});
    if (!topic.ok()) break;
    const bool needs_record = number % 100 == 0 && topic->GetWatermarks(0)->high_watermark == 0;
    if (needs_record && !topic->Append({.value = NameOfTopic(number)}).ok()) break;
  }
  _exit(1);
}

// Checks that every acknowledged topic exists with its config and record, and that at most one
// other topic exists.
void CheckTopics(const LogOptions& options, int made) {
  auto log = Log::Open(options);
  REQUIRE(log.status().ToString() == "OK");
  const std::vector<std::string> names = log->ListTopics().value();
  REQUIRE((std::ssize(names) == made || std::ssize(names) == made + 1));
  int whole = 0;
  for (const std::string& name : names) {
    const TopicDescription topic = log->DescribeTopic(name).value();
    const int64_t records = topic.partitions.at(0).watermarks.high_watermark;
    if (name != NameOfTopic(whole) || topic.options.retention_bytes != 1 + whole) break;
    if (whole < made && records != (whole % 100 == 0 ? 1 : 0)) break;
    ++whole;
  }
  CHECK(whole == std::ssize(names));
}

TEST_CASE("killing a process that creates 10,000 topics leaves no topic partly created", "[cli]") {
  const TempDir directory;
  const std::string log = directory / "log";
  const std::string copy = directory / "copy";
  SharedMemory<std::atomic<int>> made;
  for (const int wanted : {100, 300, 3000, 10'000, 10'050, 10'100}) {
    const pid_t maker = fork();
    if (maker == 0) MakeTopics(log, &*made);
    const int before = *made;
    while (*made < std::max(wanted, before + 1)) {
      REQUIRE(waitpid(maker, nullptr, WNOHANG) == 0);
      absl::SleepFor(absl::Milliseconds(1));
    }
    if (wanted == 10'000) {  // while the writer is running
      CHECK(RunTool({"consume", log, NameOfTopic(9900)}).out == NameOfTopic(9900) + "\n");
      kill(maker, SIGSTOP);  // a backup needs a pause in topic creation
      CHECK(RunTool({"backup", log, copy}).err == "");
      CHECK(RunTool({"verify", copy}).exit_code == 0);
    }
    kill(maker, SIGKILL);
    waitpid(maker, nullptr, 0);
    if (wanted == 3000) CheckTopics({.directory = log, .open_mode = OpenMode::kReadOnly}, *made);
  }
  CHECK(RunTool({"verify", log}).exit_code == 0);
  CHECK(RunTool({"backup", log, copy}).exit_code == 0);
  CheckTopics({.directory = log}, *made);
  CheckTopics({.directory = copy, .open_mode = OpenMode::kReadOnly}, *made);
  const std::string listed = RunTool({"topic", "list", log}).out;
  CHECK(std::count(listed.begin(), listed.end(), '\n') >= *made);
}

}  // namespace
}  // namespace eventlog::test
