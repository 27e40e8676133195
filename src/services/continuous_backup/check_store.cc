#include <algorithm>

#include "backup/replica_state.h"
#include "backup/source.h"
#include "base/error.h"
#include "base/no_cancellation.h"
#include "base/validation_errors.h"
#include "continuous_backup/audit.h"
#include "continuous_backup/history.h"
#include "continuous_backup/lineage.h"
#include "continuous_backup/log_differ.h"
#include "continuous_backup/option_defaults.h"
#include "eventlog/continuous_backup.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

struct StoreHead {
  PointHeader last;    // may be a start point
  PointHeader newest;  // restorable
};

absl::StatusOr<StoreHead> ReadHead(ObjectStore* store) {
  EVENTLOG_ASSIGN_OR_RETURN(const NewestPoint newest, RequireNewestPoint(store));
  EVENTLOG_ASSIGN_OR_RETURN(const PointHeader last, ReadPointHeader(store, newest.number));
  if (!last.is_start()) return StoreHead{last, last};
  EVENTLOG_ASSIGN_OR_RETURN(const PointHeader restorable, ReadPointHeader(store, last.previous));
  return StoreHead{last, restorable};
}

// The store's newest point may be old because the log was idle until a moment ago. Only waiting for
// the next point distinguishes that from a backup that has stopped.
absl::StatusOr<absl::Duration> MeasureLag(const StoreCheckOptions& options, StoreHead* head) {
  constexpr absl::Duration kUploadTime = absl::Seconds(3);
  constexpr absl::Duration kPause = absl::Milliseconds(250);
  Clock* const clock = options.clock;
  EVENTLOG_ASSIGN_OR_RETURN(const auto source,
                            OpenCutSource(options.file_system, options.directory));
  EVENTLOG_ASSIGN_OR_RETURN(const LogCut cut, FindCutWithRetries(source));
  const std::string location = options.store->location();
  EVENTLOG_RETURN_IF_ERROR(CheckSameLog(location, head->last, cut));
  EVENTLOG_RETURN_IF_ERROR(CheckContinues(location, head->last, /*stored=*/{}, source, cut));
  const uint64_t state = StateHash(cut.metadata.catalog, cut.metadata.checkpoint, EndsOfCut(cut));
  const absl::Duration end =
      clock->Monotonic() +
      std::min(options.max_lag, absl::Milliseconds(head->last.interval_ms) + kUploadTime);
  for (;;) {
    if (head->newest.state_hash == state) return absl::ZeroDuration();
    const absl::Duration lag = absl::AbsDuration(clock->Now() - DescribePoint(head->newest).time);
    if (lag <= options.max_lag || clock->IsManual() || clock->Monotonic() >= end) return lag;
    internal::UncancellableSleep(kPause);
    EVENTLOG_ASSIGN_OR_RETURN(*head, ReadHead(options.store.get()));
  }
}

}  // namespace
}  // namespace internal

absl::StatusOr<StoreDescription> CheckStore(const StoreCheckOptions& options) {
  const StoreCheckOptions complete = internal::WithSystemDefaults(options);
  internal::ValidationErrors errors;
  errors.Require(options.store != nullptr, "store must not be null");
  errors.Require(options.max_lag >= absl::Milliseconds(1), "max_lag must be at least 1 ms");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("StoreCheckOptions"));
  ObjectStore* const store = options.store.get();
  EVENTLOG_ASSIGN_OR_RETURN(internal::StoreHead head, internal::ReadHead(store));
  StoreDescription description;
  if (!options.directory.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(description.lag, internal::MeasureLag(complete, &head));
    // An isolated follower looks like an idle log.
    *description.lag +=
        internal::ReadReplicaLag(complete.file_system, options.directory, complete.clock->Now());
  }
  EVENTLOG_ASSIGN_OR_RETURN(const internal::Audit audit, internal::AuditPoint(store, head.newest));
  if (!audit.loss.ok()) {
    return internal::MakeError(
        ReasonOf(audit.loss),
        fmt::format("{}{}. If the log is intact, run the backup again to repair the store",
                    std::string(audit.loss.message()),
                    audit.losses > 1
                        ? fmt::format("; {} objects are affected in total", audit.losses)
                        : ""));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto oldest,
                            internal::FindOldestPoint(store, head.newest.number));
  description.newest = DescribePoint(head.newest);
  description.oldest = DescribePoint(oldest.value_or(head.newest));
  return description;
}

}  // namespace eventlog::inline v1
