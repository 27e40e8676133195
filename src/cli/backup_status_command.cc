#include <nlohmann/json.hpp>
#include <string>

#include "absl/time/time.h"
#include "backup/backup.h"
#include "cli/commands.h"
#include "cli/duration_arg.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

// How far in the future a backup's time may be without counting as an error. The backup may have
// been made on a machine whose clock is ahead of this one.
constexpr absl::Duration kClockSkew = absl::Minutes(5);

}  // namespace

absl::StatusOr<int> RunBackupStatus(const BackupStatusCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const absl::Duration max_age,
      ParseDurationArg("--max-age", command.max_age, absl::InfiniteDuration()));
  EVENTLOG_ASSIGN_OR_RETURN(const absl::Time time,
                            internal::ReadBackupTime(FileSystem::Posix(), command.backup));
  const absl::Duration age = Clock::System()->Now() - time;
  std::string problem;
  if (age > max_age) problem = "older than " + absl::FormatDuration(max_age);
  // Reject a backup whose time is in the future, because it would keep passing the --max-age check
  // long after backups have stopped.
  if (age < -kClockSkew && !command.max_age.empty()) problem = "in the future: check the clocks";
  const nlohmann::ordered_json json = {{"ok", problem.empty()},
                                       {"time", absl::ToUnixMillis(time)},
                                       {"age_ms", absl::ToInt64Milliseconds(age)}};
  const std::string line = fmt::format("{} is a backup as of {}, age {}{}\n", command.backup,
                                       text::TimeText(absl::ToUnixMillis(time)),
                                       absl::FormatDuration(absl::Trunc(age, absl::Seconds(1))),
                                       problem.empty() ? "" : ": " + problem);
  const absl::Status printed = output->Append(command.json ? JsonReport(json) : line);
  if (!problem.empty()) return kExitFailed;
  EVENTLOG_RETURN_IF_ERROR(printed);
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
