// Views of the shared memory that the owner sends to its guests.
#pragma once

#include <memory>

#include "base/change_table.h"
#include "format/sync_proof.h"
#include "io/shared_memory.h"

namespace eventlog::inline v1::internal::multiprocess {

// Returns the table in `memory`, which must have its size. The pointer keeps the memory mapped.
inline std::shared_ptr<ChangeTable> ChangeTableIn(const std::shared_ptr<SharedMemory>& memory) {
  return {memory, reinterpret_cast<ChangeTable*>(memory->bytes().data())};
}

inline const SyncProof& ProofIn(const SharedMemory& memory) {
  return *reinterpret_cast<const SyncProof*>(memory.bytes().data());
}

}  // namespace eventlog::inline v1::internal::multiprocess
