#include "continuous_backup/log_download.h"

#include <algorithm>
#include <utility>

#include "backup/backup_metadata.h"
#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/parallel_requests.h"
#include "fmt/format.h"
#include "group/offset_store.h"
#include "group/share_groups.h"
#include "inspect/verifier.h"

namespace eventlog::inline v1::internal {
namespace {

LogBuilder::TopicFilter FilterFor(const std::string& topic) {
  if (topic.empty()) return nullptr;
  return [topic](std::string_view name) {
    return name == topic || name == kConsumerOffsetsTopic || name == kShareStateTopic;
  };
}

}  // namespace

LogDownload::LogDownload(const StoreRestoreOptions& options, ObjectStore* store,
                         const PointHeader& point, std::string directory, Warn warn)
    : options_(options),
      store_(store),
      directory_(std::move(directory)),
      warn_(std::move(warn)),
      point_(point),
      builder_(options.file_system, directory_, FilterFor(options.topic)),
      base_(point.base) {}

void LogDownload::AddProgress(int64_t bytes) {
  restored_bytes_ = std::min(restored_bytes_ + bytes, point_.restore_bytes);
  if (options_.on_progress) options_.on_progress(restored_bytes_, point_.restore_bytes);
}

absl::Status LogDownload::Tolerate(const absl::Status& status, const LostObject& object) {
  if (!absl::IsDataLoss(status)) return status;
  lost_ = object;
  if (!options_.salvage) return status;
  warn_("skipping a lost object: " + std::string(status.message()));
  return absl::OkStatus();
}

// Without the manifest, a salvage uses an earlier base of the same generation, or an empty one.
absl::StatusOr<Manifest> LogDownload::FindManifest() {
  for (;;) {
    absl::StatusOr<Manifest> manifest = ReadManifest(store_, base_);
    if (manifest.ok()) return manifest;
    EVENTLOG_RETURN_IF_ERROR(Tolerate(manifest.status(), {.chunk = base_.manifest}));
    builder_.AllowGaps();
    EVENTLOG_ASSIGN_OR_RETURN(const auto before, FindPointUpTo(store_, base_.first_point - 1));
    if (!before.has_value() || before->generation != point_.generation) {
      --base_.point;  // its own point has the catalog
      return Manifest();
    }
    warn_(fmt::format("using the base of {} instead; repeat the erasures that followed that time",
                      TimeOfPoint(*before)));
    base_ = before->base;
  }
}

absl::Status LogDownload::AddChunk(const ChunkRef& chunk,
                                   const absl::StatusOr<std::string>& bytes) {
  AddProgress(chunk.bytes);
  if (bytes.ok()) return builder_.AddChunk(chunk, *bytes);
  EVENTLOG_RETURN_IF_ERROR(Tolerate(bytes.status(), {.chunk = chunk}));
  // Each batch has its own checksum.
  const absl::StatusOr<std::string> remains = ReadObject(store_, ChunkName(chunk));
  if (!absl::IsDataLoss(remains.status())) EVENTLOG_RETURN_IF_ERROR(remains);
  return builder_.AddDamagedChunk(chunk, remains.value_or(""));
}

absl::Status LogDownload::AddBase() {
  AddProgress(0);
  EVENTLOG_ASSIGN_OR_RETURN(const Manifest manifest, FindManifest());
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<ChunkRef> missing, builder_.SetBase(manifest));
  int64_t skipped_bytes = base_.manifest.bytes;
  for (const ChunkRef& chunk : ChunksOf(manifest.segments)) skipped_bytes += chunk.bytes;
  for (const ChunkRef& chunk : missing) skipped_bytes -= chunk.bytes;
  AddProgress(skipped_bytes);
  EVENTLOG_RETURN_IF_ERROR(
      RequestInOrder(missing.size(), kMaxRequests, [&](std::size_t i) -> UseResponse {
        return [this, chunk = missing[i], bytes = ReadChunk(store_, missing[i])] {
          return AddChunk(chunk, bytes);
        };
      }));
  EVENTLOG_RETURN_IF_ERROR(builder_.FinishBase(point_.time_ms));
  applied_ = base_.point;
  // Retention must not take the records that follow the segments for older than they are.
  return builder_.Apply(manifest.changes, point_.time_ms);
}

// Checks that no point up to `previous` is lost. Unreadable points after it do not matter: they are
// start points, or the next writer could not read them either.
absl::Status LogDownload::CheckFollows(int64_t previous) {
  const auto unreadable = std::exchange(unreadable_, {});
  if (previous <= applied_) return absl::OkStatus();
  builder_.AllowGaps();
  const int64_t first = applied_ + 1;
  if (!unreadable.contains(first)) {
    EVENTLOG_RETURN_IF_ERROR(Tolerate(MissingObject(*store_, PointName(first)), {.point = first}));
  }
  for (const auto& [number, why] : unreadable) {
    EVENTLOG_RETURN_IF_ERROR(Tolerate(why, {.point = number}));
  }
  return absl::OkStatus();
}

absl::Status LogDownload::AddPoint(const StoredPoint& point) {
  const auto& [header, body, bytes] = point;
  if (header.is_start()) {
    if (header.previous <= applied_) applied_ = header.number;
    return absl::OkStatus();
  }
  EVENTLOG_RETURN_IF_ERROR(CheckFollows(header.previous));
  lost_ = {.point = header.number};
  const LogChanges& changes = body.changes;
  EVENTLOG_RETURN_IF_ERROR(builder_.Apply({changes.catalog, changes.checkpoint}, header.time_ms));
  std::vector<ChunkRef> parts = body.index.parts;
  std::erase_if(parts,
                [&point](const auto& part) { return part.after_point != point.header.number - 1; });
  const auto add_part = [&](const absl::StatusOr<LogChanges>& part, int64_t part_bytes) {
    AddProgress(part_bytes);
    if (part.ok()) return builder_.Apply(*part, point.header.time_ms);
    builder_.AllowGaps();
    return Tolerate(part.status(), lost_);
  };
  EVENTLOG_RETURN_IF_ERROR(
      RequestInOrder(parts.size(), kMaxRequests, [&](std::size_t i) -> UseResponse {
        return [&, i, part = ReadPart(store_, parts[i])] { return add_part(part, parts[i].bytes); };
      }));
  EVENTLOG_RETURN_IF_ERROR(builder_.Apply({.batches = changes.batches}, header.time_ms));
  for (const auto& [key, end_offset] : body.index.ends) ends_[key] = end_offset;
  applied_ = header.number;
  last_ = header;
  AddProgress(bytes);
  return absl::OkStatus();
}

absl::Status LogDownload::AddChain() {
  EVENTLOG_ASSIGN_OR_RETURN(const auto chain, ListChain(store_, base_.point, point_.number));
  EVENTLOG_RETURN_IF_ERROR(
      RequestInOrder(chain.size(), kMaxRequests, [&](std::size_t i) -> UseResponse {
        return [this, number = chain[i].number, read = ReadPoint(store_, chain[i].number)] {
          absl::Status status = read.status();
          if (read.ok() && read->header.log_id != point_.log_id) {
            status = Corrupt(store_->location() + "/" + PointName(number),
                             "another log's backup wrote it");
          }
          if (!absl::IsDataLoss(status)) return status.ok() ? AddPoint(*read) : status;
          unreadable_[number] = status;
          return absl::OkStatus();
        };
      }));
  if (applied_ == point_.number) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckFollows(point_.number));
  if (last_.number == 0) {
    const auto own = ReadPointHeader(store_, base_.point);
    if (!absl::IsDataLoss(own.status())) EVENTLOG_RETURN_IF_ERROR(own);
    last_ = own.value_or(point_);
  }
  warn_(fmt::format("the changes from {} to {} are lost", TimeOfPoint(last_), TimeOfPoint(point_)));
  last_.leader_epoch = point_.leader_epoch;
  point_ = last_;
  return absl::OkStatus();
}

// The checksums of the objects prove only that they are what a backup has uploaded.
absl::Status LogDownload::Verify() const {
  const auto report = inspect::VerifyUnused(options_.file_system, directory_);
  // This build lacks a codec. The batches can still be served to Kafka clients.
  if (absl::IsUnimplemented(report.status())) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(report);
  if (report->damage.empty()) return absl::OkStatus();
  return Corrupt(report->damage.front().file, report->damage.front().what);
}

absl::Status LogDownload::Run() {
  EVENTLOG_RETURN_IF_ERROR(AddBase());
  EVENTLOG_RETURN_IF_ERROR(AddChain());
  lost_ = {};
  EVENTLOG_ASSIGN_OR_RETURN(LogMetadataFiles metadata, builder_.Finish(point_, ends_));
  metadata.checkpoint.leader_epoch = point_.leader_epoch;
  MarkAsBackup(metadata.checkpoint.made, metadata.checkpoint.clock, &metadata);
  GroupBuilder empty_journal;
  EVENTLOG_RETURN_IF_ERROR(WriteBackupMetadata(options_.file_system, directory_,
                                               std::move(metadata), {&empty_journal, 1}));
  return Verify();
}

}  // namespace eventlog::inline v1::internal
