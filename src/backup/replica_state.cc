#include "backup/replica_state.h"

#include <algorithm>

#include "base/boot_id.h"
#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/replica_status.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxReplicaFileBytes = 1 << 20;

std::string SettledPath(const std::string& log_directory) {
  return ReplicaDirectory(log_directory) + "/settled";
}

bool IsOfThisBoot(std::string_view mark) {
  const std::string own = BootId();
  return own.empty() || mark.ends_with(" \n") || mark.ends_with(own + "\n");
}

}  // namespace

absl::Status MarkSettled(FileSystem* file_system, const std::string& log_directory,
                         uint64_t generation, std::string_view applied_entry) {
  return ReplaceFile(file_system, SettledPath(log_directory),
                     fmt::format("{} {} {}\n", generation, applied_entry, BootId()));
}

absl::Status MarkUnsettled(FileSystem* file_system, const std::string& log_directory) {
  return ReplaceFile(file_system, SettledPath(log_directory), "");
}

absl::StatusOr<std::string> ReadSettledMark(FileSystem* file_system,
                                            const std::string& log_directory) {
  auto mark = ReadWholeFile(file_system, SettledPath(log_directory), kMaxReplicaFileBytes);
  if (!absl::IsNotFound(mark.status())) return mark;
  return MakeError(
      ErrorReason::kNotLeader,
      fmt::format("cannot copy the replica {}: open it with this version of eventlog first",
                  log_directory));
}

absl::Status CheckSettled(FileSystem* file_system, const std::string& log_directory,
                          const std::string& mark, uint64_t generation) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string now, ReadSettledMark(file_system, log_directory));
  if (now == mark && mark.starts_with(fmt::format("{} ", generation)) && IsOfThisBoot(mark)) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(
      fmt::format("cannot copy the replica {} yet: after a restart or a full copy, it must run and "
                  "catch up with its leader",
                  log_directory));
}

absl::Duration ReadReplicaLag(FileSystem* file_system, const std::string& log_directory,
                              absl::Time now) {
  const auto text =
      ReadWholeFile(file_system, ReplicaStatusPath(log_directory), kMaxReplicaFileBytes);
  const ReplicaStatus status = ParseReplicaStatus(text.value_or(""));
  if (status.written_ms == 0) return absl::ZeroDuration();
  const absl::Duration overdue =
      now - absl::FromUnixMillis(status.written_ms) - 2 * absl::Milliseconds(status.interval_ms);
  return std::max(absl::Milliseconds(status.lag_ms), absl::ZeroDuration()) +
         std::max(overdue, absl::ZeroDuration());
}

}  // namespace eventlog::inline v1::internal
