// Decides where a consumer starts in a partition: at its option `from`, at its group's committed
// offset, or as auto_offset_reset says.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "client/fetcher.h"
#include "engine/engine.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

// The caller holds a Call (see call.h).
class StartPositions {
 public:
  // The arguments must outlive this object.
  StartPositions(Engine* engine, const ConsumerOptions* options)
      : engine_(engine), options_(*options) {}

  // Call it after the first assignment. Later partitions are new.
  void NoteSubscribed() { has_subscribed_ = true; }
  // Returns the offset at which the next Poll reads. Fails with OutOfRange if there is no valid
  // start offset and auto_offset_reset is kNone.
  absl::StatusOr<int64_t> Position(PartitionFetcher* fetcher) const;
  absl::Status Start(PartitionFetcher* fetcher) const;
  absl::StatusOr<int64_t> Resolve(const PartitionFetcher& fetcher, const OffsetSpec& to) const;
  absl::StatusOr<int64_t> ResetPosition(const PartitionFetcher& fetcher,
                                        const absl::Status& why) const;
  // Returns the position for a start offset that was chosen earlier, and may have been deleted.
  int64_t Resume(const PartitionFetcher& fetcher, int64_t start) const;
  bool HasCommitted(const PartitionFetcher& fetcher) const;

 private:
  absl::StatusOr<std::optional<int64_t>> CommittedPosition(const PartitionFetcher& fetcher) const;
  absl::StatusOr<int64_t> CommittedOrReset(const PartitionFetcher& fetcher) const;

  Engine* const engine_;
  const ConsumerOptions& options_;
  bool has_subscribed_ = false;
};

}  // namespace eventlog::inline v1::internal
