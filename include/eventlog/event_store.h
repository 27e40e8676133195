// An event store: streams and tags in one global order, conditional and idempotent appends,
// subscriptions and erasure. aggregates.h adds typed events. Link with eventlog::event_store.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/errors.h"
#include "eventlog/event_store/command.h"
#include "eventlog/event_store/event.h"
#include "eventlog/event_store/listing.h"
#include "eventlog/event_store/subscription.h"
#include "eventlog/event_store/view_database.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {

// Options of EventStore::Open.
struct EventStoreOptions {
  // The durability, compression and sizes of the store's topic. It cannot have several partitions,
  // retention, compaction or `process` durability.
  TopicOptions topic = {};
  // How long Execute retries a command that conflicts with others. Default 30 s; 0 or more.
  absl::Duration retry_timeout = absl::Seconds(30);
};

// The current state of an event store.
struct EventStoreDescription {
  int64_t head = kStartPosition;  // the position of the last commit
  // Erasures that are running, were interrupted or wait for their deadline. Their events are
  // hidden, but may be on disk.
  std::vector<Erasure> unfinished_erasures = {};
  // The last error with which this handle or a copy has failed to save a snapshot.
  absl::Status snapshot_error = {};
  // The unfinished erasures whose deadline has passed.
  std::vector<Erasure> overdue_erasures = {};
  // The earliest deadline of the unfinished erasures. Infinite past: one is from Erase. Infinite
  // future: there are none.
  absl::Time erasure_deadline = absl::InfiniteFuture();
  // Why this process's last attempt to finish them without a call has failed. It is retrying.
  absl::Status erasure_error = {};
};

// The result of EventStore::Hide.
struct HiddenEvents {
  int64_t position = kStartPosition;  // of the last notice, or kStartPosition without erasures
  int64_t events = 0;                 // how many visible events matched
};

// A handle to an event store, which is one topic with one partition. Thread-safe and cheap to copy.
// It may outlive its Log. In a shared log, every process can use all of its methods.
//
//     EVENTLOG_RETURN_IF_ERROR(store.Append(
//         {{.stream = "order-1", .type = "Placed", .expected_version = eventlog::kNoStream}},
//         {.conditions = {{.fail_if_events_match = {{.tags = {"cart:7"}}}}}}));
//     eventlog::EventPage page;
//     eventlog::EventRange range = {.limit = 100};
//     do {
//       EVENTLOG_RETURN_IF_ERROR(store.Read({{.stream = "order-1"}}, range, &page));
//       for (const eventlog::EventView& event : page) std::cout << event.type() << '\n';
//       range = page.next();
//     } while (!page.caught_up());
//
// Every method may block on disk reads. Errors of every method, in addition to its own: those that
// all methods of Topic have; InvalidArgument (kInvalidOption: the message names the argument and
// its limit); DataLoss (kCorruptData); FailedPrecondition (kInCallback: called by a handler of
// Execute, which must use its Command instead). Methods that write also fail and block like
// Log::Write, and wait for commands that they would otherwise starve. A checkpoint or an `after`
// that a restore has discarded fails with OutOfRange (kLogTruncated); ActualOffset is the last
// position that the restore has kept. An Interruptible ends waits for other callers.
class EventStore {
 public:
  // Opens the store, and creates its topics `name` and `name`.snapshots if they do not exist. If
  // the log is writable, finishes interrupted and overdue erasures, which blocks like Erase. If a
  // full disk or a corrupt segment prevents that, the store still opens, and Describe lists them.
  // FailedPrecondition (kConfigMismatch: `name` is an ordinary topic, or has other options);
  // NotFound (kUnknownTopic) in a read-only log; Unimplemented with OpenKafka; also the errors of
  // Log::OpenTopic.
  [[nodiscard]] static absl::StatusOr<EventStore> Open(Log& log, std::string_view name,
                                                       const EventStoreOptions& options = {});

  // Appends the events as one commit: atomically, and at consecutive positions. They are durable
  // when this returns. Without events, it still checks the conditions and stores the rest.
  //
  // Aborted (kConflict): ActualOffset is the stream's version, or the position that violates a
  // condition. OutOfRange (kBeyondHighWatermark): a condition's `after` is beyond the head.
  // FailedIndex counts the events, then the conditions, then the elements of `with`.
  //
  // A conflict is not retried. If a Read has decided what to append, pass a condition whose `after`
  // is the checkpoint of the last page, and set its fail_if_erased. Execute does both.
  [[nodiscard]] absl::StatusOr<CommitResult> Append(const std::vector<NewEvent>& events,
                                                    const EventAppendOptions& options = {}) const;
  // Calls `handler`, which reads events and adds new ones, and appends those if nothing that it has
  // read has changed. Otherwise calls it again, so it must have no other effects. It runs on this
  // thread with no lock held. If it returns an error, nothing is stored and that error is returned.
  // `command_id` is as in EventAppendOptions. If it is known, the handler runs only so that its
  // events can be compared, and its error is ignored. Errors as Append; Aborted (kConflict) also
  // after retry_timeout. A conflict with the handler's own expected versions is not retried. A
  // replica that is not the leader returns kNotLeader instead of a decision from its old state.
  //
  // A command that conflicts repeatedly reserves its queries, and writers whose events match them
  // wait for it. Faster writers therefore cannot starve a slow handler, or one in a guest process.
  // The first run reserves nothing, so retry_timeout must allow the handler to run at least twice.
  [[nodiscard]] absl::StatusOr<CommitResult> Execute(
      std::string_view command_id, absl::FunctionRef<absl::Status(Command&)> handler) const;

  // Refills `page` with the events in `range` that match `query`. It sees every commit that has
  // returned, except that a read-only log and a follower lag behind. A page may end inside a
  // commit. After an error the page is empty.
  //
  // Streams, tags and types are indexed. If a filter combines several of them, the read scans about
  // as many events as the most selective one matches.
  [[nodiscard]] absl::Status Read(const EventQuery& query, EventRange range, EventPage* page) const;
  // Returns the stream's version, for `expected_version`. See kNoStream.
  [[nodiscard]] absl::StatusOr<int64_t> Version(std::string_view stream) const;
  // Returns the head and the unfinished work.
  [[nodiscard]] absl::StatusOr<EventStoreDescription> Describe() const;
  // Returns stream names, types or tags of visible events, sorted. Reads every event, with memory
  // for only the result, because the index has only hashes of the names.
  [[nodiscard]] absl::StatusOr<std::vector<NameSummary>> ListNames(const NameQuery& query) const;
  // Returns every erasure that has begun, oldest first.
  [[nodiscard]] absl::StatusOr<std::vector<ErasureSummary>> ListErasures() const;
  // Returns the subscriptions and consumer groups that have committed a checkpoint, sorted by name.
  [[nodiscard]] absl::StatusOr<std::vector<SubscriptionSummary>> ListSubscriptions() const;

  // Creates a subscription. OutOfRange (kBeyondHighWatermark): its checkpoint is beyond the head.
  // Also errors and blocking as Log::NewConsumer.
  [[nodiscard]] absl::StatusOr<EventSubscription> Subscribe(SubscriptionOptions options) const;
  // Waits until the subscription with this name, in any process, has committed a checkpoint of at
  // least `position`. After RebuildView, or the start of a higher version, it waits for the rebuilt
  // view. After a restore or the start of a projection, it waits until a process has checked the
  // view, and returns the projection's error if the view is invalid. DeadlineExceeded (kTimedOut);
  // ActualOffset is its checkpoint. It waits in real time, even with a manual clock. If this
  // process runs the projection as `local`, or with a database on a replica, that database counts.
  [[nodiscard]] absl::Status WaitFor(std::string_view subscription, int64_t position,
                                     absl::Duration timeout) const;
  // Asks the projection with this name to empty its view with its `reset` handler, and to apply all
  // events again. The request is durable, and whichever process runs the projection carries it out.
  // `version` is the one to build after a rollback; 0 is the highest that has started. Blocks for
  // an fsync. NotFound (kUnknownGroup: no process has started that version); FailedPrecondition
  // (kConfigMismatch: it has no `reset`).
  [[nodiscard]] absl::Status RebuildView(std::string_view name, int32_t version = 0) const;
  // Deletes what the log and `database` store about a projection that no longer runs: its
  // checkpoint, claim, versions and health. The view's own tables remain. `database` is null if the
  // log stores the checkpoint. Dropping it again is OK. Errors and blocking as Log::DeleteGroup and
  // ViewDatabase::Drop; kGroupActive: it is running.
  [[nodiscard]] absl::Status DropView(std::string_view name, ViewDatabase* database) const;

  // Erases the current events of a stream or a tag, and returns the position of the notice that
  // subscriptions receive. The events become invisible atomically. After OK, no file of the log or
  // of an in-sync replica contains them or a snapshot of them. The erased name and their command
  // IDs remain. Blocks until the segments that have the events are rewritten; other calls continue.
  // After an error or a crash, the log finishes the work as for Hide.
  //
  // Other events keep their positions, and the erased name can be used again. If a stream loses
  // only some events, its state is computed from the others, and its version becomes the position
  // of the notice. Commands and loads that are running when an erasure begins start over.
  //
  // Needs free space for one segment and its index. Waits up to 5 s for another running erasure,
  // and then removes the events of both. Open leaves an erasure to a process that is still working
  // on it.
  [[nodiscard]] absl::StatusOr<int64_t> Erase(const Erasure& erasure) const;
  // Like Erase for each, but rewrites each segment only once. Returns the position of the last
  // notice, or kStartPosition if the list is empty. The names must together fit in max_write_bytes.
  [[nodiscard]] absl::StatusOr<int64_t> EraseAll(const std::vector<Erasure>& erasures) const;
  // Like EraseAll, but returns once the events are invisible, and leaves them in the files for up
  // to `remove_within`, which is finite and not negative. While an erasure is unfinished, loads of
  // all aggregates ignore the snapshots that were saved before the last erasure.
  //
  // Every writable log in which the store was opened removes all hidden events when a tenth of the
  // time is left, or a minute if that is more, but not before half of it has passed. It notices the
  // erasures of other processes within a second, and retries errors after 1 s to 1 min. It uses a
  // temporary thread. Without background_thread or with a manual clock, RunMaintenance or a waiting
  // Poll does the work, even if that exceeds its timeout. Log::Close interrupts it, and the next
  // Open resumes it.
  [[nodiscard]] absl::StatusOr<HiddenEvents> Hide(const std::vector<Erasure>& erasures,
                                                  absl::Duration remove_within) const;
  // Removes all hidden events from the files, whatever their deadline, as Erase does too. Errors
  // and blocking as Erase.
  [[nodiscard]] absl::Status FinishErasures() const;

 private:
  friend class event_store_internal::Store;
  std::shared_ptr<event_store_internal::Store> state_;
};

// Returns the names of the log's event stores, sorted. Errors as Log::ListTopics. Does not block.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> ListEventStores(const Log& log);

}  // namespace eventlog::inline v1
