#include "support/lab/ext4_power_loss.h"

#include <signal.h>
#include <sys/prctl.h>

#include <random>
#include <thread>

#include "absl/time/clock.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "support/child_report.h"
#include "support/lab/ext4_disk.h"
#include "support/lab/random_work.h"
#include "support/lab/shared_memory.h"

namespace eventlog::test {
namespace {

constexpr int kCalls = 120;    // power fails before one of this many calls
constexpr int kMicros = 3000;  // or, asynchronously, within this time

class Ext4Loop {
 public:
  Ext4Loop(const Ext4Options& options, Ext4Disk* disk, Ext4Stats* stats)
      : log_(options.directory + "/log"),
        cuts_(options.cuts),
        disk_(disk),
        stats_(stats),
        rng_(options.seed),
        calls_(options.files),
        application_(&clock_, options.seed, [this](const Fact& fact) { oracle_.Learn(fact); }) {}
  ~Ext4Loop() {
    if (!disk_->has_lost_power()) disk_->LosePower();  // so that closing the log writes nothing
  }

  std::string Run();

 private:
  void ArmPowerLoss(int calls);
  std::string Work();
  std::string Recover();
  int Below(int limit) { return static_cast<int>(rng_() % static_cast<uint64_t>(limit)); }

  const std::string log_;
  const int64_t cuts_;
  Ext4Disk* const disk_;
  Ext4Stats* const stats_;
  std::mt19937_64 rng_;
  ManualClock clock_;
  Oracle oracle_;
  FaultFileSystem calls_;
  Application application_;
  RandomWork work_{&application_, &rng_};
  int recovery_calls_ = 60;  // number of calls of the last recovery; initially an estimate
};

void Ext4Loop::ArmPowerLoss(int calls) {
  calls_.ResetCounts();
  calls_.Intercept([this, calls](const FaultFileSystem::Call& call) {
    if (call.number > calls && !disk_->has_lost_power()) disk_->LosePower();
    return absl::OkStatus();
  });
}

// Runs the workload until the power is lost and an operation fails.
std::string Ext4Loop::Work() {
  std::thread plug;
  if (Below(3) == 0) {
    plug = std::thread([this, micros = Below(kMicros)] {
      absl::SleepFor(absl::Microseconds(micros));
      disk_->LosePower();
    });
  } else {
    ArmPowerLoss(Below(kCalls));
  }
  absl::Status status = work_.MakeTopics();
  while (status.ok()) status = work_.Operate();
  const bool early = !disk_->has_lost_power();
  if (plug.joinable()) plug.join();
  calls_.Heal();
  return early ? "unexpected error without a power loss: " + status.ToString() : "";
}

// Repeats recovery until one run is not interrupted by a power loss.
std::string Ext4Loop::Recover() {
  absl::Status opened;
  for (int again = Below(3) == 0 ? 1 + Below(3) : 0;; --again) {
    application_.Abandon();
    if (disk_->has_lost_power()) disk_->MountAgain();
    calls_.ResetCounts();
    if (again > 0) ArmPowerLoss(Below(recovery_calls_));
    opened = application_.Open(application_.Options(&calls_, log_));
    calls_.Heal();
    if (!disk_->has_lost_power()) break;
    ++stats_->cuts;
    ++stats_->in_recovery;
  }
  recovery_calls_ = static_cast<int>(calls_.Count());
  return opened.ok() ? "" : "recovery failed: " + opened.ToString();
}

std::string Ext4Loop::Run() {
  std::string wrong = Recover();
  for (int64_t cut = 0; cut < cuts_ && wrong.empty(); ++cut) {
    wrong = Work();
    if (wrong.empty()) ++stats_->cuts;
    if (wrong.empty()) wrong = Recover();
    if (wrong.empty()) {
      wrong = oracle_.Verify(application_.log(), Crash::kPowerLoss, clock_.Monotonic());
    }
    if (!wrong.empty()) wrong = fmt::format("power loss {}: {}", cut, wrong);
    if (disk_->is_damaged()) {
      ++stats_->damaged;
      wrong.clear();
      break;
    }
  }
  stats_->records_verified += oracle_.records_verified();
  return wrong;
}

}  // namespace

std::string RunExt4PowerLosses(const Ext4Options& options, Ext4Stats* stats) {
  SharedMemory<Ext4Stats> shared;
  *shared = *stats;
  const std::string wrong = ReportOfChild([&]() -> std::string {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (std::string why = Ext4Disk::Isolate(); !why.empty()) return why;
    Ext4Disk disk(options.directory);
    if (std::string why = disk.Make(); !why.empty()) return why;
    shared->possible = true;
    return Ext4Loop(options, &disk, &*shared).Run();
  });
  *stats = *shared;
  if (wrong.empty() || !stats->possible) return wrong;
  return fmt::format("ext4, seed {}: {}", options.seed, wrong);
}

}  // namespace eventlog::test
