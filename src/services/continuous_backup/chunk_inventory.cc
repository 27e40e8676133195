#include "continuous_backup/chunk_inventory.h"

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/parallel_requests.h"

namespace eventlog::inline v1::internal {
namespace {

ChunkRef ContentOf(ChunkRef chunk) {
  chunk.after_point = 0;
  return chunk;
}

}  // namespace

absl::Status ChunkInventory::LoadUnreferenced(const BaseRef& newest) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto stored,
                            ListChunks(writer_->store(), newest.first_point, kMaxPointNumber));
  for (const auto& [chunk, bytes] : stored) {
    if (bytes == chunk.bytes) unreferenced_[ContentOf(chunk)] = chunk;
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> ChunkInventory::Verify() {
  const std::set<ChunkRef> used = ChunksOf(pieces_);
  const std::vector<ChunkRef> chunks(used.begin(), used.end());
  std::set<ChunkRef> corrupt;
  const auto read = [&](std::size_t i) -> UseResponse {
    return [&corrupt, chunk = chunks[i], status = ReadChunk(writer_->store(), chunks[i]).status()] {
      if (!absl::IsDataLoss(status)) return status;
      corrupt.insert(chunk);
      return absl::OkStatus();
    };
  };
  EVENTLOG_RETURN_IF_ERROR(RequestInOrder(chunks.size(), writer_->parallelism(), read));
  Forget(corrupt);
  return std::ssize(corrupt);
}

absl::Status ChunkInventory::Upload(std::vector<NewChunk>* chunks) {
  for (NewChunk& chunk : *chunks) {
    const auto known = unreferenced_.find(ContentOf(chunk.ref));
    chunk.is_stored = known != unreferenced_.end();
    if (chunk.is_stored) chunk.ref = known->second;
  }
  absl::Status put = writer_->Put(chunks);
  for (const NewChunk& chunk : *chunks) {
    if (chunk.is_stored) unreferenced_[ContentOf(chunk.ref)] = chunk.ref;
  }
  return put;
}

absl::Status ChunkInventory::CheckStored(const ChunkRef& manifest, int64_t after_point) {
  std::set<ChunkRef> chunks = ChunksOf(pieces_);
  chunks.insert(manifest);
  EVENTLOG_ASSIGN_OR_RETURN(const auto lost, FindLostChunks(writer_->store(), chunks));
  chunks.clear();
  for (const auto& [chunk, why] : lost) {
    chunks.insert(chunk);
    // The next upload would have the same name.
    if (chunk.after_point == after_point) {
      EVENTLOG_RETURN_IF_ERROR(writer_->store()->Delete(ChunkName(chunk)));
    }
  }
  Forget(chunks);
  for (const ChunkRef& chunk : chunks) unreferenced_.erase(ContentOf(chunk));
  return lost.empty() ? absl::OkStatus() : lost.begin()->second;
}

void ChunkInventory::Forget(const std::set<ChunkRef>& chunks) {
  for (auto& [id, pieces] : pieces_) {
    std::erase_if(pieces, [&](const auto& each) { return chunks.contains(each.second.chunk); });
  }
}

}  // namespace eventlog::inline v1::internal
