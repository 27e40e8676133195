#include "continuous_backup/chunks.h"

#include "base/error.h"
#include "continuous_backup/history.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kListedChunks = 1000;  // S3's limit for one request

// Returns a name that sorts directly before the chunk's.
std::string NameBefore(const ChunkRef& chunk) {
  const std::string name = ChunkName(chunk);
  return name.substr(0, name.rfind('-'));
}

// Adds the chunks of one page. Returns the name after which the next begins; empty if there is
// none.
absl::StatusOr<std::string> ListChunkPage(ObjectStore* store, const std::string& after,
                                          std::map<ChunkRef, int64_t>* sizes) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto objects,
                            store->ListWithSizes(kChunksFolder, after, kListedChunks));
  for (const auto& [name, bytes] : objects) {
    if (const auto chunk = ParseChunkName(name))
      (*sizes)[*chunk] = bytes < 0 ? chunk->bytes : bytes;
  }
  return std::ssize(objects) < kListedChunks ? "" : objects.back().name;
}

template <typename Contents>
absl::StatusOr<Contents> ReadDecoded(ObjectStore* store, const ChunkRef& chunk,
                                     absl::StatusOr<Contents> (*decode)(std::string_view)) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string bytes, ReadChunk(store, chunk));
  absl::StatusOr<Contents> contents = decode(bytes);
  if (contents.ok()) return contents;
  return Annotate(contents.status(), store->location() + "/" + ChunkName(chunk));
}

}  // namespace

absl::StatusOr<std::string> ReadChunk(ObjectStore* store, const ChunkRef& chunk) {
  EVENTLOG_ASSIGN_OR_RETURN(std::string bytes, ReadObject(store, ChunkName(chunk)));
  if (RefOfChunk(chunk.after_point, bytes) == chunk) return bytes;
  return Corrupt(store->location() + "/" + ChunkName(chunk), "the checksum does not match");
}

absl::StatusOr<Manifest> ReadManifest(ObjectStore* store, const BaseRef& base) {
  return ReadDecoded(store, base.manifest, DecodeManifest);
}

absl::StatusOr<LogChanges> ReadPart(ObjectStore* store, const ChunkRef& part) {
  return ReadDecoded(store, part, DecodeChanges);
}

std::set<ChunkRef> ChunksOf(const SegmentPieces& segments) {
  std::set<ChunkRef> chunks;
  for (const auto& [id, pieces] : segments) {
    for (const auto& [position, piece] : pieces) chunks.insert(piece.chunk);
  }
  return chunks;
}

absl::StatusOr<std::map<ChunkRef, int64_t>> ListChunks(ObjectStore* store, int64_t first_point,
                                                       int64_t end_point) {
  std::map<ChunkRef, int64_t> sizes;
  const std::string end = NameBefore({.after_point = end_point});
  for (std::string after = NameBefore({.after_point = first_point});
       !after.empty() && after < end;) {
    EVENTLOG_ASSIGN_OR_RETURN(after, ListChunkPage(store, after, &sizes));
  }
  sizes.erase(sizes.lower_bound({.after_point = end_point}), sizes.end());
  return sizes;
}

absl::StatusOr<std::map<ChunkRef, absl::Status>> FindLostChunks(ObjectStore* store,
                                                                const std::set<ChunkRef>& chunks) {
  std::map<ChunkRef, absl::Status> lost;
  std::map<ChunkRef, int64_t> page;
  std::optional<std::string> page_end;  // empty: the page reaches the end of the folder
  for (const ChunkRef& chunk : chunks) {
    const std::string name = ChunkName(chunk);
    if (!page_end.has_value() || (!page_end->empty() && name > *page_end)) {
      page.clear();
      EVENTLOG_ASSIGN_OR_RETURN(page_end, ListChunkPage(store, NameBefore(chunk), &page));
    }
    const auto listed = page.find(chunk);
    if (listed == page.end()) {
      lost[chunk] = MissingObject(*store, name);
    } else if (listed->second != chunk.bytes) {
      lost[chunk] =
          Corrupt(store->location() + "/" + name,
                  fmt::format("it has {} bytes instead of {}", listed->second, chunk.bytes));
    }
  }
  return lost;
}

}  // namespace eventlog::inline v1::internal
