#include "continuous_backup/chunk_writer.h"

#include "continuous_backup/parallel_requests.h"

namespace eventlog::inline v1::internal {

absl::Status ChunkWriter::Put(std::vector<NewChunk>* chunks) {
  return RequestAll(chunks->size(), parallelism_, [&](std::size_t i) {
    NewChunk& chunk = (*chunks)[i];
    if (chunk.is_stored) return absl::OkStatus();
    if (is_cancelled_.load()) return absl::CancelledError("the backup is closed");
    absl::Status put = store_->PutIfAbsent(ChunkName(chunk.ref), chunk.bytes);
    if (!put.ok() && !absl::IsAlreadyExists(put)) return put;
    chunk.is_stored = true;
    uploaded_bytes_.fetch_add(chunk.ref.bytes);
    return absl::OkStatus();
  });
}

}  // namespace eventlog::inline v1::internal
