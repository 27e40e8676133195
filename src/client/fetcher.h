// Reads one partition for a consumer. Holds the position and the verified batches that were read
// but not yet delivered.
//
// Invariant: all records before position() were in the log at the time when the partition's leader
// epoch was position_epoch(). As long as the partition still has that epoch, none of those records
// has been truncated.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/partition_offsets.h"
#include "client/record_pins.h"
#include "eventlog/options.h"
#include "eventlog/record.h"
#include "format/stored_batch.h"

namespace eventlog::inline v1::internal {

// Limits on how much one fetch reads and delivers.
struct FetchLimits {
  std::size_t max_records = 0;
  int64_t fetch_bytes = 0;
  const std::function<bool(const RecordView&)>* filter = nullptr;  // null: all records pass
};

// Not thread-safe.
class PartitionFetcher : public PartitionOffsets {
 public:
  // How the consumer has obtained its position. It needs this if it loses its group.
  struct Origin {
    std::optional<int64_t> start;  // the first position, from a commit or auto_offset_reset
    bool is_sought = false;        // the application has set the position since
    int64_t reported_end = 0;      // missed tombstones below this offset have been reported
  };

  using PartitionOffsets::PartitionOffsets;

  void SetIsolationLevel(IsolationLevel level) { isolation_level_ = level; }
  // Skips the records of open and aborted transactions, but does not stop at an open one. For
  // listings, which need no order.
  void SkipUncommitted() { skips_uncommitted_ = true; }
  // Also delivers the records that are addressed to this group (see format/addressed_key.h).
  // `group` must outlive this object.
  void SetShareGroup(const std::string* group) { share_group_ = group; }

  // Like PartitionOffsets::Resolve, but a read_committed consumer does not see open transactions.
  absl::StatusOr<int64_t> Resolve(const OffsetSpec& spec) const {
    return PartitionOffsets::Resolve(spec, visible_end());
  }

  // The offset of the next record to deliver, or nullopt if it is not resolved yet.
  std::optional<int64_t> position() const { return position_; }
  int32_t position_epoch() const { return position_epoch_; }
  void SetPosition(int64_t offset);
  // Sets the position of an earlier fetcher. The next Fetch checks it for a truncation.
  void RestorePosition(std::optional<int64_t> offset, int32_t epoch) {
    position_ = offset;
    position_epoch_ = epoch;
    Forget();
  }
  Origin& origin() { return origin_; }
  // Stops delivery before `offset`.
  void SetUntil(int64_t offset) { until_ = offset; }
  std::optional<int64_t> until() const { return until_; }
  void SetPaused(bool paused) { paused_ = paused; }
  bool paused() const { return paused_; }

  // The offset at which reading ends: the SetUntil offset, or else the high watermark. An open
  // transaction may lower it.
  int64_t end() const { return until_.has_value() ? std::min(*until_, limit()) : visible_end(); }
  // Whether an open transaction keeps the position from advancing.
  bool is_held_back() const {
    return position_.has_value() && *position_ >= limit() &&
           *position_ < until_.value_or(partition()->high_watermark());
  }
  bool caught_up() const { return position_.has_value() && *position_ >= end(); }
  // Whether Fetch would deliver a record, advance the position or fail. Does not block.
  bool has_updates() const;

  // Delivers records starting at the position, and advances the position. It also advances past
  // offset gaps and past records that the filter rejects. Reads from the partition at most once,
  // and only if no batches are buffered. Returns whether the position advanced. On error the
  // position is unchanged. Errors: OutOfRange (kBelowLogStart, kLogTruncated), NotFound
  // (kUnknownTopic), DataLoss.
  absl::StatusOr<bool> Fetch(const FetchLimits& limits, std::vector<RecordView>* records,
                             RecordPins* pins);

 private:
  // The first read is small, so that looking up one record is cheap. The size doubles with each
  // read.
  static constexpr int64_t kFirstFetchBytes = 64 << 10;

  int64_t visible_end() const {
    return isolation_level_ == IsolationLevel::kReadCommitted ? partition()->last_stable_offset()
                                                              : partition()->high_watermark();
  }
  // The offset from which an open transaction hides the records, or else INT64_MAX. It accounts for
  // every batch that was read before the call.
  int64_t limit() const {
    if (isolation_level_ != IsolationLevel::kReadCommitted) return INT64_MAX;
    return std::max(partition()->transactions().first_open(), partition()->log_start_offset());
  }
  // Whether the batch holds transaction markers, or uncommitted records that this reader must not
  // see.
  bool IsHidden(const BatchHeader& header) const;
  absl::Status CheckPosition();
  absl::Status FillBatches(int64_t max_bytes);
  // Delivers the batch's records from the position up to `until`.
  absl::Status DeliverRecords(const StoredBatch& batch, int64_t until, const FetchLimits& limits,
                              std::vector<RecordView>* records, RecordPins* pins);
  void DropBatches();
  void Forget();

  std::optional<int64_t> position_;
  int32_t position_epoch_ = -1;
  std::optional<int64_t> until_;
  IsolationLevel isolation_level_ = IsolationLevel::kReadUncommitted;
  bool skips_uncommitted_ = false;
  bool paused_ = false;
  const std::string* share_group_ = nullptr;
  FetchCursor cursor_;
  int64_t fetch_bytes_ = kFirstFetchBytes;  // size of the next read
  std::vector<StoredBatch> batches_;        // read but not fully delivered
  uint64_t rewrite_version_ = 0;            // of the partition, before batches_ were read
  std::size_t current_ = 0;                 // the first batch with undelivered records
  // The encoded records of the current batch that are not delivered yet. Exception: if the batch
  // comes with already decoded views (StoredBatch::views), this covers the whole batch until its
  // last record is delivered.
  std::string_view left_ = {};
  Origin origin_;
};

using Fetchers = std::vector<std::unique_ptr<PartitionFetcher>>;

inline std::vector<TopicPartition> PartitionsOf(const Fetchers& fetchers) {
  std::vector<TopicPartition> partitions;
  for (const auto& fetcher : fetchers) {
    partitions.push_back({*fetcher->topic()->name(), fetcher->number()});
  }
  return partitions;
}

}  // namespace eventlog::inline v1::internal
