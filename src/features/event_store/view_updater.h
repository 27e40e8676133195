// Applies events to the view of a projection, for as long as it holds the projection's name. After
// an error of the log or the database, the caller starts a new one, which loads the checkpoint.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "event_store/page_applier.h"
#include "event_store/subscriber.h"
#include "event_store/view_purger.h"
#include "eventlog/internal/view_coordinator.h"
#include "eventlog/projection.h"

namespace eventlog::inline v1::event_store_internal {

// Whether the log stores the projection's name and checkpoint.
bool HasGroup(Store& store, const ProjectionOptions& options);

// Not thread-safe, except for Wakeup.
class ViewUpdater {
 public:
  struct Progress {
    int64_t events = 0;
    int64_t skipped = 0;
    bool is_idle = false;             // nothing was appended
    absl::Status handler_error = {};  // the next Update tries the same event again
    bool is_final = false;            // the projection must stop because of handler_error
  };

  // `options` and `coordinator` must outlive this object. An unnamed projection has no coordinator.
  ViewUpdater(std::shared_ptr<Store> store, const ProjectionOptions& options,
              ViewCoordinator* coordinator);

  // Acquires the name, and loads the checkpoint. An unnamed projection continues after `unnamed`.
  absl::Status Start(int64_t unnamed);
  // Waits up to `wait` for the next page, and applies it in one transaction unless an event fails.
  absl::Status Update(absl::Duration wait, Progress* progress);
  // The next two methods are for the standby of a replica, and do not need the name. Returns the
  // checkpoint in the database.
  absl::StatusOr<int64_t> PeekCheckpoint();
  // If the view has never run, stores that in the database. Once another replica has filled its own
  // database, this one would otherwise seem to have lost its checkpoint.
  absl::Status MarkUnused();
  const ViewPurger& purger() const { return purger_; }
  bool HoldsName() const { return subscriber_.HoldsName(); }
  void Wakeup() { subscriber_.Wakeup(); }
  int64_t checkpoint() const { return done_; }

 private:
  using Events = absl::Span<const EventView>;
  struct Attempt {
    PageApplier::Result applied = {};
    bool has_moved = false;  // another process has changed the checkpoint or the claim
  };

  // Takes the claim, and resets the view if that is due.
  absl::Status Load();
  absl::Status StorePlan(int64_t checkpoint, WriteBatch* batch);
  absl::Status ApplyPage(Events events, int64_t checkpoint, Progress* progress);
  absl::StatusOr<Attempt> Transact(Events events, int64_t checkpoint);
  // Begins a transaction. Returns false if the checkpoint or the claim is no longer ours.
  absl::StatusOr<bool> BeginIfUnchanged();
  // Stores the checkpoint in the group, atomically with `batch`.
  absl::Status Advance(int64_t checkpoint, WriteBatch* batch);
  absl::Status WriteUnlessEmpty(WriteBatch* batch);
  void Blame(const EventView& event, const PageApplier::Result& result, Progress* progress) const;

  const std::shared_ptr<Store> store_;
  const ProjectionOptions& options_;
  ViewDatabase* const database_ = options_.database.get();
  ViewCoordinator* const coordinator_;
  const std::string checkpoint_name_;  // in the database
  const bool has_group_;
  Subscriber subscriber_;
  std::optional<PageApplier> applier_;
  ViewPurger purger_{database_};
  EventPage page_;
  int64_t done_ = kStartPosition;
  int64_t stored_ = kStartPosition;  // the checkpoint in the database
  ViewClaim claim_;
};

}  // namespace eventlog::inline v1::event_store_internal
