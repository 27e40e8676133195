#include "eventlog/continuous_backup.h"

#include <utility>

#include "backup/source.h"
#include "base/no_cancellation.h"
#include "base/validation_errors.h"
#include "continuous_backup/option_defaults.h"
#include "continuous_backup/runner.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

absl::Status CheckRunning(const internal::BackupRunner* runner) {
  if (runner == nullptr) return internal::MakeError(ErrorReason::kClosed, "the backup is closed");
  return runner->Forked() ? internal::ForkedError("the backup") : absl::OkStatus();
}

}  // namespace

absl::StatusOr<ContinuousBackup> ContinuousBackup::Start(const ContinuousBackupOptions& options) {
  const ContinuousBackupOptions complete = internal::WithSystemDefaults(options);
  internal::ValidationErrors errors;
  errors.Require(!options.directory.empty(), "directory must not be empty");
  errors.Require(options.store != nullptr, "store must not be null");
  errors.Require(options.interval >= absl::Milliseconds(10) && options.interval <= absl::Hours(1),
                 "interval must be 10 ms to 1 h");
  errors.Require(options.keep.value_or(absl::InfiniteDuration()) >= absl::Seconds(1),
                 "keep must be at least 1 s");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("ContinuousBackupOptions"));
  EVENTLOG_RETURN_IF_ERROR(internal::OpenCutSource(complete.file_system, options.directory));
  ContinuousBackup backup;
  backup.runner_ = std::make_unique<internal::BackupRunner>(complete);
  EVENTLOG_RETURN_IF_ERROR(backup.runner_->Start());
  return backup;
}

ContinuousBackup::ContinuousBackup() = default;

ContinuousBackup::~ContinuousBackup() {
  const internal::NoCancellation no_cancellation;
  if (runner_ != nullptr && runner_->Forked()) static_cast<void>(runner_.release());
  runner_.reset();
}

ContinuousBackup::ContinuousBackup(ContinuousBackup&&) noexcept = default;

ContinuousBackup& ContinuousBackup::operator=(ContinuousBackup&& other) noexcept {
  const ContinuousBackup old(std::move(*this));
  runner_ = std::move(other.runner_);
  return *this;
}

ContinuousBackupDescription ContinuousBackup::Describe() const {
  if (runner_ == nullptr) return {};
  if (runner_->Forked()) return {.error = internal::ForkedError("the backup")};
  return runner_->Describe();
}

absl::Status ContinuousBackup::CatchUp(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(CheckRunning(runner_.get()));
  return runner_->CatchUp(timeout);
}

absl::Status ContinuousBackup::FinishMaintenance(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(CheckRunning(runner_.get()));
  return runner_->FinishMaintenance(timeout);
}

void ContinuousBackup::Close() {
  if (CheckRunning(runner_.get()).ok()) runner_->Close();
}

std::string PrometheusText(const ContinuousBackupDescription& description) {
  using State = ContinuousBackupDescription::State;
  std::string text;
  const auto add = [&text](std::string_view name, std::string_view help, auto value) {
    text += fmt::format("# HELP eventlog_backup_{0} {1}\n# TYPE eventlog_backup_{0} {2}\n", name,
                        help, name.ends_with("_total") ? "counter" : "gauge");
    text += fmt::format("eventlog_backup_{} {}\n", name, value);
  };
  add("lag_seconds", "The store has every record that was acknowledged at least this long ago.",
      absl::ToDoubleSeconds(description.lag));
  add("current", "1 if the store is keeping up with the log.",
      description.state == State::kCurrent ? 1 : 0);
  add("fenced", "1 if another backup or a restore has taken over the store.",
      description.state == State::kFenced ? 1 : 0);
  add("points_total", "Restore points stored.", description.points);
  add("uploaded_bytes_total", "Bytes uploaded.", description.uploaded_bytes);
  add("errors_total", "Failed attempts, including those of maintenance.", description.errors);
  return text;
}

}  // namespace eventlog::inline v1
