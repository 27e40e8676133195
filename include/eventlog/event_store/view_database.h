// The database in which a Projection keeps its view and its checkpoint. See projection.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1 {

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
};

}  // namespace eventlog::inline v1
