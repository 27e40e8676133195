#include "support/lab/random_history.h"

#include "eventlog/status_macros.h"

namespace eventlog::test {

RandomHistory::RandomHistory(uint64_t seed)
    : rng_(seed),
      disk_(std::make_unique<SimulatedDisk>()),
      application_(&clock_, seed, [this](const Fact& fact) {
        if (left_ == nullptr) oracle_.Learn(fact);  // ignore results after the crash
      }) {}

RandomHistory::~RandomHistory() {
  if (left_ == nullptr) CrashNow();  // so that closing the log writes nothing
}

void RandomHistory::ArmCrash(int calls, Crash crash) {
  calls_left_ = calls;
  crash_ = crash;
  left_ = nullptr;
}

void RandomHistory::CrashNow() {
  application_.Look();
  const auto survival =
      Below(4) == 0 ? SimulatedDisk::Survival::kNothing : SimulatedDisk::Survival::kSome;
  left_ =
      crash_ == Crash::kPowerLoss ? disk_->AfterPowerLoss(survival, rng_()) : disk_->AfterKill();
}

std::string RandomHistory::Run(int crashes, int operations) {
  for (int i = 0; i < crashes; ++i) {
    if (std::string wrong = RecoverAndVerify(); !wrong.empty()) return wrong;
    ArmCrash(Below(6 * operations), Below(4) != 0 ? Crash::kPowerLoss : Crash::kKill);
    if (Below(3) == 0) disk_->SetCapacity(disk_->Bytes() + Below(SimulatedDisk::kLittleRoom));
    const absl::Status status = Work(operations);
    if (!status.ok() && left_ == nullptr)
      return "unexpected error without a crash: " + status.ToString();
    if (left_ == nullptr) CrashNow();  // between two calls
    ++(crash_ == Crash::kPowerLoss ? stats_.power_losses : stats_.kills);
  }
  std::string wrong = RecoverAndVerify();
  stats_.records_verified = oracle_.records_verified();
  return wrong;
}

// Runs the operations, stopping early on any error other than a full disk.
absl::Status RandomHistory::Work(int operations) {
  absl::Status status = work_.MakeTopics();
  for (int done = 0; done < operations; ++done) {
    if (ReasonOf(status) == ErrorReason::kDiskFull && left_ == nullptr)
      status = ContinueAfterDiskFull();
    if (!status.ok()) return status;
    status = work_.Operate();
  }
  return ReasonOf(status) == ErrorReason::kDiskFull ? absl::OkStatus() : status;
}

// Continues after a full disk: opens the existing topics, and frees space if one cannot be created.
absl::Status RandomHistory::ContinueAfterDiskFull() {
  ++stats_.disk_full;
  if (Below(8) == 0) disk_->SetCapacity(SimulatedDisk::kNoCapacity);
  absl::Status status = application_.Reopen();
  if (status.ok()) status = work_.MakeTopics();
  if (status.ok()) return status;
  disk_->SetCapacity(SimulatedDisk::kNoCapacity);
  EVENTLOG_RETURN_IF_ERROR(application_.Restart());
  return work_.MakeTopics();
}

std::string RandomHistory::RecoverAndVerify() {
  Crash crash = crash_;
  absl::Status opened;
  for (int again = Below(3) == 0 ? 1 + Below(3) : 0;; --again) {
    application_.Abandon();
    if (left_ != nullptr) disk_ = std::move(left_);
    calls_ = std::make_unique<FaultFileSystem>(disk_.get());
    calls_->Intercept([this](const FaultFileSystem::Call&) -> absl::Status {
      if (left_ == nullptr && calls_left_ >= 0 && calls_left_-- == 0) CrashNow();
      if (left_ == nullptr) return absl::OkStatus();
      return absl::UnavailableError("the machine is gone");
    });
    ArmCrash(again > 0 ? Below(recovery_calls_) : -1,
             Below(3) != 0 ? Crash::kPowerLoss : Crash::kKill);
    opened = application_.Open(application_.Options(calls_.get()));
    if (left_ == nullptr) break;
    ++stats_.nested;
    ++(crash_ == Crash::kPowerLoss ? stats_.power_losses : stats_.kills);
    if (crash_ == Crash::kPowerLoss) crash = Crash::kPowerLoss;
  }
  ArmCrash(-1, Crash::kNone);
  recovery_calls_ = static_cast<int>(calls_->Count());
  disk_->SetCapacity(SimulatedDisk::kNoCapacity);
  if (ReasonOf(opened) == ErrorReason::kDiskFull) {
    opened = application_.Open(application_.Options(calls_.get()));
  }
  if (!opened.ok()) return "recovery failed: " + opened.ToString();
  Log* const log = application_.log();
  if (std::string wrong = oracle_.Verify(log, crash, clock_.Monotonic()); !wrong.empty()) {
    return wrong;
  }
  if (std::string wrong = VerifyRecovered(*disk_, oracle_, &clock_); !wrong.empty()) return wrong;
  if (absl::Status again = application_.Restart(); !again.ok()) {
    return "the second recovery failed: " + again.ToString();
  }
  if (std::string wrong = oracle_.Verify(log, Crash::kNone, clock_.Monotonic()); !wrong.empty()) {
    return "after a second recovery: " + wrong;
  }
  return "";
}

}  // namespace eventlog::test
