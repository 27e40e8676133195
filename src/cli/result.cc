#include "cli/result.h"

#include "eventlog/errors.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {

std::string Describe(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  const std::string name = reason == ErrorReason::kNone
                               ? std::string(absl::StatusCodeToString(status.code()))
                               : std::string(ErrorReasonName(reason));
  std::string text = name + ": " + std::string(status.message());
  if (reason == ErrorReason::kLocked) {
    text +=
        "; stop that process, or use a read-only command: topic list, topic describe, group list, "
        "group describe, queue list, queue describe, queue count, queue jobs, queue job, "
        "queue dead, replica status, stats, health, top, console, verify, "
        "dump, backup, backup-status, mirror, consume without --group, and serve --read-only";
  }
  return text;
}

int ExitCodeOf(const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status)) return kExitGood;
  if (!absl::IsInvalidArgument(status)) return kExitFailed;
  switch (ReasonOf(status)) {
    case ErrorReason::kNone:
    case ErrorReason::kInvalidOption:
    case ErrorReason::kInvalidTopicName:
      return kExitUsage;
    default:
      return kExitFailed;
  }
}

absl::StatusOr<int> PrintReport(std::string_view report, Output* output) {
  EVENTLOG_RETURN_IF_ERROR(output->Append(report));
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
