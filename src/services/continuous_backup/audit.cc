#include "continuous_backup/audit.h"

#include <utility>

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns other errors than DataLoss.
absl::Status NoteLoss(const absl::Status& status, Audit* audit) {
  if (!absl::IsDataLoss(status)) return status;
  ++audit->losses;
  audit->loss.Update(status);
  return absl::OkStatus();
}

// `expected_bytes` is the size of the chain's points, or -1 if it is unknown.
absl::Status CheckChain(ObjectStore* store, const PointHeader& point, int64_t expected_bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto chain, ListChain(store, point.base.point, point.number));
  int64_t next = point.base.point + 1;
  int64_t bytes = 0;
  for (const ListedPoint& each : chain) {
    if (each.number == next) ++next;
    if (each.bytes < 0) expected_bytes = -1;
    if (!IsStartPointSize(each.bytes)) bytes += each.bytes;
  }
  if (bytes == expected_bytes) return absl::OkStatus();  // at most start points are missing
  if (next <= point.number) return MissingObject(*store, PointName(next));
  if (expected_bytes < 0) return absl::OkStatus();
  return Corrupt(
      fmt::format("{}/{} to {}", store->location(), PointName(point.number),
                  PointName(point.base.point + 1)),
      fmt::format("one is truncated; they have {} bytes instead of {}", bytes, expected_bytes));
}

}  // namespace

absl::StatusOr<Audit> AuditPoint(ObjectStore* store, const PointHeader& point) {
  Audit audit;
  std::set<ChunkRef> chunks;
  auto manifest = ReadManifest(store, point.base);
  EVENTLOG_RETURN_IF_ERROR(NoteLoss(manifest.status(), &audit));
  if (manifest.ok()) chunks = ChunksOf(audit.manifest.emplace(*std::move(manifest)).segments);
  int64_t chain_bytes = point.restore_bytes - point.base.manifest.bytes;
  for (const ChunkRef& chunk : chunks) chain_bytes -= chunk.bytes;

  auto stored = ReadPoint(store, point.number);
  EVENTLOG_RETURN_IF_ERROR(NoteLoss(stored.status(), &audit));
  if (stored.ok()) {
    for (const ChunkRef& part : audit.point.emplace(*std::move(stored)).body.index.parts) {
      chunks.insert(part);
      chain_bytes -= part.bytes;
    }
  }
  const int64_t expected_bytes = audit.loss.ok() ? chain_bytes : -1;

  EVENTLOG_ASSIGN_OR_RETURN(const auto lost, FindLostChunks(store, chunks));
  for (const auto& [chunk, why] : lost) {
    audit.lost_chunks.insert(chunk);
    EVENTLOG_RETURN_IF_ERROR(NoteLoss(why, &audit));
  }
  EVENTLOG_RETURN_IF_ERROR(NoteLoss(CheckChain(store, point, expected_bytes), &audit));
  return audit;
}

}  // namespace eventlog::inline v1::internal
