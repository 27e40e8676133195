// Keeps a view of an event store up to date. Link with eventlog::event_store.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "eventlog/event_store.h"
#include "eventlog/event_store/view_database.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
class ProjectionRunner;
}  // namespace event_store_internal

// What happens to an event that a projection rejects with InvalidArgument, as DecodeEvent does.
enum class OnRejection {
  kRetry,  // it is retried like after any other error, for example until a deployment
  kStop,   // the projection stops
  kSkip,   // it is left out, and reported in `dead_letter_topic`
};

// Options of Projection::Start.
struct ProjectionOptions {
  // The name of the checkpoint, as in SubscriptionOptions. Empty: the view is in memory, so each
  // start begins with the first event. Required with `database`.
  std::string name = {};
  // The events to apply. Default: all.
  EventQuery query = {};
  // Updates the view. Runs on the projection's thread, and must not throw. Its changes take effect
  // exactly once if it makes them in `database` or, without one, in `batch`. Any other effect can
  // be repeated after an error or a crash. Required, unless `apply_page` is set.
  std::function<absl::Status(const EventView& event, WriteBatch& batch)> apply = {};
  // Like `apply`, but deletes what was derived from erased events. It is never skipped. Not set:
  // the projection stops at an erasure, so that no view keeps erased data unnoticed. Until
  // ViewDatabase::Purge succeeds afterwards, the projection continues in the state kRetrying.
  std::function<absl::Status(const Erasure& erasure, WriteBatch& batch)> erase = {};
  // Stores the checkpoint in the transactions that update the view. Default: the log stores it.
  std::shared_ptr<ViewDatabase> database = {};
  // What happens if `apply` returns InvalidArgument. Default kRetry.
  OnRejection on_rejection = OnRejection::kRetry;
  // Receives a record for each skipped event, with the position and the reason in the headers of
  // DeadLetter. It has none of the event's data, which no erasure would reach. Default: none.
  std::string dead_letter_topic = {};
  // The delay before a retry. It doubles after each further error, up to a minute. Default 1 s;
  // 1 ms to 1 min.
  absl::Duration retry_backoff = absl::Seconds(1);
  // The number of events per transaction, as in SubscriptionOptions. Default 1000; 1 or more.
  int64_t max_poll_events = 1000;
  // True: while another projection has the name, this one waits, and takes over when the other is
  // closed or its process exits. Every worker can then start it. Default false: Start fails.
  bool standby = false;
  // Increase it to rebuild the view after a change of `query` or of the handlers. Projections with
  // a lower version then release the name. A version above 1 needs `reset`. Default 1; 1 or more.
  int32_t version = 1;
  // Empties the view whenever it starts from the first event, in the transaction that stores that
  // checkpoint. Needs a name. Not set: EventStore::RebuildView fails.
  std::function<absl::Status(WriteBatch& batch)> reset = {};
  // Like `apply`, for the events of a transaction at once. After an error they are passed again,
  // one at a time.
  std::function<absl::Status(absl::Span<const EventView> page, WriteBatch& batch)> apply_page = {};
  // True: `database` belongs to this process alone, so the projection runs on every replica, also
  // on a follower. The log stores nothing about it, so the CLI does not show it, only a new version
  // rebuilds it, and it can use neither `batch` nor `dead_letter_topic`. Default false.
  bool local = false;
};

// The status of a projection.
struct ProjectionDescription {
  // What the projection is currently doing.
  enum class State {
    kRunning,   // applying events, or waiting for new ones
    kRetrying,  // the last attempt has failed
    kStandby,   // another projection has the name, or the log is a follower
    kStopped,   // by Close, by the closing of its log, or by `error`
  };
  State state = State::kStopped;        // the current state
  absl::Status error = {};              // why it is not running
  int64_t checkpoint = kStartPosition;  // up to which it has updated the view
  int64_t events = 0;                   // applied since the start
  int64_t skipped = 0;                  // events left out since the start
};

// A running projection, with its own thread. It applies the stored events and then the new ones, in
// order, and never splits a commit. It retries errors indefinitely, in real time, and stops only if
// retrying cannot help: if its store is deleted or, without `reset`, at a checkpoint that a restore
// has discarded. After these errors it waits for EventStore::RebuildView or AdoptTable:
// - kWrongLog: the view was built from another store.
// - kConfigMismatch: the query has changed without a new version, or another release needs the
// view.
// - kDurableDataMissing: the database has lost the checkpoint.
//
// After an error it rolls back its transaction, reapplies and stores the commits that precede the
// failed event, and retries the failed commit. Its name is also that of a consumer group, under
// which the CLI and the metrics show its lag.
//
// Thread-safe; movable while no method runs. May outlive its Log. The destructor closes it; neither
// the destructor nor a method other than Describe may be called from a handler.
class Projection {
 public:
  // Loads the checkpoint, unless it is a standby, and starts the thread. InvalidArgument
  // (kInvalidOption: also if the name has offsets of another topic or store); PermissionDenied
  // (kReadOnly: a read-only log cannot store the checkpoint); ResourceExhausted: no thread can be
  // started; also errors and blocking as EventStore::Subscribe and ViewDatabase::Begin, and without
  // `standby`, the errors above.
  [[nodiscard]] static absl::StatusOr<Projection> Start(const EventStore& store,
                                                        ProjectionOptions options);

  Projection();  // closed
  ~Projection();
  Projection(Projection&&) noexcept;
  Projection& operator=(Projection&&) noexcept;

  // Returns the current status. Does not block on I/O.
  [[nodiscard]] ProjectionDescription Describe() const;
  // Waits until the view has all events that the store has now, whichever process applies them,
  // and after a rebuild that is due.
  // DeadlineExceeded (kTimedOut: the message has the last error); the error that has stopped it.
  [[nodiscard]] absl::Status CatchUp(absl::Duration timeout);
  // Stops after the current transaction, and releases the name. Closing it again does nothing.
  void Close();

 private:
  std::unique_ptr<event_store_internal::ProjectionRunner> runner_;  // null: closed
};

}  // namespace eventlog::inline v1
