// The part of `verify` that checks one segment: every byte of its file, and its indexes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/file_names.h"
#include "format/identity.h"
#include "inspect/verify_report.h"
#include "segment/segment_scan.h"

namespace eventlog::inline v1::inspect {

// A segment file and its expected contents.
struct SegmentTask {
  std::string partition_directory = {};
  internal::SegmentName segment = {};
  int64_t proven_bytes = 0;       // the file must be intact at least up to this position
  int64_t proven_end_offset = 0;  // the batches must reach at least this offset
  // If true, the segment is rolled: its batches must end exactly at proven_end_offset, followed
  // only by zeros.
  bool sealed = false;
  int32_t max_epoch = 0;  // the highest leader epoch that a batch can have
  int32_t min_epoch = 0;  // leader epoch of the last record before this segment
};

// Each instance can be run only once.
class SegmentVerifier {
 public:
  // Adds findings to *report. `report` and `on_bytes` must outlive this object.
  SegmentVerifier(FileSystem* file_system, SegmentTask task, const OnBytes& on_bytes,
                  VerifyReport* report);

  // Verifies the segment, and returns the end offset of its batches. If `identity` is nullopt, the
  // partition identity in the file header is used. NotFound: the file does not exist, and the
  // report is unchanged.
  absl::StatusOr<int64_t> Run(std::optional<internal::PartitionIdentity> identity);
  // The leader epoch of the last record that Run has read, or the task's min_epoch.
  int32_t last_epoch() const { return last_epoch_; }

 private:
  absl::StatusOr<std::optional<internal::PartitionIdentity>> CheckHeader(
      std::optional<internal::PartitionIdentity> identity);
  absl::StatusOr<internal::ScanResult> CheckBatches(uint64_t seed, int64_t size);
  absl::StatusOr<bool> StepOver(uint64_t seed, const absl::Status& stopped, int64_t size,
                                internal::ScanResult* scan);
  absl::Status CheckRest(int64_t position, int64_t size);
  // What an index file records about the segment that it was built from.
  struct IndexedData {
    int64_t base_offset = 0;
    int64_t segment_bytes = 0;
    bool changed = false;  // the segment has changed since the index was built
  };
  using DecodeIndex = absl::FunctionRef<absl::StatusOr<IndexedData>(std::string_view bytes)>;
  absl::Status CheckIndexes(uint64_t seed, int64_t segment_bytes);
  absl::Status CheckIndex(const std::string& path, int64_t segment_bytes, DecodeIndex decode);
  void CheckEpoch(const internal::StoredBatch& batch);
  void CountBatch(const internal::StoredBatch& batch);

  FileSystem* const file_system_;
  const SegmentTask task_;
  const std::string path_;
  const OnBytes& on_bytes_;
  VerifyReport* const report_;
  std::unique_ptr<File> file_;
  int32_t last_epoch_ = task_.min_epoch;
};

}  // namespace eventlog::inline v1::inspect
