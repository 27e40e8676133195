#include "system/modes/member.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "fmt/format.h"
#include "system/modes/copy_on_write.h"
#include "system/modes/full_disk.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

MemberFacts* this_member = nullptr;

[[noreturn]] void Fail(Facts* facts, const std::string& what) {
  if (!facts->has_violation.exchange(true)) facts->violation.Set(what);
  _exit(1);
}

// Whether the documentation allows this error during a fault.
bool IsTransient(const absl::Status& status, Deployment deployment) {
  switch (ReasonOf(status)) {
    case ErrorReason::kGroupActive:
    case ErrorReason::kNotHeld:
      return deployment == Deployment::kShared || deployment == Deployment::kReplicated;
    case ErrorReason::kNotLeader:
      return deployment == Deployment::kReplicated;
    case ErrorReason::kTimedOut:  // in a guest, if its records were deleted during a failover
      return deployment == Deployment::kReplicated ||
             absl::StrContains(status.message(), "have since been deleted");
    default:
      return absl::IsUnavailable(status);  // an external system, or a Kafka client
  }
}

// Runs one workload, and compares its results with the table.
class WorkloadRunner {
 public:
  WorkloadRunner(MemberLog* member, std::size_t feature, uint64_t seed)
      : member_(*member),
        facts_(member->facts()),
        feature_(Features()[feature]),
        report_(this_member->reports[feature]),
        rng_(seed),
        workload_(NewWorkload({feature_.name, member, &facts_.workloads[feature], rng_.Next()})) {}

  void Run() {
    for (absl::Status opened; !(opened = workload_->Open()).ok(); absl::SleepFor(kBackoff)) {
      report_.last_error.Set(opened.ToString());
    }
    for (Pacer pacer(&facts_); !this_member->must_close;) {
      const bool has_changed = Step();
      pacer.Pause(has_changed ? absl::Microseconds(rng_.Below(10'000)) : kBackoff);
    }
  }

 private:
  static constexpr absl::Duration kBackoff = absl::Milliseconds(10);

  bool Step() {
    const int64_t round = facts_.round;
    const Mode mode = member_.mode();
    const Cell& cell = feature_.in(mode);
    const absl::Status changed = workload_->Change();
    const bool is_standby = ReasonOf(changed) == ErrorReason::kGroupActive;
    if (cell.error.empty() ? changed.ok() || is_standby : cell.Names(changed)) {
      report_.mode = mode;
      report_.is_standby = is_standby;
      report_.round = member_.mode() == mode ? round : 0;
    } else if (changed.ok()) {
      report_.last_error.Set("a change was not rejected");
    } else {
      Note(mode, changed);
    }
    if (cell.reads()) {
      const absl::StatusOr<int64_t> checked = workload_->Check();
      if (checked.ok() && report_.checked.exchange(*checked) < *checked) workload_->NoteProgress();
      if (!checked.ok()) Note(mode, checked.status());
    }
    return changed.ok();
  }

  void Note(Mode mode, const absl::Status& error) {
    report_.last_error.Set(error.ToString());
    // Errors are expected while the log closes, but wrong results are not.
    if (this_member->must_close && !absl::IsInternal(error)) return;
    if (ReasonOf(error) == ErrorReason::kDiskFull) {
      ++facts_.disk.rejections;
      return;
    }
    if (IsTransient(error, member_.plan().deployment)) return;
    Fail(&facts_, fmt::format("{} in member {} ({}): {}", feature_.name, member_.index(),
                              NameOf(mode), error.ToString()));
  }

  MemberLog& member_;
  Facts& facts_;
  const Feature& feature_;
  WorkloadReport& report_;
  Rng rng_;
  const std::unique_ptr<Workload> workload_;
};

}  // namespace

void RunMember(const Plan& plan, Facts* facts, std::size_t member, uint64_t seed) {
  this_member = &facts->members[member];
  ObeyDiskFacts(&facts->disk, plan.log_directory());
  if (plan.is_copy_on_write) PretendCopyOnWrite();
  MemberLog log(plan, facts, member);
  absl::Status status = log.Open();
  while (plan.IsReadOnly(member) && ReasonOf(status) == ErrorReason::kDirectoryNotFound) {
    absl::SleepFor(absl::Milliseconds(5));
    status = log.Open();
  }
  if (!status.ok()) Fail(facts, fmt::format("Open in member {}: {}", member, status.ToString()));
  for (const std::size_t feature : plan.features) {
    std::thread([&log, feature, seed] {
      WorkloadRunner runner(&log, feature, seed + feature);
      runner.Run();
    }).detach();
  }
  while (!this_member->must_close) {
    if (this_member->must_serve) {
      status = log.ServeBriefly();
      if (!status.ok())
        Fail(facts, fmt::format("Serve in member {}: {}", member, status.ToString()));
      this_member->must_serve = false;
    }
    this_member->is_writer = log.log().is_owner();
    absl::SleepFor(absl::Milliseconds(2));
  }
  status = log.log().Close();
  if (!status.ok()) Fail(facts, fmt::format("Close in member {}: {}", member, status.ToString()));
  _exit(0);
}

void RunCluster(const Plan& plan, Facts* facts) {
  absl::StatusOr<Log> log = Log::Open({.directory = plan.cluster_directory()});
  const absl::StatusOr<KafkaServer> server = log.ok() ? KafkaServer::Start(*log) : log.status();
  if (!server.ok()) Fail(facts, "the cluster: " + server.status().ToString());
  facts->cluster_address.Set(server->address());
  for (;;) pause();
}

}  // namespace eventlog::test::modes

#ifdef __SANITIZE_THREAD__
// A member exits without waiting for its workloads, which may be joining a component's threads.
extern "C" const char* __tsan_default_options() { return "report_thread_leaks=0"; }
#endif

// Replaces the function of the C library, so that the supervisor can hold a member's fsyncs.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int fdatasync(int fd) {
  using eventlog::test::modes::this_member;
  while (this_member != nullptr && this_member->holds_fsync) {
    this_member->is_in_fsync = true;
    usleep(1000);
  }
  return static_cast<int>(syscall(SYS_fdatasync, fd));
}
