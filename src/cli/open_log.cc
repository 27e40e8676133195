#include "cli/open_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "cli/output.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/directory_lock.h"
#include "io/file_identity.h"
#include "multiprocess/open_shared.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr absl::Duration kLockTimeout = absl::Milliseconds(500);

// Returns PermissionDenied if root would create a log in a directory of another user.
absl::Status CheckMayCreate(const LogOptions& options) {
  const bool creates_in_directory =
      options.open_mode == OpenMode::kCreateIfMissing &&
      internal::IdentityOf(options.directory).has_value() &&
      !internal::IdentityOf(internal::CatalogPath(options.directory)).has_value();
  return creates_in_directory ? internal::CheckRootOwnsDirectory(options.directory)
                              : absl::OkStatus();
}

absl::StatusOr<Log> OpenSharedIfPossible(const LogOptions& options) {
  if (options.open_mode == OpenMode::kReadOnly) return Log::Open(options);
  // Delay taking the lock by 100 ms. If the owner of the shared log exits, a long-running
  // application then becomes the next owner rather than this short-lived command.
  absl::StatusOr<Log> shared =
      internal::multiprocess::OpenShared(options, {.for_others = absl::Milliseconds(100)});
  if (shared.ok() || ReasonOf(shared.status()) == ErrorReason::kLocked ||
      absl::IsDataLoss(shared.status())) {
    return shared;
  }
  // Sharing also needs a socket file, shared memory and more threads. The file system may not
  // support sockets or may be full, and a resource limit or a sandbox may deny any of the three.
  absl::StatusOr<Log> exclusive = Log::Open(options);
  // If an owner exists, the reason why this process could not join it is the more useful error.
  // Root gets PermissionDenied instead of kLocked for another user's log.
  const bool may_have_owner =
      ReasonOf(exclusive.status()) == ErrorReason::kLocked ||
      (absl::IsPermissionDenied(exclusive.status()) && absl::IsPermissionDenied(shared.status()));
  return may_have_owner ? std::move(shared) : std::move(exclusive);
}

// Returns `observer`, extended to print why the output of a command stops early.
Observer NotingHeldBack(Observer observer) {
  return [observer = std::move(observer)](const LogEvent& event) {
    if (event.kind == LogEvent::Kind::kHeldBack) Note(std::string(event.message));
    if (observer) observer(event);
  };
}

}  // namespace

absl::StatusOr<Log> OpenLog(LogOptions options, LogAccess log_access) {
  options.lock_timeout = kLockTimeout;
  options.observer = NotingHeldBack(std::move(options.observer));
  EVENTLOG_RETURN_IF_ERROR(CheckMayCreate(options));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, log_access == LogAccess::kShared
                                         ? OpenSharedIfPossible(options)
                                         : Log::Open(options));
  const std::string losses = LossesIn(log.recovery_report(), options.recovery_mode);
  for (const absl::string_view line : absl::StrSplit(losses, '\n', absl::SkipEmpty())) {
    Note(std::string(line));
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

absl::StatusOr<LogOptions> OptionsToRun(LogOptions options) {
  using enum LogEvent::Kind;
  static constexpr LogEvent::Kind kNoted[] = {
      kPoisoned, kStorageError, kUnreadDeleted, kRetentionHeld, kErasureIncomplete,
      kOneCopy,  kLeader,       kFollower,      kInSyncChanged, kReplicaError};
  options.observer = [](const LogEvent& event) {
    if (std::ranges::count(kNoted, event.kind) > 0) Note(std::string(event.message));
  };
  options.lock_timeout = kLockTimeout;
  EVENTLOG_RETURN_IF_ERROR(CheckMayCreate(options));
  return options;
}

absl::StatusOr<Log> OpenToRun(LogOptions options) {
  EVENTLOG_ASSIGN_OR_RETURN(options, OptionsToRun(std::move(options)));
  return OpenLog(std::move(options), LogAccess::kExclusive);
}

absl::StatusOr<Log> OpenToOwn(const std::string& directory, int64_t max_record_bytes) {
  LogOptions options = {
      .directory = directory, .max_record_bytes = max_record_bytes, .shared = true};
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenToRun(options));
  const auto limits = internal::multiprocess::OwnerLimits(log);
  if (limits.max_record_bytes <= options.max_record_bytes &&
      limits.max_write_bytes <= options.max_write_bytes) {
    return log;
  }
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  options.max_record_bytes = std::max(options.max_record_bytes, limits.max_record_bytes);
  options.max_write_bytes = std::max(options.max_write_bytes, limits.max_write_bytes);
  options.tuning.journal_bytes = std::max(options.tuning.journal_bytes, 2 * limits.max_write_bytes);
  return OpenToRun(std::move(options));
}

absl::Status ReopenIfPoisoned(Log* log) {
  const absl::Status state = log->CheckWritable();
  if (ReasonOf(state) == ErrorReason::kReadOnly) return absl::OkStatus();
  if (ReasonOf(state) != ErrorReason::kPoisoned) return state;
  EVENTLOG_RETURN_IF_ERROR(log->Reopen());
  Note("reopened the log after a storage error; writes are accepted again");
  return absl::OkStatus();
}

absl::StatusOr<Log> OpenToRead(const std::string& directory, bool follows) {
  // No call returns the error of a reader's fsync, although it hides the newest records.
  const auto note_file_error = [](const LogEvent& event) {
    if (event.kind == LogEvent::Kind::kStorageError && event.topic.empty()) {
      Note(fmt::format("warning: the output may be incomplete: {}", event.message));
    }
  };
  return Log::Open({.directory = directory,
                    .open_mode = OpenMode::kReadOnly,
                    .background_thread = follows,
                    .observer = NotingHeldBack(note_file_error)});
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
