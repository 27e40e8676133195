#include "system/syscalls/syscall_faults.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <vector>

#include "base/assert.h"
#include "eventlog/file_system.h"
#include "fmt/format.h"
#include "support/child_report.h"
#include "support/temp_dir.h"
#include "system/syscalls/system_calls.h"

namespace eventlog::test {
namespace {

// The child's progress, in shared memory, so that the parent can report it after a crash.
struct Shared {
  SyscallFigures stats;
  char point[256] = {};
};

class Run {
 public:
  Run(const Scenario& scenario, const SyscallFaultOptions& options, Shared* shared)
      : scenario_(scenario),
        shared_(shared),
        application_(&clock_, options.seed, [this](const Fact& fact) { oracle_.Learn(fact); }) {}

  // Runs the scenario without faults, and returns the names of its system calls.
  std::vector<std::string_view> Calls(absl::Status* status);
  std::string WithFault(int64_t number, CallError error);

 private:
  absl::Status Work();
  std::string CheckLostWrite(std::string_view call, std::string_view before_last,
                             const absl::Status& status);
  std::string CheckError(const absl::Status& status);
  std::string CheckPoisoned();

  const Scenario& scenario_;
  const TempDir directory_;
  Shared* const shared_;
  ManualClock clock_;
  Oracle oracle_;
  Application application_;
};

absl::Status Run::Work() {
  const absl::Status opened =
      application_.Open(application_.Options(FileSystem::Posix(), directory_ / "log"));
  return opened.ok() ? scenario_.run(&application_) : opened;
}

std::vector<std::string_view> Run::Calls(absl::Status* status) {
  FailCall(0, CallError::kIoError);
  *status = Work();
  return StopFailing();
}

// An open log reports a device failure as kPoisoned and a full disk as kDiskFull. Reads return the
// device's error.
std::string Run::CheckError(const absl::Status& status) {
  if (status.ok() || absl::IsResourceExhausted(status) || absl::IsInternal(status) ||
      ReasonOf(status) == ErrorReason::kPoisoned) {
    return "";
  }
  return "unexpected error: " + status.ToString();
}

// Returns whether a device error, as opposed to a resource shortage, has lost a write.
bool IsLostWrite(std::string_view call, CallError error) {
  constexpr std::string_view kChanges[] = {"fdatasync", "fsync", "pwrite", "pwritev", "ftruncate"};
  return (error == CallError::kIoError || error == CallError::kLateSync) &&
         std::find(std::begin(kChanges), std::end(kChanges), call) != std::end(kChanges);
}

// Returns whether a failed write may go unreported. That is allowed for the pid in the lock file,
// which is only informational; an index, which is rebuilt if missing; an arena file before its use,
// because the journal replaces it; and the reserve file, which has no data and may have any size.
// An fsync of a partition directory that follows a rename, with only an open in between, is for the
// name of an index.
bool MayBeAbsorbed(std::string_view call, std::string_view before_last, const std::string& path) {
  const bool in_partition = path.find("/segments/") != path.npos;
  return path.ends_with("/lock") || path.ends_with("index.tmp") || path.ends_with(".arena") ||
         path.ends_with("/journal/reserve") ||
         (in_partition && call == "fsync" && before_last == "renameat");
}

// Checks that a lost write is reported to the application by its next call at the latest, and that
// the log stops accepting writes.
std::string Run::CheckLostWrite(std::string_view call, std::string_view before_last,
                                const absl::Status& status) {
  const std::string path = FailedPath();
  if (status.ok()) {
    const bool heard = ReasonOf(application_.log()->RunMaintenance()) == ErrorReason::kPoisoned;
    const bool absorbed = heard || MayBeAbsorbed(call, before_last, path);
    return absorbed ? "" : "the failure was swallowed, for " + path;
  }
  const absl::Status now = application_.log()->ListTopics().status();
  if (ReasonOf(status) == ErrorReason::kPoisoned || ReasonOf(now) == ErrorReason::kClosed)
    return "";
  return fmt::format("the log is not poisoned after a failure of {}: {}", path, status.ToString());
}

// Checks that nothing is acknowledged before Reopen, even though every system call would succeed.
std::string Run::CheckPoisoned() {
  ++shared_->stats.stopped;
  const auto topics = application_.log()->ListTopics();
  if (!topics.ok()) return topics.status().ToString();
  std::vector<absl::Status> answers = {application_.log()->CreateTopic("late").status(),
                                       application_.log()->RunMaintenance()};
  for (const std::string& topic : *topics) {
    answers.push_back(application_.log()->OpenTopic(topic)->Append({.value = "late"}).status());
  }
  for (const absl::Status& answer : answers) {
    if (ReasonOf(answer) != ErrorReason::kPoisoned)
      return "expected kPoisoned from a poisoned log, got: " + answer.ToString();
  }
  return "";
}

std::string Run::WithFault(int64_t number, CallError error) {
  FailCall(number, error);
  const absl::Status status = Work();
  const auto calls = StopFailing();
  if (static_cast<int64_t>(calls.size()) < number) return "the call was not made";
  if (status.ok()) ++shared_->stats.absorbed;
  if ((error == CallError::kInterrupted || error == CallError::kShort) && !status.ok()) {
    return "it was not absorbed: " + status.ToString();
  }
  if (std::string wrong = CheckError(status); !wrong.empty()) return wrong;
  const auto at = static_cast<std::size_t>(number) - 1;
  if (IsLostWrite(calls[at], error)) {
    std::string wrong = CheckLostWrite(calls[at], at > 1 ? calls[at - 2] : "", status);
    if (!wrong.empty()) return wrong;
  }
  // Open failed, or the scenario has closed the log.
  if (ReasonOf(application_.log()->ListTopics().status()) == ErrorReason::kClosed) {
    ++shared_->stats.closed;
    const absl::Status again =
        application_.Open(application_.Options(FileSystem::Posix(), directory_ / "log"));
    if (!again.ok()) return "Open: " + again.ToString();
  } else if (ReasonOf(status) == ErrorReason::kPoisoned) {
    if (std::string wrong = CheckPoisoned(); !wrong.empty()) return wrong;
  }
  if (const absl::Status reopened = application_.Reopen(); !reopened.ok()) {
    return "Reopen: " + reopened.ToString();
  }
  std::string wrong = oracle_.Verify(application_.log(), Crash::kNone, clock_.Monotonic());
  if (!wrong.empty()) return wrong;
  const absl::Status restarted = application_.Restart();
  if (!restarted.ok()) return "after a restart: " + restarted.ToString();
  wrong = oracle_.Verify(application_.log(), Crash::kNone, clock_.Monotonic());
  return wrong.empty() ? "" : "after a restart: " + wrong;
}

std::string RunAll(const Scenario& scenario, const SyscallFaultOptions& options, Shared* shared) {
  absl::Status status;
  const auto calls = Run(scenario, options, shared).Calls(&status);
  if (!status.ok()) return fmt::format("{}: {}", scenario.name, status.ToString());
  shared->stats.calls += static_cast<int64_t>(calls.size());
  auto at = static_cast<int64_t>(options.seed);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    for (const CallError error : kCallErrors) {
      if (!CanFailWith(calls[i], error) || at++ % options.every != 0) continue;
      const std::string point =
          fmt::format("{}, seed {}, call {} of {}, {}: {}", scenario.name, options.seed, i + 1,
                      calls.size(), calls[i], NameOf(error));
      std::strncpy(shared->point, point.c_str(), sizeof shared->point - 1);
      ++shared->stats.points;
      const std::string wrong =
          Run(scenario, options, shared).WithFault(static_cast<int64_t>(i) + 1, error);
      if (!wrong.empty()) return fmt::format("{}: {}", point, wrong);
    }
  }
  return "";
}

}  // namespace

std::string FailEverySystemCall(const Scenario& scenario, const SyscallFaultOptions& options,
                                SyscallFigures* stats) {
  void* const page =
      mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  EVENTLOG_ASSERT(page != MAP_FAILED);
  auto* const shared = new (page) Shared;
  std::string wrong = ReportOfChild([&] { return RunAll(scenario, options, shared); });
  if (wrong.starts_with(" died")) wrong = shared->point + (":" + wrong);
  stats->calls += shared->stats.calls;
  stats->points += shared->stats.points;
  stats->absorbed += shared->stats.absorbed;
  stats->stopped += shared->stats.stopped;
  stats->closed += shared->stats.closed;
  munmap(page, sizeof(Shared));
  return wrong;
}

}  // namespace eventlog::test
