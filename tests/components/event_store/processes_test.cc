// Sixteen threads in four processes book seats while the processes are killed at random.
// EVENTLOG_KILLS sets the length. [promise:event-order] [promise:event-conditions]
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <iostream>
#include <map>
#include <set>
#include <thread>

#include "absl/time/clock.h"
#include "base/checksum.h"
#include "components/event_store/stores.h"
#include "fmt/format.h"
#include "support/environment.h"
#include "support/lab/rng.h"
#include "support/lab/shared_memory.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

constexpr int kWriterProcesses = 4;
constexpr int kThreadsEach = 4;
constexpr int kSeats = 5;
constexpr int kCoursesPerStudent = 2;
constexpr int kCommandsPerTerm = 64;  // each term has new courses and students
constexpr std::size_t kMaxPositions = 1 << 22;

struct Progress {
  std::atomic<int> commands;
  std::atomic<int> next[kWriterProcesses * kThreadsEach];  // each writer's unacknowledged command
  // A repeated command must have the term of its first try.
  std::atomic<int> sent[kWriterProcesses * kThreadsEach];
  std::atomic<int> terms[kWriterProcesses * kThreadsEach][2];
  std::atomic<int64_t> last_position[kWriterProcesses * kThreadsEach][2];
  // The live projection: for each position, the hash of all events up to it.
  uint64_t digests[kMaxPositions];
};

uint64_t Digest(uint64_t before, const EventView& event) {
  return internal::Hash64(fmt::format("{} {} {}", event.position(), event.type(), event.data()),
                          before);
}

absl::Status Book(Command& command, const std::string& id, int term, Rng rng) {
  const std::string course = fmt::format("course:{}.{}", term, rng.Below(4));
  const std::string student = fmt::format("student:{}.{}", term, rng.Below(12));
  std::map<std::string, int> counts;
  EVENTLOG_RETURN_IF_ERROR(command.Read(
      {{.tags = {course}, .types = {"Booked"}}, {.tags = {student}, .types = {"Booked"}}},
      [&](const EventView& event) {
        for (const std::string_view tag : event.tags()) ++counts[std::string(tag)];
        return absl::OkStatus();
      }));
  const bool fits = counts[course] < kSeats && counts[student] < kCoursesPerStudent;
  command.Append({student, "Requested", std::string(rng.Below(3000), '.')});
  command.Append({course, fits ? "Booked" : "Declined", id, {course, student}});
  return absl::OkStatus();
}

// Starts by repeating its last acknowledged command, and then the one that the kill interrupted.
absl::Status Write(const EventStore& store, int writer, Progress* progress) {
  for (int number = std::max(progress->next[writer] - 1, 0);; progress->next[writer] = ++number) {
    const std::string id = fmt::format("{}.{}", writer, number);
    std::atomic<int>& term = progress->terms[writer][number % 2];
    if (number == progress->sent[writer]) {
      term = progress->commands / kCommandsPerTerm;
      ++progress->sent[writer];
    }
    const auto result = store.Execute(
        id, [&](Command& command) { return Book(command, id, term, Rng(internal::Hash64(id))); });
    if (absl::IsInternal(result.status())) return Write(store, writer, progress);  // 3 owners died
    EVENTLOG_RETURN_IF_ERROR(result);
    const int64_t before = progress->last_position[writer][number % 2].exchange(result->position);
    if (number < progress->next[writer] && (!result->is_duplicate || before != result->position)) {
      return absl::DataLossError("a repeated command has a new position");
    }
    ++progress->commands;
  }
}

absl::Status Project(const EventStore& store, Progress* progress) {
  auto subscription = store.Subscribe({.name = "live", .max_poll_events = 3});
  while (ReasonOf(subscription.status()) == ErrorReason::kGroupActive) {  // the killed predecessor
    subscription = store.Subscribe({.name = "live", .max_poll_events = 3});
  }
  EVENTLOG_RETURN_IF_ERROR(subscription);
  uint64_t digest =
      subscription->checkpoint() < 0 ? 0 : progress->digests[subscription->checkpoint()];
  for (EventPage page;;) {
    EVENTLOG_RETURN_IF_ERROR(subscription->Poll(absl::InfiniteDuration(), &page));
    if (page.size() % 2 != 0) return absl::DataLossError("a poll ended inside a commit");
    for (const EventView& event : page) {
      digest = Digest(digest, event);
      const uint64_t before = std::exchange(progress->digests[event.position()], digest);
      if (before != 0 && before != digest) return absl::DataLossError("an event has changed");
    }
    const absl::Status committed = page.caught_up() ? subscription->Commit() : absl::OkStatus();
    if (!absl::IsInternal(committed)) EVENTLOG_RETURN_IF_ERROR(committed);
  }
}

void ExitUnlessOk(const absl::Status& status) {
  if (status.ok()) return;
  std::cerr << status << "\n";
  _exit(1);
}

// The process after the writers runs the projection.
pid_t StartProcess(const std::string& directory, int number, Progress* progress) {
  if (const pid_t child = fork(); child != 0) {
    REQUIRE(child > 0);
    return child;
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  auto log = Log::Open({.directory = directory, .shared = true});
  ExitUnlessOk(log.status());
  const auto store = EventStore::Open(*log, "events");
  ExitUnlessOk(store.status());
  if (number == kWriterProcesses) ExitUnlessOk(Project(*store, progress));
  for (int i = number * kThreadsEach; i < (number + 1) * kThreadsEach; ++i) {
    std::thread([&, i] { ExitUnlessOk(Write(*store, i, progress)); }).detach();
  }
  for (;;) pause();
}

void KillProcess(pid_t child) {
  kill(child, SIGKILL);
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE((WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL));
}

void CheckHistory(const EventStore& store, const Progress& progress) {
  auto rebuilt = Must(store.Subscribe({}));
  std::map<std::string, int> booked;
  std::set<std::string> commands;
  uint64_t digest = 0;
  for (EventPage page; !page.caught_up();) {
    Must(rebuilt.Poll(absl::ZeroDuration(), &page));
    for (const EventView& event : page) {
      digest = Digest(digest, event);
      REQUIRE(digest == progress.digests[event.position()]);
      if (event.type() == "Requested") continue;
      REQUIRE(commands.emplace(event.data()).second);
      int& seats = booked[std::string(event.tags()[0])];
      int& courses = booked[std::string(event.tags()[1])];
      REQUIRE((event.type() == "Booked") == (seats < kSeats && courses < kCoursesPerStudent));
      if (event.type() == "Booked") ++seats, ++courses;
    }
  }
  for (int writer = 0; writer < kWriterProcesses * kThreadsEach; ++writer) {
    for (int number = 0; number < progress.next[writer]; ++number) {
      REQUIRE(commands.contains(fmt::format("{}.{}", writer, number)));
    }
  }
}

TEST_CASE("killed writers overbook nothing and repeat nothing, and a rebuild equals the live run",
          "[once]") {
  const TempDir directory;
  Must(OpenStore({.directory = directory.path(), .background_thread = false},
                 {.topic = {.segment_bytes = 1 << 20, .batch_bytes = 4 << 10}})
           .log.Close());
  SharedMemory<Progress> progress;
  pid_t children[kWriterProcesses + 1];
  for (int i = 0; i <= kWriterProcesses; ++i)
    children[i] = StartProcess(directory.path(), i, &*progress);
  Rng rng(FromEnvironment("EVENTLOG_SEED", 1));
  for (uint64_t kills = FromEnvironment("EVENTLOG_KILLS", 25); kills > 0; --kills) {
    for (const int goal = progress->commands + 150; progress->commands < goal;) {
      REQUIRE(waitpid(-1, nullptr, WNOHANG) == 0);
      absl::SleepFor(absl::Milliseconds(1));
    }
    const auto victim = static_cast<int>(rng.Below(kWriterProcesses + 1));
    KillProcess(children[victim]);
    children[victim] = StartProcess(directory.path(), victim, &*progress);
  }
  for (int i = 0; i < kWriterProcesses; ++i) KillProcess(children[i]);
  {
    const OpenStore open({.directory = directory.path(), .shared = true});
    const auto last = Must(open.store.Append({{"end", "Requested"}, {"end", "Requested"}}));
    Must(open.store.WaitFor("live", last.position, absl::Minutes(2)));
  }
  KillProcess(children[kWriterProcesses]);
  CheckHistory(OpenStore({.directory = directory.path()}).store, *progress);
}

}  // namespace
}  // namespace eventlog::test
