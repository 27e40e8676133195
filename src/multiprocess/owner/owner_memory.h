// The shared memory that the owner creates for all its guests.
#pragma once

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "base/change_table.h"
#include "eventlog/status_macros.h"
#include "format/sync_proof.h"
#include "io/shared_memory.h"
#include "multiprocess/protocol/shared_tables.h"

namespace eventlog::inline v1::internal::multiprocess {

class OwnerMemory {
 public:
  // Fails like SharedMemory::Create. The change table is optional, and is left out on an error.
  absl::Status Create() {
    EVENTLOG_ASSIGN_OR_RETURN(proof_, SharedMemory::Create(sizeof(SyncProof), &proof_descriptor_));
    const auto changes = SharedMemory::Create(sizeof(ChangeTable), &changes_descriptor_);
    if (changes.ok()) changes_ = ChangeTableIn(*changes);
    return absl::OkStatus();
  }

  SyncProof* proof() const { return reinterpret_cast<SyncProof*>(proof_->bytes().data()); }
  const std::shared_ptr<SharedMemory>& proof_memory() const { return proof_; }
  int proof_descriptor() const { return proof_descriptor_->get(); }
  // These return null and -1 if there is no change table.
  const std::shared_ptr<ChangeTable>& changes() const { return changes_; }
  int changes_descriptor() const { return changes_ == nullptr ? -1 : changes_descriptor_->get(); }

 private:
  std::optional<OwnedDescriptor> proof_descriptor_;
  std::optional<OwnedDescriptor> changes_descriptor_;
  std::shared_ptr<SharedMemory> proof_;
  std::shared_ptr<ChangeTable> changes_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
