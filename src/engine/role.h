// What this process may do with an open log, and its links to the process that writes the log.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "engine/sharing.h"
#include "engine/tailing/tailer.h"

namespace eventlog::inline v1::internal {

// The roles are exclusive, because a replicated or a read-only log cannot be shared.
enum class Role {
  kWriter,    // writes the files: an ordinary log, the owner of a shared log, or a leader
  kFollower,  // writes the files, but only the changes that its leader has committed
  kGuest,     // reads the files, and sends its changes to the owner process
  kReader,    // only reads the files (OpenMode::kReadOnly)
};

// Thread-safe, except that SetSharing and SetTailer require that no other thread uses the log.
class LogRole {
 public:
  explicit LogRole(Role role) : role_(role) {}

  // A shared log changes between guest and writer, but not while any thread is inside the gate. A
  // replica can change its role at any time.
  Role get() const { return role_.load(std::memory_order_acquire); }
  void Set(Role role) {
    role_.store(role);
    changes_.fetch_add(1);
  }
  // The number of calls of Set.
  int64_t changes() const { return changes_.load(); }
  bool is_guest() const { return get() == Role::kGuest; }
  bool writes_files() const {
    const Role role = get();
    return role == Role::kWriter || role == Role::kFollower;
  }
  // Whether this process may change the log's files on its own initiative. Fails with
  // PermissionDenied (kReadOnly) in a reader, and with FailedPrecondition (kNotLeader) in a
  // follower or a guest.
  absl::Status CheckWritable() const;

  // Null unless the log is shared.
  Sharing* sharing() const { return sharing_.get(); }
  void SetSharing(std::unique_ptr<Sharing> sharing) { sharing_ = std::move(sharing); }
  // Null unless this process is a reader, or is or was a guest.
  Tailer* tailer() const { return tailer_.get(); }
  void SetTailer(std::unique_ptr<Tailer> tailer) { tailer_ = std::move(tailer); }

 private:
  std::atomic<Role> role_;
  std::atomic<int64_t> changes_{0};
  std::unique_ptr<Tailer> tailer_;
  std::unique_ptr<Sharing> sharing_;
};

}  // namespace eventlog::inline v1::internal
