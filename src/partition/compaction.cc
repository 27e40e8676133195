#include "partition/compaction.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/segment_header.h"
#include "partition/segment_maintenance.h"
#include "partition/segment_rewriter.h"

namespace eventlog::inline v1::internal {
namespace {

using Segments = std::vector<std::shared_ptr<Segment>>;

// Maximum number of records removed by one segment rewrite. It limits memory use, because their
// offsets are held in memory during the rewrite.
constexpr int64_t kMaxSupersededPerRun = int64_t{8} << 20;
constexpr int64_t kMaxOffsetsPerRun = std::numeric_limits<uint32_t>::max();

// Returns the append time of the segment's first record, or 0 if the header is corrupt. `eventlog
// verify` reports such corruption.
absl::StatusOr<int64_t> CreatedMsOf(Segment* segment) {
  auto created_ms = segment->CreatedMs();
  return IsDamage(created_ms.status()) ? 0 : created_ms;
}

// Returns the segments that compaction may rewrite. This excludes a known corrupt segment and all
// older ones. It also excludes segments that extend past `end`, or past the last stable offset,
// because their transactions may still be aborted.
Segments ReadableSegments(const Partition& partition, int64_t end) {
  Segments segments = partition.maintenance().ReplaceableSegments();
  const int64_t stable_end = std::min(partition.last_stable_offset(), end);
  while (!segments.empty() && segments.back()->next_offset() > stable_end) segments.pop_back();
  const int64_t damaged_end = partition.maintenance().compaction_report().damaged_end;
  std::erase_if(segments, [damaged_end](const auto& segment) {
    return segment->next_offset() <= damaged_end;
  });
  return segments;
}

// Whether compaction skips any segments because of corruption. Tombstones must then be kept,
// because the skipped segments may contain values for their keys.
bool HasUnreadable(const Partition& partition) {
  const Segments all = partition.maintenance().ReplaceableSegments();
  return !all.empty() &&
         all.front()->next_offset() <= partition.maintenance().compaction_report().damaged_end;
}

// Returns the segments whose records are all at least `age_ms` old, judged by the creation time of
// the following segment.
absl::StatusOr<Segments> SegmentsOlderThan(const Partition& partition, int64_t end, int64_t age_ms,
                                           int64_t now_ms) {
  Segments segments = ReadableSegments(partition, end);
  if (age_ms <= 0 || segments.empty()) return segments;
  const Segments all = partition.segments();
  const auto last = std::find(all.begin(), all.end(), segments.back());
  // The segment list changed concurrently.
  if (last == all.end() || std::next(last) == all.end()) return Segments();
  std::shared_ptr<Segment> next = *std::next(last);
  while (!segments.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t next_created_ms, CreatedMsOf(next.get()));
    if (next_created_ms <= now_ms - age_ms) break;
    next = std::move(segments.back());
    segments.pop_back();
  }
  return segments;
}

// Returns the offset below which the partition is already compacted. It is also derived from the
// names of the compacted segments, so it survives a restart.
int64_t CleanEnd(const Partition& partition, const Segments& segments) {
  int64_t clean_end = partition.maintenance().compaction_report().clean_end;
  for (const auto& segment : segments) {
    if (segment->name().is_replacement()) clean_end = std::max(clean_end, segment->next_offset());
  }
  return clean_end;
}

Segments SegmentsFor(const Partition& partition, std::optional<int64_t> end, int64_t now_ms) {
  const int64_t age_ms = end.has_value() ? partition.config().min_compaction_lag_ms : 0;
  auto segments = SegmentsOlderThan(partition, end.value_or(kMaxOffset), age_ms, now_ms);
  return segments.ok() ? *std::move(segments) : Segments();
}

}  // namespace

absl::StatusOr<bool> IsCompactionDue(const Partition& partition, int64_t end, int64_t now_ms) {
  const PartitionConfig config = partition.config();
  if (!config.is_compacted) return false;
  EVENTLOG_ASSIGN_OR_RETURN(
      const Segments segments,
      SegmentsOlderThan(partition, end, config.min_compaction_lag_ms, now_ms));
  const int64_t clean_end = CleanEnd(partition, segments);
  const bool drops_tombstones = !HasUnreadable(partition);
  int64_t bytes = 0;
  int64_t dirty_bytes = 0;
  for (const auto& segment : segments) {
    bytes += segment->end_position();
    if (segment->base_offset() < clean_end) {
      const absl::StatusOr<int64_t> horizon_ms = segment->Keys()->DeleteHorizonMs();
      // Start a compaction, which will report the corruption.
      if (IsDamage(horizon_ms.status())) return true;
      EVENTLOG_RETURN_IF_ERROR(horizon_ms);
      if (drops_tombstones && *horizon_ms >= 0 && *horizon_ms <= now_ms) return true;
      continue;
    }
    if (dirty_bytes == 0 && config.max_compaction_lag_ms >= 0) {
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t created_ms, CreatedMsOf(segment.get()));
      if (created_ms <= now_ms - config.max_compaction_lag_ms) return true;
    }
    dirty_bytes += segment->end_position();
  }
  return dirty_bytes > 0 && dirty_bytes * 1000 >= bytes * config.min_cleanable_dirty_permille;
}

bool IsRollOverdue(const Partition& partition, int64_t now_ms) {
  const PartitionConfig config = partition.config();
  if (!config.is_compacted || config.max_compaction_lag_ms < 0) return false;
  const Segments segments = partition.segments();
  if (segments.empty() || segments.back()->end_position() <= kSegmentHeaderBytes) return false;
  const absl::StatusOr<int64_t> created_ms = CreatedMsOf(segments.back().get());
  return created_ms.ok() && *created_ms <= now_ms - config.max_compaction_lag_ms;
}

Compaction::Compaction(std::shared_ptr<Partition> partition, FileCache* files, const LogTime* time,
                       std::optional<int64_t> end, TombstoneGuard* guard, int64_t replacing_end)
    : partition_(std::move(partition)),
      files_(files),
      time_(time),
      guard_(guard),
      config_(partition_->config()),
      segments_(SegmentsFor(*partition_, end, time->NowMs())),
      has_unreadable_(HasUnreadable(*partition_)),
      superseded_(segments_, &partition_->transactions(), replacing_end) {
  const CompactionReport last = partition_->maintenance().compaction_report();
  report_.clean_end = last.clean_end;
  report_.damaged_end = last.damaged_end;
}

absl::StatusOr<bool> Compaction::Step(int64_t max_bytes) {
  absl::StatusOr<bool> done = DoStep(max_bytes);
  // Retention or a topic deletion has removed segments concurrently. End this compaction without an
  // error; the next one handles the remaining segments.
  if (absl::IsNotFound(done.status()) && !SegmentsStillExist()) done = true;
  if (done.ok() && !*done) return false;
  if (IsDamage(done.status())) {
    report_.damaged_end = EndOfDamage();
  } else if (done.ok() && has_unreadable_) {
    done = MakeError(ErrorReason::kCorruptData,
                     fmt::format("{}: a segment is corrupt, so the segments below offset {} are "
                                 "not compacted; run `eventlog verify` to locate it",
                                 partition_->name().directory, report_.damaged_end));
  }
  report_.error = done.status();
  report_.ended_ms = time_->NowMs();
  partition_->maintenance().NoteCompaction(report_);
  return done;
}

// Whether the segments that remain to be compacted still belong to the partition.
bool Compaction::SegmentsStillExist() const {
  const Segments now = partition_->segments();
  return std::all_of(segments_.begin() + static_cast<std::ptrdiff_t>(run_.begin), segments_.end(),
                     [&now](const auto& segment) {
                       return std::find(now.begin(), now.end(), segment) != now.end();
                     });
}

// Returns the end offset of the segment that was being read when the corruption was found.
int64_t Compaction::EndOfDamage() const {
  if (!searched_) return segments_[superseded_.reading()]->next_offset();
  const std::size_t damaged = rewriter_ != nullptr ? run_.begin + rewriter_->reading() : run_.end;
  return segments_[std::min(damaged, segments_.size() - 1)]->next_offset();
}

absl::StatusOr<bool> Compaction::DoStep(int64_t max_bytes) {
  if (!searched_) {
    EVENTLOG_ASSIGN_OR_RETURN(searched_,
                              superseded_.Find(max_bytes / static_cast<int64_t>(sizeof(KeyEntry))));
    return false;
  }
  if (rewriter_ == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(run_, NextRun());
    if (run_.begin == run_.end) {
      if (!segments_.empty()) report_.clean_end = segments_.back()->next_offset();
      return true;
    }
    EVENTLOG_RETURN_IF_ERROR(BeginRewrite());
  }
  const absl::Status rewritten = Rewrite(max_bytes);
  if (!IsDiskFull(rewritten) || run_.end - run_.begin < 2) {
    EVENTLOG_RETURN_IF_ERROR(rewritten);
    return false;
  }
  // The disk is full. Retry with one segment at a time: that needs less space, and each rewrite
  // frees space for the next.
  one_by_one_ = true;
  rewriter_.reset();
  run_.end = run_.begin;
  return false;
}

absl::Status Compaction::Rewrite(int64_t max_bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(bool is_ready, rewriter_->Copy(max_bytes));
  if (is_ready && guard_ != nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(is_ready, guard_->MayInstall());
  }
  return is_ready ? EndRewrite() : absl::OkStatus();
}

// Whether rewriting the segment would remove records from it, or set the delete horizon of its
// tombstones.
absl::StatusOr<bool> Compaction::HasWork(std::size_t segment) const {
  if (superseded_.CountSuperseded(segment) > 0) return true;
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t horizon_ms,
                            segments_[segment]->Keys()->DeleteHorizonMs());
  return !has_unreadable_ && horizon_ms <= time_->NowMs();
}

// Returns the index after the last segment that can be merged with segment `begin`, such that the
// remaining records fit into one segment. The range always includes `begin`. Sets `*worthwhile` if
// rewriting the range would change anything.
absl::StatusOr<std::size_t> Compaction::EndOfRun(std::size_t begin, bool* worthwhile) const {
  int64_t bytes = 0;
  int64_t kept = 0;
  int64_t superseded = 0;
  std::size_t end = begin;
  for (; end < segments_.size(); ++end) {
    const int64_t records = superseded_.CountKept(end) + superseded_.CountSuperseded(end);
    const double share = records == 0 ? 1.0
                                      : static_cast<double>(superseded_.CountKept(end)) /
                                            static_cast<double>(records);
    bytes += static_cast<int64_t>(static_cast<double>(segments_[end]->end_position()) * share);
    kept += superseded_.CountKept(end);
    superseded += superseded_.CountSuperseded(end);
    const int64_t offsets = segments_[end]->next_offset() - segments_[begin]->base_offset();
    if (end > begin && (one_by_one_ || bytes > config_.segment_bytes || kept > kMaxKeyedOffsets ||
                        superseded > kMaxSupersededPerRun || offsets > kMaxOffsetsPerRun)) {
      break;
    }
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_work, HasWork(end));
    *worthwhile = *worthwhile || has_work || end > begin;
  }
  return end;
}

absl::StatusOr<Compaction::Run> Compaction::NextRun() {
  for (Run run = {run_.end, run_.end}; run.begin < segments_.size(); run.begin = run.end) {
    bool worthwhile = false;
    EVENTLOG_ASSIGN_OR_RETURN(run.end, EndOfRun(run.begin, &worthwhile));
    if (worthwhile) return run;
  }
  return Run();
}

absl::Status Compaction::BeginRewrite() {
  std::vector<RewriteSource> sources;
  for (std::size_t i = run_.begin; i < run_.end; ++i) {
    sources.push_back({segments_[i]});
    EVENTLOG_ASSIGN_OR_RETURN(sources.back().superseded, superseded_.OffsetsOf(i));
  }
  rewriter_ = std::make_unique<SegmentRewriter>(
      files_, std::move(sources),
      RewriteRules{.batch_bytes = config_.batch_bytes,
                   .compression_type = config_.compression_type,
                   .now_ms = time_->NowMs(),
                   .delete_retention_ms = config_.delete_retention_ms,
                   // Older segments are already compacted, so they contain no values for the keys
                   // of these tombstones.
                   .drop_tombstones = !has_unreadable_,
                   .guard = guard_});
  return absl::OkStatus();
}

absl::Status Compaction::EndRewrite() {
  EVENTLOG_ASSIGN_OR_RETURN(const std::shared_ptr<Segment> rewritten, rewriter_->Finish());
  const auto old = absl::MakeConstSpan(segments_).subspan(run_.begin, run_.end - run_.begin);
  EVENTLOG_RETURN_IF_ERROR(partition_->maintenance().ReplaceSegments(old, rewritten));
  for (const auto& segment : old) report_.bytes_before += segment->end_position();
  report_.bytes_after += rewritten->end_position();
  report_.records_removed += rewriter_->stats().dropped;
  rewriter_.reset();
  run_.begin = run_.end;
  // Build the key index now, so that no reader has to. If that fails, it is built on demand.
  static_cast<void>(rewritten->Keys()->Prepare());
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
