#include "cli/replica_report.h"

#include <algorithm>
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
    const std::string state =
        status.leader.empty() ? "has no leader yet" : "is catching up with " + status.leader;
    return fmt::format("{} {}\n{}", state, since, ErrorOf(status));
  }
  return fmt::format("follows {} in epoch {}, {} behind {}\n{}", status.leader, status.epoch,
                     Seconds(status.lag_ms), since, ErrorOf(status));
}

std::string DegradationOf(const ReplicaReport& report) {
  constexpr int64_t kMissedUpdates = 3;
  const internal::ReplicaStatus& status = report.status;
  if (!status.problem.empty()) return "this replica has stopped";
  const bool is_stale =
      report.age_ms > std::max<int64_t>(kMissedUpdates * status.interval_ms, 1000);
  return is_stale ? "this replica is not running" : status.degraded;
}

std::string MembersText(const ReplicaReport& report) {
  std::string text;
  for (const internal::ReplicaStatus::Member& member : report.status.members) {
    text += fmt::format("  {}: {}\n", member.name,
                        member.is_leader    ? "leader"
                        : member.is_in_sync ? fmt::format("in sync, {} ms behind", member.lag_ms)
                                            : "not in sync");
  }
  text += fmt::format("minimum in sync: {}\n", report.status.min_in_sync);
  const std::string degradation = DegradationOf(report);
  return degradation.empty() ? text : text + "degraded: " + degradation + "\n";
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
  json["min_in_sync"] = report.status.min_in_sync;
  json["degraded"] = DegradationOf(report);
  json["members"] = nlohmann::ordered_json::array();
  for (const internal::ReplicaStatus::Member& member : report.status.members) {
    json["members"].push_back({{"name", member.name},
                               {"is_leader", member.is_leader},
                               {"is_in_sync", member.is_in_sync},
                               {"lag_ms", member.lag_ms}});
  }
  return json;
}

}  // namespace eventlog::inline v1::cli
