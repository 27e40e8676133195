#include "cli/replica_report.h"

#include <nlohmann/json.hpp>

#include "eventlog/clock.h"
#include "eventlog/file_system.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "inspect/stored_file.h"

namespace eventlog::inline v1::cli {
namespace {

// Returns a line of text with the replica's last error, or "" if there is no error.
std::string ErrorOf(const internal::ReplicaStatus& status) {
  return status.last_error.empty() ? "" : "last error: " + status.last_error + "\n";
}

std::string Seconds(int64_t ms) { return fmt::format("{:.1f} s", static_cast<double>(ms) / 1000); }

}  // namespace

absl::StatusOr<std::optional<ReplicaReport>> ReadReplicaReport(const std::string& directory) {
  const auto text =
      inspect::ReadReplacedFile(FileSystem::Posix(), internal::ReplicaStatusPath(directory));
  if (absl::IsNotFound(text.status())) return std::nullopt;
  EVENTLOG_RETURN_IF_ERROR(text.status());
  ReplicaReport report = {internal::ParseReplicaStatus(*text)};
  report.age_ms = absl::ToUnixMillis(Clock::System()->Now()) - report.status.written_ms;
  return report;
}

std::string ToText(const ReplicaReport& report) {
  const internal::ReplicaStatus& status = report.status;
  if (!status.problem.empty()) return fmt::format("stopped: {}\n", status.problem);
  const std::string since = fmt::format("(as of {} ago)", Seconds(report.age_ms));
  if (status.leads) {
    return fmt::format("leads in epoch {}; replicas in sync: {} {}\n{}", status.epoch,
                       status.in_sync, since, ErrorOf(status));
  }
  if (status.lag_ms < 0) {
    return fmt::format("follows {}, and has not heard of it yet {}\n{}",
                       status.leader.empty() ? "nobody" : status.leader, since, ErrorOf(status));
  }
  return fmt::format("follows {} in epoch {}, {} behind {}\n{}", status.leader, status.epoch,
                     Seconds(status.lag_ms), since, ErrorOf(status));
}

nlohmann::ordered_json ToJson(const ReplicaReport& report) {
  nlohmann::ordered_json json;
  json["leads"] = report.status.leads;
  json["leader"] = report.status.leader;
  json["epoch"] = report.status.epoch;
  json["in_sync"] = report.status.in_sync;
  json["lag_ms"] = report.status.lag_ms;
  json["age_ms"] = report.age_ms;
  json["problem"] = report.status.problem;
  json["last_error"] = report.status.last_error;
  return json;
}

}  // namespace eventlog::inline v1::cli
