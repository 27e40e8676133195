// Decides which writes a full disk stops, so that a backlog can still be processed and deleted:
// - New records are rejected until the disk reserve is complete and more space is free.
// - Outcomes are admitted while the reserve can spare their space.
// - Progress is always admitted. It needs only the journal, which checkpoints keep freeing.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/append/write_kind.h"
#include "engine/maintenance/retention_manager.h"
#include "engine/storage/log_storage.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The parts of the log that the DiskAdmission uses. They must outlive it.
struct AdmissionEnvironment {
  const LogStorage* storage = nullptr;
  Checkpointer* checkpointer = nullptr;
  RetentionManager* retention = nullptr;
};

// Thread-safe. The caller must not hold the lock of the Checkpointer. For WriteKind::kRecords, it
// must hold no lock of the engine at all.
class DiskAdmission {
 public:
  explicit DiskAdmission(const AdmissionEnvironment& environment) : environment_(environment) {}

  // Whether the caller must call Admit before a write. False unless the disk may be full.
  bool is_needed() const { return environment_.storage->reserve()->needs_refill(); }
  // Fails with ResourceExhausted (kDiskFull) if the write must not begin. May block on disk I/O.
  absl::Status Admit(const SpaceNeed& need) const;
  // Handles a write that has failed with `refused`, which is kDiskFull, and has stored nothing.
  // Calls `write` again with access to the reserve, if the write is entitled to that.
  absl::Status Retry(const SpaceNeed& need, const absl::Status& refused,
                     absl::FunctionRef<absl::Status()> write) const;
  // Adds the groups that hold records back to `status`, the result of appending new records, if it
  // is kDiskFull.
  absl::Status Explain(const absl::Status& status) const;

 private:
  const AdmissionEnvironment environment_;
};

}  // namespace eventlog::inline v1::internal
