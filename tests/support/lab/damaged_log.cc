#include "support/lab/damaged_log.h"

#include <utility>

#include "eventlog/testing/fault_file_system.h"
#include "support/lab/oracle.h"

namespace eventlog::test {
namespace {

constexpr int64_t kCallsBetweenCopies = 60;

// Runs a scenario. Outputs the final disk and some earlier snapshots of its files.
absl::Status Leave(const Scenario& scenario, Ending ending, uint64_t seed, ManualClock* clock,
                   Oracle* oracle, std::unique_ptr<SimulatedDisk>* left,
                   std::vector<FileContents>* older) {
  SimulatedDisk disk;
  FaultFileSystem calls(&disk);
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    const bool copied = call.number % kCallsBetweenCopies == 0 && older->size() < 8;
    if (!copied) return absl::OkStatus();
    // Data that was not synced yet could be newer than what power loss leaves.
    older->push_back(ending == Ending::kPowerLoss
                         ? ContentsOf(*disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, seed))
                         : ContentsOf(disk));
    return absl::OkStatus();
  });
  Application application(clock, seed, [&](const Fact& fact) { oracle->Learn(fact); });
  absl::Status status = application.Open(application.Options(&calls));
  if (status.ok()) status = scenario.run(&application);
  if (status.ok() && ending == Ending::kClosed) status = application.Close();
  *left = ending == Ending::kPowerLoss ? disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, seed)
                                       : disk.AfterKill();
  calls.Heal();
  return status;
}

}  // namespace

std::string DamagedLog::Make(const Scenario& scenario, Ending ending, uint64_t seed) {
  Oracle oracle;
  const absl::Status made =
      Leave(scenario, ending, seed, &clock_, &oracle, &left_, &sources_.older);
  if (!made.ok()) return "the scenario failed: " + made.ToString();
  sources_.files = ContentsOf(*left_);
  {
    ManualClock clock;
    Oracle unused_oracle;
    std::unique_ptr<SimulatedDisk> other;
    std::vector<FileContents> none;
    const absl::Status another =
        Leave(scenario, Ending::kClosed, seed + 1, &clock, &unused_oracle, &other, &none);
    if (!another.ok()) return "the scenario of the second log failed: " + another.ToString();
    sources_.other = ContentsOf(*other);
  }
  const auto disk = Copy();
  auto log = Open(disk.get(), RecoveryMode::kRefuse);
  if (!log.ok()) return "before corruption: " + log.status().ToString();
  const Crash crash = ending == Ending::kPowerLoss ? Crash::kPowerLoss
                      : ending == Ending::kKilled  ? Crash::kKill
                                                   : Crash::kNone;
  std::string wrong = oracle.Verify(&*log, crash, clock_.Monotonic());
  if (!wrong.empty()) return "before corruption: " + wrong;
  auto image = TakeImage(left_.get(), &*log);
  if (!image.ok()) return "before corruption: " + image.status().ToString();
  image_ = *std::move(image);
  return "";
}

absl::StatusOr<Log> DamagedLog::Open(FileSystem* file_system, RecoveryMode mode) {
  LogOptions options = Application(&clock_, 0, [](const Fact&) {}).Options(file_system);
  options.random = &random_;
  options.recovery_mode = mode;
  options.tuning.cache_bytes = 0;  // cached reads must not hide corruption of the file
  return Log::Open(std::move(options));
}

}  // namespace eventlog::test
