// Reads and lists chunks.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "continuous_backup/object_format.h"
#include "eventlog/object_store.h"

namespace eventlog::inline v1::internal {

// The size up to which records are collected in one chunk.
inline constexpr int64_t kChunkBytes = 4 << 20;

// These fail with DataLoss if the chunk is missing or corrupt.
absl::StatusOr<std::string> ReadChunk(ObjectStore* store, const ChunkRef& chunk);
absl::StatusOr<Manifest> ReadManifest(ObjectStore* store, const BaseRef& base);
absl::StatusOr<LogChanges> ReadPart(ObjectStore* store, const ChunkRef& part);

std::set<ChunkRef> ChunksOf(const SegmentPieces& segments);

// Returns the stored size of each chunk whose after_point is from `first_point` up to, but
// excluding, `end_point`. The size is that of its name if the store reports none.
absl::StatusOr<std::map<ChunkRef, int64_t>> ListChunks(ObjectStore* store, int64_t first_point,
                                                       int64_t end_point);
// Returns a DataLoss error for each of the chunks that is missing or has the wrong size. The number
// of requests does not exceed that of the chunks, however many others the store has.
absl::StatusOr<std::map<ChunkRef, absl::Status>> FindLostChunks(ObjectStore* store,
                                                                const std::set<ChunkRef>& chunks);

}  // namespace eventlog::inline v1::internal
