#include <nlohmann/json.hpp>

#include "base/error.h"
#include "cli/commands.h"
#include "cli/replica_report.h"
#include "cli/result.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<int> RunReplicaStatus(const ReplicaStatusCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto report, ReadReplicaReport(command.directory));
  if (!report.has_value()) {
    return internal::MakeError(
        ErrorReason::kDirectoryNotFound,
        command.directory +
            ": no replica status found; the directory has never been opened as a replica");
  }
  // Print the JSON on one line. Replace invalid UTF-8, because the replica's last error may contain
  // a file name with arbitrary bytes.
  const auto json = [&] {
    return ToJson(*report).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  };
  const std::string text = command.json ? json() + "\n" : ToText(*report) + MembersText(*report);
  EVENTLOG_RETURN_IF_ERROR(PrintReport(text, output));
  return DegradationOf(*report).empty() ? kExitGood : kExitFailed;
}

}  // namespace eventlog::inline v1::cli
