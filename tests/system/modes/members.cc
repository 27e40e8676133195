#include "system/modes/members.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <utility>

#include "absl/time/clock.h"
#include "base/assert.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "system/modes/member.h"

namespace eventlog::test::modes {
namespace {

constexpr absl::Duration kHangTime = absl::Seconds(45);

pid_t ForkChild(absl::FunctionRef<void()> run) {
  const pid_t pid = fork();
  EVENTLOG_ASSERT(pid >= 0);
  if (pid != 0) return pid;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (const int fatal : {SIGABRT, SIGSEGV, SIGTERM})
    signal(fatal, SIG_DFL);  // Catch2 handles them
  signal(SIGINT, SIG_IGN);
  run();
  _exit(1);
}

void KillChild(pid_t* pid) {
  if (*pid == 0) return;
  kill(*pid, SIGKILL);
  waitpid(std::exchange(*pid, 0), nullptr, 0);
}

}  // namespace

Members::~Members() {
  for (pid_t& pid : pids_) KillChild(&pid);
  KillChild(&cluster_);
}

absl::Status Members::StartCluster() {
  cluster_ = ForkChild([this] { RunCluster(plan_, &facts_); });
  return Await([this] { return facts_.cluster_address.Get().empty() ? "no cluster" : ""; });
}

void Members::Start(std::size_t member) {
  MemberFacts& facts = facts_.members[member];
  facts.is_writer = facts.must_close = facts.must_serve = facts.holds_fsync = false;
  for (WorkloadReport& report : facts.reports) report.round = report.checked = 0;
  pids_[member] = ForkChild([&, seed = rng_.Next()] { RunMember(plan_, &facts_, member, seed); });
}

void Members::Kill(std::size_t member) {
  KillChild(&pids_[member]);
  facts_.members[member].is_writer = false;
}

absl::Status Members::Close(std::size_t member) {
  facts_.members[member].must_close = true;
  return Await([&] { return pids_[member] == 0 ? "" : fmt::format("Close in member {}", member); });
}

// Waits until every thread has stopped. One that still ran could take over the log from a killed
// owner, and then hold its lock while it is suspended.
void Members::Suspend(std::size_t member) {
  kill(pids_[member], SIGSTOP);
  siginfo_t state = {};
  waitid(P_PID, static_cast<id_t>(pids_[member]), &state, WSTOPPED | WEXITED | WNOWAIT);
}

void Members::Resume(std::size_t member) { kill(pids_[member], SIGCONT); }

absl::Status Members::CheckHealth() {
  for (std::size_t member = 0; member < pids_.size(); ++member) {
    int status = 0;
    if (pids_[member] == 0 || waitpid(pids_[member], &status, WNOHANG) == 0) continue;
    pids_[member] = 0;
    if (status == 0 && facts_.members[member].must_close) continue;
    if (facts_.has_violation) return absl::InternalError(facts_.violation.Get());
    return absl::InternalError(fmt::format("member {} ended with wait status {}", member, status));
  }
  return absl::OkStatus();
}

absl::Status Members::RunUntil(absl::FunctionRef<bool()> is_done, absl::Duration limit) {
  const absl::Duration end = Clock::System()->Monotonic() + limit;
  for (;; absl::SleepFor(absl::Milliseconds(2))) {
    EVENTLOG_RETURN_IF_ERROR(CheckHealth());
    if (is_done() || Clock::System()->Monotonic() >= end) return absl::OkStatus();
  }
}

absl::Status Members::Await(absl::FunctionRef<std::string()> missing) {
  std::string last;
  EVENTLOG_RETURN_IF_ERROR(RunUntil([&] { return (last = missing()).empty(); }, kHangTime));
  return last.empty() ? absl::OkStatus() : absl::InternalError("no progress: " + last);
}

}  // namespace eventlog::test::modes
