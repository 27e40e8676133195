// The steps of a continuous backup, without threads. Ship stores one point. Maintain uploads a new
// base, which bounds the number of points that a restore reads, and deletes expired objects.
//
// Ship moves between these states:
//
//   Starting       -> Streaming      the store has a chain that can be continued
//   Starting       -> NeedsBase      otherwise
//   NeedsBase      -> UploadingBase  a base is planned, which no point can precede
//   UploadingBase  -> Streaming      it is finished, and the next point references it
//   UploadingBase  -> NeedsBase      the log has deleted one of its segments
//   Streaming      -> NeedsBase      no point can express the changes, or the store has lost
//   objects
//
// A point waits for a new base in a new store, in a new generation, after an event store's erasure,
// and after objects were lost. It also does if the log compacted records before they were uploaded,
// or if, after power loss or a repair, it wrote different records at offsets that were already
// uploaded.
//
// If the log deletes a file before it is read, the Shipper finds a new cut, which keeps that
// partition's segments open. It cannot omit a deleted topic, because the application may have moved
// the topic's records to another topic after the cut. Continuous deletions cause no endless
// retries: a base that lacks a segment still uploads all the others, and the next base does not
// need the files of uploaded segments.
//
// Each point lists the partitions' end offsets, and all parts since its base. A restarted backup
// therefore reads only a few points, and an audit lists only the objects that one point needs.
//
// The backup keeps in memory the part of the journal that follows the last checkpoint. It looks for
// new records in every partition once per interval, even if the log is idle.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "backup/cut_cache.h"
#include "continuous_backup/base_uploader.h"
#include "continuous_backup/log_differ.h"
#include "continuous_backup/maintenance.h"
#include "continuous_backup/part_uploader.h"
#include "continuous_backup/point_writer.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

// When a new base is due. Tests lower these.
struct BaseLimits {
  int64_t points = 3600;
  int64_t bytes = int64_t{128} << 20;    // of the chain; more if the manifest is large
  absl::Duration age = absl::Hours(24);  // at most the retention period
};

// One thread at a time may call Ship and report, and another one Maintain. They block on the log's
// files and on the store. After an error they can be called again, except after Aborted (it was
// fenced), FailedPrecondition and Unimplemented.
class Shipper {
 public:
  struct Report {
    int64_t cuts = 0;  // the attempts to find a cut
    // The newest cut that the store has. It has what was acknowledged before that cut was begun.
    CutTime complete = {};
    int64_t points = 0;
    std::string warning = {};
  };

  explicit Shipper(const ContinuousBackupOptions& options, const BaseLimits& limits = {});

  // Stores the log's current state, unless the store has it. Returns false if it has only uploaded
  // a part of what that requires; call it again then.
  absl::StatusOr<bool> Ship();
  const Report& report() const { return report_; }
  // Does a small part of the maintenance that is due. Returns false if there is none.
  absl::StatusOr<bool> Maintain() { return maintenance_.Advance(); }
  // These are thread-safe.
  int64_t uploaded_bytes() const { return chunks_.uploaded_bytes() + point_bytes_.load(); }
  void Cancel() { chunks_.Cancel(); }

 private:
  struct Base {
    std::set<SegmentId> rewritten = {};  // its segments that compaction or an erasure has written
    int64_t bytes = 0;
    int64_t checked_ms = 0;  // the steady time when it was made, or last found to be up to date
  };
  // A base that the maintenance is uploading.
  struct NextBase {
    std::set<SegmentId> rewritten = {};
    int64_t point = 0;          // the point that it describes
    int64_t restore_bytes = 0;  // of that point
  };

  struct Starting {};
  struct NeedsBase {};
  struct UploadingBase {
    LogDiffer differ;
    EndOffsets ends;
    std::set<SegmentId> rewritten;
    CutTime cut;
  };
  struct Streaming {
    LogDiffer differ;
    Base base;
    bool is_base_outdated = false;  // the log has changed since, or has deleted records
    std::optional<NextBase> next_base = {};
  };

  absl::StatusOr<CutSource> NewSource();
  absl::Status Start();
  void HandleLoss();
  absl::StatusOr<bool> ShipNext();
  void AddPoint(NewPoint point);
  absl::Status FlushPoint();
  absl::Status Examine(CutSource source);
  absl::StatusOr<bool> HasNewErasure(const Streaming& streaming, const LogCut& cut) const;
  absl::StatusOr<bool> AddChanges(Streaming* streaming, const CutSource& source, LogCut* cut,
                                  const CutTime& time);
  bool IsBaseDue(const Streaming& streaming) const;
  void PlanNextBase(Streaming* streaming, const CutSource& source, LogCut* cut);
  bool CommitNextBase(Streaming* streaming);
  absl::Status AdvanceBase(UploadingBase* uploading);
  int64_t steady_ms() const { return points_->clock().SteadyMs(options_.clock->Monotonic()); }

  const ContinuousBackupOptions options_;
  const BaseLimits limits_;
  ObjectStore* const store_;
  CutCache cache_;
  ChunkWriter chunks_;
  PartUploader parts_{&chunks_};
  BaseUploader bases_{&chunks_};
  Maintenance maintenance_{options_.clock, &chunks_, &bases_};
  std::variant<Starting, NeedsBase, UploadingBase, Streaming> state_;
  std::optional<PointWriter> points_;  // set once this process has taken over the store
  CutTime pending_;  // the cut that the store has once the pending point is stored
  Report report_;
  std::atomic<int64_t> point_bytes_{0};
};

}  // namespace eventlog::inline v1::internal
