// The database in which a Projection keeps its view and its checkpoint. See projection.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1 {

// Records from what a view was built. Both fields are ASCII text, and empty if there is no claim.
struct ViewClaim {
  std::string owner = {};   // the ID of the event store
  std::string detail = {};  // the version and the query
  friend bool operator==(const ViewClaim&, const ViewClaim&) = default;
};

// What a database stores about a view, besides the value of its checkpoint.
struct StoredView {
  ViewClaim claim = {};         // as passed to StoreClaim
  bool has_checkpoint = false;  // whether one is stored, even if it is -1
  bool lacks_table = false;     // the table of checkpoints was missing before this transaction
  // Needed only without a checkpoint: the database has no data, or had none when its table of
  // checkpoints was first used. No view can then have lost its checkpoint.
  bool is_new = false;
};

// Runs the transactions of a projection, on the connection that its handlers use. sqlite_view.h
// implements it for SQLite. A Projection calls one method at a time, from Start and then from its
// own thread. It retries after any error. Methods may block, and must not throw.
class ViewDatabase {
 public:
  virtual ~ViewDatabase() = default;

  // Begins a transaction, and returns the checkpoint that is stored under `name`, which is
  // "<store>/<projection>", or -1 if there is none. Until it ends, the transaction must exclude
  // others for this name, for example with SELECT FOR UPDATE. After an error, none is open.
  [[nodiscard]] virtual absl::StatusOr<int64_t> Begin(std::string_view name) = 0;
  // Stores the checkpoint, which needs 64 bits, and commits. After an error, Rollback is called.
  [[nodiscard]] virtual absl::Status Commit(std::string_view name, int64_t checkpoint) = 0;
  // Ends the transaction without its changes.
  virtual void Rollback() = 0;

  // The remaining methods are optional. All but Purge and Drop are called in a transaction.

  // Returns the view's claim. By default nullopt: the log then stores the claim, so the projection
  // detects a new version or query, but neither another log nor a lost checkpoint.
  [[nodiscard]] virtual absl::StatusOr<std::optional<StoredView>> LoadClaim(
      std::string_view /*name*/) {
    return std::nullopt;
  }
  // Stores what LoadClaim returns from then on.
  [[nodiscard]] virtual absl::Status StoreClaim(std::string_view /*name*/,
                                                const ViewClaim& /*claim*/) {
    return absl::OkStatus();
  }
  // Sets a savepoint, which replaces the previous one. With Unimplemented, skipping an event rolls
  // back the whole transaction, and applies its earlier events again.
  [[nodiscard]] virtual absl::Status SetSavepoint() { return absl::UnimplementedError(""); }
  // Undoes the changes since SetSavepoint.
  [[nodiscard]] virtual absl::Status RollbackToSavepoint() { return absl::UnimplementedError(""); }
  // Removes the remains of deleted rows from the database's files. Called at the start, and after a
  // transaction with an erasure. Events are applied between retries, so it must not wait for long.
  [[nodiscard]] virtual absl::Status Purge() { return absl::OkStatus(); }
  // Deletes the checkpoint and the claim, for DropView. By default it commits the checkpoint -1.
  [[nodiscard]] virtual absl::Status Drop(std::string_view name) {
    if (const absl::StatusOr<int64_t> begun = Begin(name); !begun.ok()) return begun.status();
    absl::Status committed = Commit(name, -1);
    if (!committed.ok()) Rollback();
    return committed;
  }
};

}  // namespace eventlog::inline v1
