#include "continuous_backup/shipper.h"

#include <algorithm>
#include <utility>

#include "backup/replica_state.h"
#include "backup/source.h"
#include "base/error.h"
#include "continuous_backup/lineage.h"
#include "continuous_backup/parallel_requests.h"
#include "continuous_backup/takeover.h"
#include "fmt/format.h"
#include "segment/list_segments.h"

namespace eventlog::inline v1::internal {
namespace {

using Uploader = BaseUploader::Uploader;

std::set<SegmentId> RewrittenSegments(const LogCut& cut) {
  std::set<SegmentId> rewritten;
  for (const auto& [key, partition] : cut.partitions) {
    for (const SegmentName& name : partition.listed) {
      if (name.is_replacement()) rewritten.insert({key, name});
    }
  }
  return rewritten;
}

}  // namespace

Shipper::Shipper(const ContinuousBackupOptions& options, const BaseLimits& limits)
    : options_(options),
      limits_(limits),
      store_(options.store.get()),
      cache_(options.file_system, options.directory),
      chunks_(store_, options.clock->IsManual() ? 1 : kMaxRequests) {}

absl::StatusOr<CutSource> Shipper::NewSource() {
  EVENTLOG_ASSIGN_OR_RETURN(auto source, OpenCutSource(options_.file_system, options_.directory));
  source.lists_segments = false;
  source.cache = &cache_;
  return source;
}

absl::Status Shipper::Start() {
  if (!points_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(const PointHeader start,
                              TakeOverStore(options_, [this] { return NewSource(); }));
    points_.emplace(store_, options_.clock, start);
  }
  const PointHeader& start = points_->stored();
  EVENTLOG_ASSIGN_OR_RETURN(StoreContents contents, ReadStoreContents(store_, start));
  auto& [audit, chain] = contents;
  SegmentPieces pieces = audit.manifest ? std::move(audit.manifest->segments) : SegmentPieces();
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t corrupt, bases_.Load(start.base, std::move(pieces),
                                                               audit.lost_chunks, options_.verify));
  if (audit.losses + corrupt > 0) {
    report_.warning =
        fmt::format("{} had missing or corrupt objects ({}), which are uploaded again",
                    store_->location(), audit.losses + corrupt);
  }
  // A new base is cheaper than verifying the chain.
  if (!chain.has_value() || options_.verify) {
    state_ = NeedsBase();
    return absl::OkStatus();
  }
  points_->ContinueChain(std::move(chain->parts));
  state_ = Streaming{std::move(chain->differ),
                     {std::move(chain->rewritten), chain->base_bytes, chain->base_steady_ms},
                     /*is_base_outdated=*/true};
  return absl::OkStatus();
}

// --- Points

void Shipper::AddPoint(NewPoint point) {
  point.unchanged_until = point.state_hash == points_->stored().state_hash
                              ? point.time.found
                              : pending_.begun - pending_.replica_lag;
  if (std::string warning = points_->Add(std::move(point)); !warning.empty()) {
    report_.warning = std::move(warning);
  }
}

absl::Status Shipper::FlushPoint() {
  if (points_->has_pending()) {
    maintenance_.NotePoints(*points_);
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t bytes, points_->Flush());
    maintenance_.NotePoints(*points_);
    point_bytes_.fetch_add(bytes);
    ++report_.points;
    // New points are worthless if objects that they need have disappeared, so check sooner.
    maintenance_.RunWithin(absl::Hours(1));
  }
  report_.complete = pending_;
  return absl::OkStatus();
}

void Shipper::HandleLoss() {
  const std::optional<Maintenance::Loss> loss = maintenance_.TakeLoss();
  if (!loss.has_value()) return;
  report_.warning = "objects of " + store_->location() +
                    " have disappeared or are truncated, so older points may be lost; uploading "
                    "them again";
  // A later base has been checked before its first point.
  if (loss->first_point < points_->stored().base.first_point) return;
  bases_.Forget(loss->chunks);
  state_ = NeedsBase();
}

absl::StatusOr<bool> Shipper::ShipNext() {
  if (std::holds_alternative<Starting>(state_)) EVENTLOG_RETURN_IF_ERROR(Start());
  EVENTLOG_RETURN_IF_ERROR(FlushPoint());
  HandleLoss();
  if (std::string warning = bases_.TakeWarning(); !warning.empty()) {
    report_.warning = std::move(warning);
  }
  if (auto* const uploading = std::get_if<UploadingBase>(&state_)) {
    EVENTLOG_RETURN_IF_ERROR(AdvanceBase(uploading));
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(const CutSource source, NewSource());
    const absl::Status examined = RetryWhileChanging([&] { return Examine(source); });
    EVENTLOG_RETURN_IF_ERROR(parts_.TakeError());
    EVENTLOG_RETURN_IF_ERROR(examined);
  }
  if (!std::holds_alternative<Streaming>(state_)) return false;
  EVENTLOG_RETURN_IF_ERROR(FlushPoint());
  return true;
}

absl::StatusOr<bool> Shipper::Ship() {
  absl::StatusOr<bool> is_done = ShipNext();
  // The first point of a run may be the one that needs the space.
  if (absl::IsResourceExhausted(is_done.status()) && points_.has_value()) {
    maintenance_.NotePoints(*points_);
  }
  maintenance_.NoteError(is_done.status());
  return is_done;
}

// Finds a cut, and adds either a point with its changes or a base for it.
absl::Status Shipper::Examine(CutSource source) {
  CutTime time = {++report_.cuts, options_.clock->Monotonic()};
  if (source.is_replica) {
    time.replica_lag =
        ReadReplicaLag(source.file_system, source.log_directory, options_.clock->Now());
  }
  Streaming* const streaming = std::get_if<Streaming>(&state_);
  source.lists_segments = streaming == nullptr || IsBaseDue(*streaming);
  if (source.lists_segments) source.short_lived = bases_.short_lived();
  EVENTLOG_ASSIGN_OR_RETURN(LogCut cut, FindCut(source));
  time.found = options_.clock->Monotonic();
  time.wall = options_.clock->Now();
  StoredMetadata stored;
  if (streaming != nullptr) {
    stored = {&streaming->differ.metadata().checkpoint, &streaming->differ.metadata().catalog};
  }
  EVENTLOG_RETURN_IF_ERROR(CheckSameLog(store_->location(), points_->stored(), cut));
  EVENTLOG_RETURN_IF_ERROR(
      CheckContinues(store_->location(), points_->stored(), stored, source, cut));
  if (streaming != nullptr) {
    const absl::StatusOr<bool> continues = AddChanges(streaming, source, &cut, time);
    // Parts that no point references expire only after a new base.
    streaming->is_base_outdated |= !continues.ok();
    if (continues.ok() && !*continues) state_ = NeedsBase();
    return continues.status();
  }
  EVENTLOG_RETURN_IF_ERROR(bases_.Plan(source, &cut, points_->stored().number, Uploader::kShipper));
  const EndOffsets ends = EndsOfCut(cut);
  state_ = UploadingBase{LogDiffer(cut.metadata, ends), ends, RewrittenSegments(cut), time};
  return absl::OkStatus();
}

// A restored event store must not contain events whose erasure it records as finished.
absl::StatusOr<bool> Shipper::HasNewErasure(const Streaming& streaming, const LogCut& cut) const {
  for (const CatalogTopic& topic : cut.metadata.catalog.topics) {
    for (int32_t number = 0; IsManaged(topic.configs) && number < topic.partitions; ++number) {
      const PartitionKey key = {topic.id, number};
      EVENTLOG_ASSIGN_OR_RETURN(
          const auto names, ListSegments(options_.file_system, cut.partitions.at(key).directory));
      for (const SegmentName& name : names) {
        if (name.is_replacement() && !streaming.base.rewritten.contains({key, name})) return true;
      }
    }
  }
  return false;
}

// Returns false if the cut cannot be reached from the last point.
absl::StatusOr<bool> Shipper::AddChanges(Streaming* streaming, const CutSource& source, LogCut* cut,
                                         const CutTime& time) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_erasure, HasNewErasure(*streaming, *cut));
  if (has_erasure) return false;
  const bool was_unobserved =
      time.found - pending_.found > 2 * options_.interval + absl::Seconds(5) ||
      pending_.number == 0;
  const PointHeader& last = points_->stored();
  LogDiffer& differ = streaming->differ;
  parts_.Begin(last.number);
  EVENTLOG_ASSIGN_OR_RETURN(auto difference, differ.Advance(source, cut, &parts_, was_unobserved));
  if (!difference.has_value()) return false;
  if (!difference->gap.empty()) report_.warning = difference->gap;
  const bool has_changed = differ.state_hash() != last.state_hash;
  const bool has_base = CommitNextBase(streaming);
  streaming->is_base_outdated |= difference->has_deletions;
  // Each run stores a point, whose age shows that the backup is not forgotten.
  if (has_changed || has_base || last.is_start()) {
    AddPoint({cut->metadata, EndsOfCut(*cut), differ.state_hash(), *std::move(difference), time});
  }
  pending_ = time;
  if (!source.lists_segments) return true;
  // An idle log needs a new base only so that its deleted records can expire from the store.
  streaming->is_base_outdated |=
      has_changed || RewrittenSegments(*cut) != streaming->base.rewritten;
  if (streaming->is_base_outdated) {
    PlanNextBase(streaming, source, cut);
  } else {
    streaming->base.checked_ms = steady_ms();
  }
  return true;
}

// --- Bases

bool Shipper::IsBaseDue(const Streaming& streaming) const {
  constexpr int64_t kChainBytesPerManifestByte = 32;
  if (bases_.progress().exists || maintenance_.DefersBase()) return false;
  const PointHeader& last = points_->stored();
  const absl::Duration age = absl::Milliseconds(steady_ms() - streaming.base.checked_ms);
  return streaming.next_base.has_value() ||  // it was abandoned
         last.number - last.base.point >= limits_.points ||
         last.restore_bytes - streaming.base.bytes >=
             std::max(limits_.bytes, kChainBytesPerManifestByte * last.base.manifest.bytes) ||
         age >= std::min(limits_.age, absl::Milliseconds(last.keep_ms));
}

// After an error, the next cut is tried.
void Shipper::PlanNextBase(Streaming* streaming, const CutSource& source, LogCut* cut) {
  const PointHeader& point = points_->added();
  const absl::Status planned =
      bases_.Plan(source, cut, points_->stored().number, Uploader::kMaintenance);
  if (absl::IsDataLoss(planned)) report_.warning = std::string(planned.message());
  if (!planned.ok()) return;
  if (StateHash(cut->metadata.catalog, cut->metadata.checkpoint, EndsOfCut(*cut)) !=
      point.state_hash) {
    return bases_.Forget({});
  }
  streaming->next_base = {RewrittenSegments(*cut), point.number, point.restore_bytes};
  // This base includes the deletions up to now, and so does any that replaces it.
  streaming->is_base_outdated = false;
}

// Makes the next point reference the base that the maintenance has finished, if there is one.
bool Shipper::CommitNextBase(Streaming* streaming) {
  const BaseUploader::Progress progress = bases_.progress();
  std::optional<NextBase>& next = streaming->next_base;
  if (next.has_value() && !progress.exists) streaming->is_base_outdated = true;
  if (!next.has_value() || !progress.manifest.has_value()) return false;
  points_->UseBase({.point = next->point, .manifest = *progress.manifest},
                   progress.bytes + points_->stored().restore_bytes - next->restore_bytes);
  bases_.NoteCommitted();
  streaming->base = {std::move(next->rewritten), progress.bytes, steady_ms()};
  next.reset();
  return true;
}

absl::Status Shipper::AdvanceBase(UploadingBase* uploading) {
  const int64_t number = points_->stored().number + 1;
  absl::Status advanced = bases_.Advance(Uploader::kShipper).status();
  const BaseUploader::Progress progress = bases_.progress();
  if (!progress.exists) state_ = NeedsBase();
  if (!progress.manifest.has_value()) return advanced;
  points_->UseBase({.point = number, .manifest = *progress.manifest}, progress.bytes);
  bases_.NoteCommitted();
  auto [differ, ends, rewritten, cut] = std::move(*uploading);
  AddPoint({differ.metadata(), std::move(ends), differ.state_hash(), {}, cut});
  pending_ = cut;
  state_ = Streaming{std::move(differ), {std::move(rewritten), progress.bytes, steady_ms()}};
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
