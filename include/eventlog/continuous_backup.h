// Continuous backup and point-in-time restore. Link eventlog::continuous_backup.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/clock.h"
#include "eventlog/file_system.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1 {
namespace internal {
class BackupRunner;
}  // namespace internal

// Checked by ContinuousBackup::Start.
struct ContinuousBackupOptions {
  // The directory of the log. Never empty.
  std::string directory = {};
  // Receives the backup. Never null. One store holds one log.
  std::shared_ptr<ObjectStore> store = {};
  // The time between two restore points while the log changes. Default 1 s; 10 ms to 1 h.
  absl::Duration interval = absl::Seconds(1);
  // How far back the log stays restorable: at least 1 s, and possibly infinite. If it is not set,
  // the store keeps the period of its last backup, and a new store has 7 days.
  std::optional<absl::Duration> keep = {};
  // Begins a new generation if the log does not continue the newest restore point, for example
  // because it was restored without StoreRestoreOptions::resume. Default: such a log is rejected.
  bool force = false;
  // Downloads the stored segments at the start, and uploads the corrupt ones again. Default: only
  // missing and truncated ones are uploaded again.
  bool verify = false;
  // The file system of the log. Null: the operating system's. Must outlive the backup.
  FileSystem* file_system = FileSystem::Posix();
  // Dates the restore points. Null: the system clock. Must outlive the backup.
  Clock* clock = Clock::System();
};

// The status of a running backup, for logging, alerts and metrics.
struct ContinuousBackupDescription {
  // Whether the store is keeping up with the log.
  enum class State {
    kCurrent,  // the lag is at most the interval plus 5 s
    kBehind,   // it is starting, is slow, or is retrying after an error
    kFenced,   // it has stopped, because another backup or a restore has taken over the store
    kFailed,   // it has stopped, because a retry cannot help
    kClosed,   // it was closed
  };
  State state = State::kClosed;  // the current state
  absl::Status error = {};       // why the last attempt failed; OK if it succeeded
  // The store has every record that was acknowledged at least this long ago. Until the first
  // restore point, this is the time since the start. It includes the lag of a follower.
  absl::Duration lag = {};
  int64_t points = 0;          // restore points stored since the start
  int64_t uploaded_bytes = 0;  // since the start
  int64_t errors = 0;          // failed attempts since the start, including those of maintenance
  // The most recent problem that did not delay a restore point, such as a failed expiry, or records
  // that the log deleted before they were uploaded.
  std::string warning = {};
};

// Uploads the changes of a log to a store, on its own threads. Each upload is a restore point: a
// consistent state of the log, as Log::Backup would have copied it. It only reads the log's files,
// so it can run in any process and never blocks a writer. An idle log causes no upload. While the
// store is unavailable, changes wait in the log. Starting a backup stops any earlier one of the
// same store.
//
// Thread-safe; movable while no method runs. Must not be used in a forked child. With a manual
// clock it has no thread: CatchUp does all due work on the calling thread, and does not retry.
//
// At startup, the backup checks that the store returns the data that was written to it, and rejects
// a second write to the same name. It stops if either check fails, or if the credentials or the
// region are wrong. If the store rejects the credentials later, it rereads them and retries. After
// a restart or an outage, it uploads only what the store lacks.
//
// While the store is unreachable, slow or full, the backup is behind, stores no restore points, and
// retries after at most 5 s. A request that transfers nothing for 10 s is abandoned. Records that
// retention deletes before they are uploaded are missing from the store too, which causes a
// warning. To avoid that, the backup keeps up to 128 segments open (at most an eighth of the
// descriptor limit). If the log replaces even more during every attempt, the backup warns that it
// cannot store a restore point; raise segment.bytes of that topic. A corrupt segment is never
// uploaded: the backup stays behind until the log is repaired.
//
// A restore starts from a base, a snapshot of the log. The backup makes a new base after 3,600
// restore points, after 128 MiB of changes, or after a day in which the log changed, and so uploads
// each new record a second time. A base packs pieces smaller than 256 KiB into shared objects, and
// uploads such an object again if one of its pieces changes.
//
// Missing and truncated objects are replaced, and old restore points expire, within an hour if the
// log changes, and otherwise within a day. Expiry also runs at startup, and at least four times per
// `keep`. If the subdirectories of a directory store are deleted, restart the backup.
//
// Restore points are dated by this machine's clock, and a wrong clock misdates only those that are
// made while it is wrong. When the clock is set back by less than 5 s, each point is dated one
// millisecond after the previous one, until the clock has caught up. A larger step causes a
// warning, and dates repeat. A restore to a time in that range warns too, and selects the point
// with the latest date at or before that time.
//
// Expiry does not rely on these dates, so a clock jump expires nothing early. The age of a point is
// the backup's running time since it was stored, plus the wall-clock gaps between runs. Each gap
// counts as at most one day, or `keep` if that is less. A clock jump can look like a gap, so a
// point expires only when its age exceeds `keep` plus the longest counted gap. If runs are more
// than a day apart, points are therefore kept for longer than `keep`.
class ContinuousBackup {
 public:
  // Starts a backup, and returns without waiting for the store. InvalidArgument (kInvalidOption);
  // NotFound (kDirectoryNotFound: there is no log); FailedPrecondition (kNotLeader: the log is a
  // replica of an older version); DataLoss: the log's metadata is corrupt; ResourceExhausted: no
  // thread can be started.
  [[nodiscard]] static absl::StatusOr<ContinuousBackup> Start(
      const ContinuousBackupOptions& options);

  ContinuousBackup();  // closed
  ~ContinuousBackup();
  ContinuousBackup(ContinuousBackup&&) noexcept;
  ContinuousBackup& operator=(ContinuousBackup&&) noexcept;

  // Returns the current status. Does not block on I/O.
  ContinuousBackupDescription Describe() const;
  // Waits until the store has everything that was acknowledged before the call. DeadlineExceeded
  // (kTimedOut: the message contains the last error); Aborted: it was fenced; FailedPrecondition:
  // the store belongs to another log or history, or needs another key, or the backup is closed
  // (kClosed); Unimplemented (kNewerFormat).
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout);
  // Like CatchUp, but also waits until the maintenance that is due, such as expiry, has finished or
  // failed. Use it in a process that runs only briefly.
  [[nodiscard]] absl::Status FinishMaintenance(absl::Duration timeout);
  // Stops the backup, and interrupts an upload. Call CatchUp first to store the last changes. The
  // destructor closes the backup too. Closing it again does nothing.
  void Close();

 private:
  std::unique_ptr<internal::BackupRunner> runner_;  // null: never started
};

// Returns the status as metrics in the Prometheus text format, version 0.0.4.
//
// eventlog_backup_lag_seconds is `lag`, which also grows if the backup hangs.
// eventlog_backup_current is 0 if the last attempt failed or the lag exceeds the interval by more
// than 5 s, and otherwise 1. eventlog_backup_fenced is 1 if the backup was fenced.
// eventlog_backup_errors_total, eventlog_backup_points_total and
// eventlog_backup_uploaded_bytes_total count from the start. An object that disappears from the
// store affects them only after a delay, so use CheckStore too.
[[nodiscard]] std::string PrometheusText(const ContinuousBackupDescription& description);

// A state of the log that a store can restore.
struct RestorePoint {
  absl::Time time = {};    // it has nothing that was written later, by the backup's clock
  int32_t generation = 0;  // counts from 1, and increases when a restored log takes over the store
  int64_t bytes = 0;       // the size of the download
};

// Records that a restore with StoreRestoreOptions::salvage has left out.
struct LostRecords {
  std::string topic = {};    // may be an internal topic, or "#ID" if its name is lost too
  int32_t partition = 0;     // of the topic
  int64_t first_offset = 0;  // the first lost offset
  int64_t end_offset = 0;    // the offset after the last lost one
};

// Checked by RestoreFromStore.
struct StoreRestoreOptions {
  // Holds the backup. Never null.
  std::shared_ptr<ObjectStore> store = {};
  // Receives the log. Must be missing or empty, unless `topic` is set.
  std::string directory = {};
  // Selects the newest restore point at or before this time. Default: the newest of all.
  absl::Time at = absl::InfiniteFuture();
  // Makes the restored log the only one that can continue the backup, in a new generation. A backup
  // that is still running is fenced. If `at` selects an older point, that state is stored again
  // as the newest one. Default: nothing is written to the store.
  bool resume = false;
  // Called on the calling thread with the bytes that are restored so far, and their total.
  std::function<void(int64_t bytes, int64_t total_bytes)> on_progress = {};
  // The file system of the directory. Null: the operating system's.
  FileSystem* file_system = FileSystem::Posix();
  // Atomically adds only this topic, with its configs, committed offsets and work queues, to the
  // log in `directory`. That log must be closed, must not be a replica, and must lack the topic.
  // Without `at`, the newest restore point that has the topic is used. Excludes `resume`. Default:
  // none.
  std::string topic = {};
  // Leaves out the records of missing and corrupt objects, and keeps the offsets of all others.
  // Default: such an object fails the restore.
  bool salvage = false;
  // How long a request is retried while the store is unavailable; at most 10 s until the store has
  // first responded. Default 5 min; 0 or more.
  absl::Duration retry_period = absl::Minutes(5);
  // Reports retries, objects that `salvage` skips, and that no restore point is close to `at`.
  // Called on any thread, but never concurrently.
  std::function<void(const std::string& message)> on_warning = {};
  // Called on the calling thread for each range that `salvage` has left out, before success.
  std::function<void(const LostRecords& lost)> on_loss = {};
  // Times the retries, and opens the log that receives `topic`. Null: the system clock.
  Clock* clock = Clock::System();
};

// Restores a log, and verifies every object and record. Blocks, and downloads on temporary threads.
// As with Log::Restore, the directory cannot be opened until the log is complete and durable. After
// a crash or an outage of the store, the next call reuses the segments that were downloaded.
// InvalidArgument (kInvalidOption); NotFound (kDirectoryNotFound: the store has no restore point;
// kUnknownTopic: the point lacks `topic`); OutOfRange: `at` precedes the oldest one, or the point
// has expired during the restore; DataLoss: an object is missing or corrupt, and the message names
// the last restorable time; AlreadyExists: the directory is not empty, or has `topic`;
// FailedPrecondition: the store needs another key; the errors of the store and the file system;
// and, with `topic`, those of Log::Open.
//
// Without `resume`, it needs only s3:ListBucket and s3:GetObject, as does CheckStore. `at` must not
// be in the future. If the backup was stopped or lagging at that time, a warning names the restore
// points before and after it. If the newest restore point itself is corrupt, its offsets are
// unknown, so `salvage` reports the lost time range instead. Opening the restored log for writing
// applies retention as in a log that has been closed since the restore point.
[[nodiscard]] absl::StatusOr<RestorePoint> RestoreFromStore(const StoreRestoreOptions& options);

// Declares that a store awaits the first backup of a new log. Call it once, when you set up a
// deployment and not when the application starts. Blocks. Fences a backup whose first upload is
// unfinished. InvalidArgument (kInvalidOption: `store` is null); AlreadyExists: the store is
// initialized, or has a restore point; otherwise fails like CheckStore, and with the errors of the
// store.
[[nodiscard]] absl::Status InitializeStore(ObjectStore* store);

// Returns true if the store is initialized and no backup has used it yet, and false if it has a
// restore point. An application that lacks its log should create one only in the first case, and
// restore it in the second. Blocks. NotFound (kDirectoryNotFound): neither holds, so the location
// may be wrong; otherwise fails like InitializeStore.
[[nodiscard]] absl::StatusOr<bool> IsNewStore(ObjectStore* store);

// Checked by CheckStore.
struct StoreCheckOptions {
  // Holds the backup. Never null.
  std::shared_ptr<ObjectStore> store = {};
  // The directory of the log to compare the store with. Default: none.
  std::string directory = {};
  // The acceptable lag. If the log has a change of unknown age, CheckStore waits for its upload: at
  // most this long, and at most the backup's interval plus 3 s. Default 1 min; 1 ms or more.
  absl::Duration max_lag = absl::Minutes(1);
  // The file system of the log. Null: the operating system's.
  FileSystem* file_system = FileSystem::Posix();
  // Null: the system clock.
  Clock* clock = Clock::System();
};

// What a store can restore.
struct StoreDescription {
  RestorePoint oldest = {};  // the oldest restore point
  RestorePoint newest = {};  // the newest restore point
  // Zero if the store has the log's current state, and otherwise an upper bound on the age of the
  // missing changes. It includes the lag of a follower. Not set without
  // StoreCheckOptions::directory.
  std::optional<absl::Duration> lag = {};
};

// Describes a store, and compares it with a log, whether or not a backup is running. Blocks, writes
// nothing, and downloads only the newest restore point's metadata. It therefore finds the objects
// of that point that are missing or truncated, but not other corruption. Fails like
// RestoreFromStore and ContinuousBackup::Start, and with FailedPrecondition if the store belongs to
// another log or history.
//
// `eventlog backup-status` also reports a newest restore point that is dated more than 5 minutes in
// the future.
[[nodiscard]] absl::StatusOr<StoreDescription> CheckStore(const StoreCheckOptions& options);

}  // namespace eventlog::inline v1
