// Decides where a view continues, when it is rebuilt, and which release may update it. Projection
// and the Python module share it, and each runs the database's transactions. Not part of the public
// API.
//
// The claim in the database records what was built. Notes in the log record what is wanted: the
// definition of every release that has started, and a request to rebuild.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/event_store.h"
#include "eventlog/event_store/view_database.h"

namespace eventlog::inline v1::event_store_internal {

struct ViewDefinition {
  std::string name = {};
  int32_t version = 1;
  EventQuery query = {};
  bool can_reset = false;  // the application has a handler that empties the view
  bool is_local = false;   // see ProjectionOptions::local
};

// What the transaction that has loaded the checkpoint must store.
struct ViewPlan {
  int64_t checkpoint = kStartPosition;
  ViewClaim claim = {};
  bool resets = false;  // it must call the handler that empties the view
};

// Not thread-safe. Methods may block on the disk. With kConfigMismatch, another release may be able
// to continue, so the caller must release the view's name before it retries. For a local view and
// in a read-only log, only the claim is used.
class ViewCoordinator {
 public:
  ViewCoordinator(const EventStore& store, const ViewDefinition& definition);
  ~ViewCoordinator();
  ViewCoordinator(const ViewCoordinator&) = delete;
  ViewCoordinator& operator=(const ViewCoordinator&) = delete;

  // InvalidArgument: the name is a group that reads another topic, for which the view would stand
  // by.
  [[nodiscard]] absl::Status CheckName() const;
  // Checks the definition, and stores it once in the log, unless that is a follower. A standby
  // calls it too, and before the application appends events that only this release needs.
  [[nodiscard]] absl::Status Announce();
  // Makes EventStore::WaitFor distrust the group's checkpoint until a process has compared it with
  // the database. Call it at the start of a projection with a database, before acquiring the name.
  [[nodiscard]] absl::Status RequestCheck();
  // Call it while holding the name, in a transaction that has locked `checkpoint`. Without
  // `stored`, the log keeps the claim.
  [[nodiscard]] absl::StatusOr<ViewPlan> Plan(int64_t checkpoint,
                                              const std::optional<StoredView>& stored);
  // Call it when the database and then the group have stored the plan's checkpoint.
  [[nodiscard]] absl::Status Finish();
  // Call it after reading the events between two checkpoints. Returns how far the view may advance,
  // which is the end of a commit, or nullopt if the caller must call Plan again.
  [[nodiscard]] absl::StatusOr<std::optional<int64_t>> Admit(int64_t from, int64_t to);

 private:
  class Planner;
  std::unique_ptr<Planner> planner_;
};

}  // namespace eventlog::inline v1::event_store_internal
