#include "system/modes/campaign.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include "eventlog/continuous_backup.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/child_report.h"
#include "support/lab/rng.h"
#include "support/lab/shared_memory.h"
#include "system/modes/members.h"
#include "system/modes/series.h"

namespace eventlog::test::modes {
namespace {

class Supervisor {
 public:
  Supervisor(const Plan& plan, Coverage* coverage)
      : plan_(plan), coverage_(*coverage), rng_(~plan.seed), members_(plan, &*facts_) {}

  absl::Status Run();
  const std::string& history() const { return history_; }

 private:
  absl::Status Inject(Fault fault);
  absl::Status JumpClock(std::size_t writer);
  absl::Status SuspendAcrossFailover();
  absl::Status KillDuringFsync();
  absl::Status Restore();
  absl::Status FillDisk();
  absl::Status StepDown(std::size_t owner);
  absl::Status AwaitProgress();
  // Waits until `holds` is true for every workload in every member.
  template <typename Condition>
  absl::Status AwaitReports(const char* what, Condition holds);
  void Count(Fault fault);
  absl::Status RunFor(uint64_t least_ms, uint64_t most_ms);
  // Returns an owner, a leader or the only writer.
  absl::StatusOr<std::size_t> AwaitWriter(std::optional<std::size_t> except = std::nullopt);
  // Returns the guest that is a standby in the fewest workloads.
  std::size_t BusiestGuest(std::size_t owner);

  const Plan& plan_;
  Coverage& coverage_;
  Rng rng_;
  SharedMemory<Facts> facts_;
  Members members_;
  std::string history_ = "start";
};

absl::Status Supervisor::Run() {
  EVENTLOG_RETURN_IF_ERROR(members_.StartCluster());
  for (std::size_t member = 0; member < plan_.members(); ++member) members_.Start(member);
  EVENTLOG_RETURN_IF_ERROR(AwaitProgress());
  for (const Fault fault : plan_.faults) {
    history_ += fmt::format(", {}", kFaultNames[static_cast<std::size_t>(fault)]);
    ++facts_->round;
    EVENTLOG_RETURN_IF_ERROR(RunFor(20, 80));
    EVENTLOG_RETURN_IF_ERROR(Inject(fault));
    EVENTLOG_RETURN_IF_ERROR(AwaitProgress());
    Count(fault);
  }
  return absl::OkStatus();
}

absl::Status Supervisor::Inject(Fault fault) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t writer, AwaitWriter());
  const std::size_t victim = rng_.Chance(128) ? writer : rng_.Below(plan_.members());
  switch (fault) {
    case Fault::kKill:
    case Fault::kClose:
      history_ += fmt::format(" of {} (writer {})", victim, writer);
      if (fault == Fault::kClose) EVENTLOG_RETURN_IF_ERROR(members_.Close(victim));
      members_.Kill(victim);
      EVENTLOG_RETURN_IF_ERROR(RunFor(0, 100));
      members_.Start(victim);
      break;
    case Fault::kSuspension:
      history_ += fmt::format(" of {} (writer {})", victim, writer);
      members_.Suspend(victim);
      EVENTLOG_RETURN_IF_ERROR(RunFor(10, plan_.deployment == Deployment::kReplicated ? 700 : 200));
      members_.Resume(victim);
      break;
    case Fault::kClockJump:
      return JumpClock(writer);
    case Fault::kStoppedReaders:
      facts_->are_readers_stopped = true;
      EVENTLOG_RETURN_IF_ERROR(RunFor(60 * kSimulatedDayMs, 70 * kSimulatedDayMs));
      facts_->are_readers_stopped = false;
      break;
    case Fault::kSuspensionAcrossFailover:
      return SuspendAcrossFailover();
    case Fault::kKillDuringFsync:
      return KillDuringFsync();
    case Fault::kRestore:
      return Restore();
    case Fault::kFullDisk:
      return FillDisk();
    case Fault::kStepDown:
      return StepDown(writer);
  }
  return absl::OkStatus();
}

// The clock jumps while the writer runs, or while it restarts.
absl::Status Supervisor::JumpClock(std::size_t writer) {
  const bool restarts = plan_.deployment != Deployment::kMemory && rng_.Chance(170);
  const bool is_forward = rng_.Chance(170);
  if (restarts) members_.Kill(writer);
  facts_->forward_clock_jumps += is_forward ? 1 : 0;
  facts_->clock_offset_seconds += (is_forward ? 8 : -8) * 86'400;
  if (restarts) members_.Start(writer);
  return absl::OkStatus();
}

// The suspended process loses its names to the standbys, and then continues with stale state.
absl::Status Supervisor::SuspendAcrossFailover() {
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t writer, AwaitWriter());
  const bool is_shared = plan_.deployment == Deployment::kShared;
  const std::size_t victim = is_shared ? BusiestGuest(writer) : writer;
  history_ += fmt::format(" of {} (writer {})", victim, writer);
  members_.Suspend(victim);
  if (is_shared) members_.Kill(writer);
  EVENTLOG_RETURN_IF_ERROR(AwaitWriter(writer).status());
  if (is_shared) members_.Start(writer);
  // It may hold a lock of an external system, so the others need not make progress.
  EVENTLOG_RETURN_IF_ERROR(RunFor(200, 400));
  members_.Resume(victim);
  return absl::OkStatus();
}

// A killed guest's write is still in progress in the owner when a standby tries to replace it.
absl::Status Supervisor::KillDuringFsync() {
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t writer, AwaitWriter());
  const bool kills_guest = plan_.deployment == Deployment::kShared && rng_.Chance(192);
  const std::size_t victim = kills_guest ? BusiestGuest(writer) : writer;
  history_ += fmt::format(" of {} (writer {})", victim, writer);
  MemberFacts& held = facts_->members[writer];
  held.is_in_fsync = false;
  held.holds_fsync = true;
  // With `process` durability, there may be no fsync.
  EVENTLOG_RETURN_IF_ERROR(
      members_.RunUntil([&] { return held.is_in_fsync.load(); }, absl::Milliseconds(200)));
  EVENTLOG_RETURN_IF_ERROR(RunFor(0, 30));
  members_.Kill(victim);
  members_.Start(victim);
  EVENTLOG_RETURN_IF_ERROR(RunFor(50, 100));
  held.holds_fsync = false;
  return absl::OkStatus();
}

// The writer is killed while the disk is full, and the log is recovered before space is free again.
absl::Status Supervisor::FillDisk() {
  DiskFacts& disk = facts_->disk;
  disk.free_bytes = disk.rejections = 0;
  disk.is_full = disk.was_full = true;
  // The workloads may not use up their preallocated space.
  EVENTLOG_RETURN_IF_ERROR(
      members_.RunUntil([&] { return disk.rejections > 0; }, absl::Seconds(1)));
  ++facts_->round;  // the workloads continue at full speed
  EVENTLOG_RETURN_IF_ERROR(RunFor(100, 300));
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t writer, AwaitWriter());
  history_ += fmt::format(" ({} rejections, writer {})", disk.rejections.load(), writer);
  members_.Kill(writer);
  members_.Start(writer);
  EVENTLOG_RETURN_IF_ERROR(AwaitWriter().status());
  EVENTLOG_RETURN_IF_ERROR(RunFor(50, 150));
  disk.is_full = false;
  return absl::OkStatus();
}

// The log moves to a guest and back, and then to any process.
absl::Status Supervisor::StepDown(std::size_t owner) {
  for (const std::size_t next : {BusiestGuest(owner), owner, std::size_t{rng_.Below(3)}}) {
    history_ += fmt::format(" for {}", next);
    std::atomic<bool>& must_serve = facts_->members[next].must_serve;
    must_serve = true;
    EVENTLOG_RETURN_IF_ERROR(members_.Await([&] { return must_serve ? "no server starts" : ""; }));
    EVENTLOG_RETURN_IF_ERROR(RunFor(0, 100));
  }
  return absl::OkStatus();
}

// Restores the backup, and then deletes each topic and brings it back from a store.
absl::Status RestoreEachTopic(const std::string& backup, const std::string& directory) {
  const auto store = DirectoryStore(backup + "-store");
  EVENTLOG_ASSIGN_OR_RETURN(auto upload,
                            ContinuousBackup::Start({.directory = backup, .store = store}));
  EVENTLOG_RETURN_IF_ERROR(upload.CatchUp(absl::Minutes(1)));
  EVENTLOG_RETURN_IF_ERROR(Log::Restore(backup, directory));
  EVENTLOG_ASSIGN_OR_RETURN(Log log,
                            Log::Open({.directory = directory, .background_thread = false}));
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> topics, log.ListTopics());
  for (const std::string& topic : topics) EVENTLOG_RETURN_IF_ERROR(log.DeleteTopic(topic));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  for (const std::string& topic : topics) {
    EVENTLOG_RETURN_IF_ERROR(
        RestoreFromStore({.store = store, .directory = directory, .topic = topic}));
  }
  return absl::OkStatus();
}

// Takes a backup under load, lets the log advance, and then replaces it with the backup.
absl::Status Supervisor::Restore() {
  std::map<SeriesFacts*, std::vector<int64_t>> before_backup;
  for (const std::size_t feature : plan_.features) {
    for (SeriesFacts& series : facts_->workloads[feature].series) {
      before_backup[&series] = AcknowledgedIn(series);
    }
  }
  const std::string log = plan_.log_directory();
  const std::string backup = fmt::format("{}/backup-{}", plan_.directory, facts_->round.load());
  const std::string backed_up = ReportOfChild([&] {
    const absl::StatusOr<Log> reader =
        Log::Open({.directory = log, .open_mode = OpenMode::kReadOnly});
    return (reader.ok() ? reader->Backup(backup) : reader.status()).ToString();
  });
  if (backed_up != "OK") return Violation("Backup: " + backed_up);
  EVENTLOG_RETURN_IF_ERROR(AwaitProgress());
  for (std::size_t member = 0; member < plan_.members(); ++member) members_.Kill(member);
  std::filesystem::remove_all(log);
  const std::string restored = ReportOfChild([&, by_topic = rng_.Chance(170)] {
    return (by_topic ? RestoreEachTopic(backup, log) : Log::Restore(backup, log)).ToString();
  });
  if (restored != "OK") return Violation("Restore: " + restored);
  for (auto& [series, acknowledged] : before_backup) {
    acknowledged.resize(static_cast<std::size_t>(series->lanes));
    std::ranges::copy(acknowledged, series->acknowledged.begin());
    series->lanes_before_restore = series->lanes.load();
  }
  for (TargetFacts& target : facts_->targets) target.next_offset = 0;
  ++facts_->restores;
  for (std::size_t member = 0; member < plan_.members(); ++member) members_.Start(member);
  return absl::OkStatus();
}

absl::Status Supervisor::AwaitProgress() {
  const int64_t round = ++facts_->round;
  EVENTLOG_RETURN_IF_ERROR(AwaitReports(
      "has not had the result that the table requires",
      [&](const WorkloadReport& report, const Cell&) { return report.round == round; }));
  // The first increase may be for changes from before the fault.
  for (int increase = 0; increase < 2; ++increase) {
    std::map<const WorkloadReport*, int64_t> before;
    EVENTLOG_RETURN_IF_ERROR(AwaitReports("", [&](const WorkloadReport& report, const Cell&) {
      return before.emplace(&report, report.checked).second;
    }));
    EVENTLOG_RETURN_IF_ERROR(
        AwaitReports("reads no new results", [&](const WorkloadReport& report, const Cell& cell) {
          return !cell.reads() || report.checked > before[&report];
        }));
  }
  return absl::OkStatus();
}

template <typename Condition>
absl::Status Supervisor::AwaitReports(const char* what, Condition holds) {
  return members_.Await([&]() -> std::string {
    for (std::size_t member = 0; member < plan_.members(); ++member) {
      for (const std::size_t index : plan_.features) {
        const Feature& feature = Features()[index];
        const WorkloadReport& report = facts_->members[member].reports[index];
        if (holds(report, feature.in(report.mode))) continue;
        return fmt::format("{} in member {} ({}) {}; its last error: {}", feature.name, member,
                           NameOf(report.mode), what, report.last_error.Get());
      }
    }
    return "";
  });
}

void Supervisor::Count(Fault fault) {
  for (std::size_t member = 0; member < plan_.members(); ++member) {
    for (const std::size_t feature : plan_.features) {
      const WorkloadReport& report = facts_->members[member].reports[feature];
      if (!report.is_standby) coverage_.Count(feature, report.mode, fault);
    }
  }
}

absl::Status Supervisor::RunFor(uint64_t least_ms, uint64_t most_ms) {
  return members_.RunUntil([] { return false; },
                           absl::Milliseconds(least_ms + rng_.Below(most_ms - least_ms)));
}

absl::StatusOr<std::size_t> Supervisor::AwaitWriter(std::optional<std::size_t> except) {
  std::size_t writer = 0;
  EVENTLOG_RETURN_IF_ERROR(members_.Await([&] {
    for (writer = 0; writer < plan_.members(); ++writer) {
      if (writer != except && facts_->members[writer].is_writer) return "";
    }
    return "no process has become the owner or the leader";
  }));
  return writer;
}

std::size_t Supervisor::BusiestGuest(std::size_t owner) {
  const auto standbys = [this](std::size_t member) {
    return std::ranges::count_if(plan_.features, [&](std::size_t feature) {
      return facts_->members[member].reports[feature].is_standby.load();
    });
  };
  const std::size_t first = (owner + 1) % 3;
  const std::size_t second = (owner + 2) % 3;
  return standbys(first) <= standbys(second) ? first : second;
}

}  // namespace

std::string RunCampaign(const Plan& plan, Coverage* coverage) {
  std::filesystem::create_directories(plan.directory);
  {
    Supervisor supervisor(plan, coverage);
    if (const absl::Status status = supervisor.Run(); !status.ok()) {
      return fmt::format("{}\n  in a {}\n  after: {}", std::string(status.message()),
                         plan.ToString(), supervisor.history());
    }
  }
  std::filesystem::remove_all(plan.directory);
  return "";
}

}  // namespace eventlog::test::modes
