#include "cli/open_log.h"

#include <utility>

#include "cli/output.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/file_identity.h"
#include "multiprocess/open_shared.h"

namespace eventlog::inline v1::cli {
namespace {

// Returns whether this command should try to open the log in shared mode. A socket in the directory
// suggests a shared log, although it may be a stale socket of a killed process.
bool MayBeShared(const LogOptions& options) {
  return options.open_mode != OpenMode::kReadOnly &&
         options.recovery_mode == RecoveryMode::kRefuse &&
         internal::IdentityOf(internal::SocketPath(options.directory)).has_value();
}

absl::StatusOr<Log> OpenOrJoin(LogOptions options) {
  if (!MayBeShared(options)) {
    absl::StatusOr<Log> alone = Log::Open(options);
    if (ReasonOf(alone.status()) != ErrorReason::kLocked || !MayBeShared(options)) return alone;
  }
  options.background_thread = true;
  // Delay taking the lock by 100 ms. If the owner of the shared log exits, a long-running
  // application then becomes the next owner rather than this short-lived command.
  return internal::multiprocess::OpenShared(std::move(options),
                                            {.for_others = absl::Milliseconds(100)});
}

}  // namespace

absl::StatusOr<Log> OpenLog(LogOptions options, LogAccess log_access) {
  options.lock_timeout = absl::Milliseconds(500);
  EVENTLOG_ASSIGN_OR_RETURN(
      Log log, log_access == LogAccess::kJoinShared ? OpenOrJoin(options) : Log::Open(options));
  std::string losses = LossesIn(log.recovery_report(), options.recovery_mode);
  if (!losses.empty()) {
    losses.pop_back();
    Note(losses);
  }
  return log;
}

absl::StatusOr<Log> OpenExistingLog(const std::string& directory) {
  const auto note_erasure = [](const LogEvent& event) {
    if (event.kind == LogEvent::Kind::kErasureIncomplete) Note(std::string(event.message));
  };
  return OpenLog(
      {.directory = directory, .open_mode = OpenMode::kExisting, .observer = note_erasure});
}

absl::StatusOr<Log> OpenToRead(const std::string& directory, bool follows) {
  return Log::Open(
      {.directory = directory, .open_mode = OpenMode::kReadOnly, .background_thread = follows});
}

absl::StatusOr<Log> OpenForCopies(const std::string& directory, OpenMode mode) {
  constexpr int64_t kMaxBytes = int64_t{64} << 20;
  return OpenLog({.directory = directory,
                  .open_mode = mode,
                  .max_write_bytes = kMaxBytes,
                  .max_record_bytes = kMaxBytes,
                  .tuning = {.journal_bytes = 2 * kMaxBytes}});
}

std::string LossesIn(const RecoveryReport& report, RecoveryMode mode) {
  std::string text;
  for (const TopicPartitionOffset& cut : report.cut) {
    text += mode == RecoveryMode::kSkipDamaged
                ? fmt::format("lost acknowledged records: {}-{}, where it was damaged\n", cut.topic,
                              cut.partition)
                : fmt::format("lost acknowledged records: {}-{} from offset {} on\n", cut.topic,
                              cut.partition, cut.offset);
  }
  return text;
}

}  // namespace eventlog::inline v1::cli
