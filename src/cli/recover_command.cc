#include "cli/commands.h"
#include "cli/disk_usage.h"
#include "cli/open_log.h"
#include "cli/progress.h"
#include "cli/result.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"

namespace eventlog::inline v1::cli {
namespace {

absl::StatusOr<Log> Open(const RecoverCommand& command) {
  // Log::Open reports no progress, so the bar shows only the elapsed time.
  const Progress progress(
      {.what = "recovering " + command.directory,
       .size_bytes = BytesUnder(internal::SegmentsDirectory(command.directory), ".log")},
      command.progress);
  return Log::Open({.directory = command.directory,
                    .open_mode = OpenMode::kExisting,
                    .recovery_mode = command.mode});
}

}  // namespace

absl::StatusOr<int> RunRecover(const RecoverCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Open(command));
  const RecoveryReport report = log.recovery_report();
  std::string text = report.text;
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  text += LossesIn(report, command.mode);
  text +=
      fmt::format("{}: {} records replayed, {} bytes cut\n", report.clean ? "clean" : "recovered",
                  report.records_replayed, report.bytes_cut);
  // Print the recovery report before Close, which can fail. The report must not be lost, because
  // opening the log again will not repeat it.
  const absl::Status printed = output->Append(text);
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  EVENTLOG_RETURN_IF_ERROR(printed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
