// Implements EventStore::Execute. An attempt reads through one view, and turns each of its queries
// into a condition of its commit.
#pragma once

#include <forward_list>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "event_store/buffered_reader.h"
#include "event_store/store.h"
#include "eventlog/internal/state_folder.h"

namespace eventlog::inline v1::event_store_internal {

using CommandHandler = absl::FunctionRef<absl::Status(Command&)>;
using EventVisitor = absl::FunctionRef<absl::Status(const EventView&)>;

// Fails with kClosed for null, and with kInCallback if this thread is running a handler of the
// store.
absl::Status CheckUsable(const Store* store);

// A result that stores nothing holds only if this replica still leads in `term`; see LeaderTerm.
absl::StatusOr<CommitResult> ExecuteCommand(Store* store, std::string_view id,
                                            CommandHandler handler, int64_t term);

class CommandAttempt {
 public:
  CommandAttempt(Store* store, StoreView view, std::string_view id, bool is_first)
      : store_(store),
        view_(std::move(view)),
        is_first_(is_first),
        options_{.command_id = std::string(id)} {}

  // Makes reads continue during erasures. That needs more memory, and excludes snapshots, whose
  // tags are unknown. Call it before Run.
  void BufferReads() { buffered_reader_.emplace(store_); }
  bool buffers_reads() const { return buffered_reader_.has_value(); }
  // If it stores a commit, that also releases the ticket, which becomes kNoTicket.
  absl::StatusOr<CommitResult> Run(CommandHandler handler, Ticket* ticket);
  // Calls the handler without storing anything. Afterwards, events() is empty if it has failed.
  // Returns the error of a read.
  absl::Status Rehearse(CommandHandler handler);
  bool was_rejected() const { return was_rejected_; }
  // Whether the result of Run is that of a write, rather than a decision from the view.
  bool has_written() const { return has_written_; }
  // Whether Run has failed because another commit has the command ID.
  bool has_reused_id() const { return has_reused_id_; }
  // Whether Run or Rehearse has failed only because the store has changed since the view.
  bool is_stale() const { return is_stale_; }
  // Whether this stale attempt has ended in a read, rather than in its commit.
  bool was_interrupted() const { return !read_error_.ok(); }
  // Reserves what this stale attempt has read, and waits for the earlier reservations.
  Ticket Reserve() const;

  Store* store() const { return store_; }
  const StoreView& view() const { return view_; }
  bool is_first() const { return is_first_; }
  bool is_rehearsal() const { return is_rehearsal_; }
  const std::vector<NewEvent>& events() const { return events_; }
  CommandStates& states() { return states_; }
  absl::Duration handler_time() const { return handler_time_; }
  // Command::Read for the events after a position.
  absl::Status Read(const EventQuery& query, int64_t after, EventVisitor visit);
  absl::StatusOr<std::optional<EventView>> Last(const EventQuery& query);
  // Ends this attempt, and returns the error for the handler.
  absl::Status Restart(std::string_view why);
  void Append(NewEvent event) { events_.push_back(std::move(event)); }
  WriteBatch& batch() { return batch_; }

 private:
  absl::Status Call(CommandHandler handler);
  absl::StatusOr<CommitResult> Commit(Ticket* ticket);
  // Makes the commit conditional on the result of the query.
  absl::Status DependOn(const EventQuery& query);
  absl::Status ReadBuffered(absl::Span<const RecordSelector> any, int64_t after,
                            BufferedReader::Events* events);
  absl::Status ReadPage(absl::Span<const RecordSelector> any, const EventRange& range,
                        EventPage* page);

  Store* const store_;
  StoreView view_;
  const bool is_first_;
  EventAppendOptions options_;
  std::vector<NewEvent> events_;
  CommandStates states_{&events_};
  WriteBatch batch_;
  std::optional<BufferedReader> buffered_reader_;
  std::forward_list<BufferedReader::Events> kept_;  // the results of Last
  absl::Status read_error_;
  absl::Duration handler_time_;
  bool is_stale_ = false;
  bool is_rehearsal_ = false;
  bool was_rejected_ = false;
  bool has_reused_id_ = false;
  bool has_written_ = false;
};

}  // namespace eventlog::inline v1::event_store_internal
