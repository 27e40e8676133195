#include "engine/maintenance/seal_partitions.h"

#include <cstddef>
#include <vector>

#include "base/error.h"
#include "partition/append_wait.h"
#include "partition/sealing.h"

namespace eventlog::inline v1::internal {
namespace {

// This many partitions share a group commit. With all at once, a concurrent append to many
// partitions would find all their batches closed, and would write them itself.
constexpr std::size_t kPartitionsPerStep = 128;

}  // namespace

absl::Status SealPartitions(absl::Span<const std::shared_ptr<Partition>> partitions,
                            const LogStorage& storage) {
  absl::Status status;
  for (std::size_t first = 0; first < partitions.size(); first += kPartitionsPerStep) {
    std::vector<Sealing> sealings;
    std::vector<PendingAppend> pending;
    for (const auto& partition : partitions.subspan(first, kPartitionsPerStep)) {
      pending.push_back(sealings.emplace_back(partition).pending());
    }
    AwaitResolved(storage.journal(), pending).IgnoreError();  // Finish returns the same error
    std::vector<absl::Status> results(pending.size());
    const auto finish = [&](std::size_t i) {
      results[i] = sealings[i].Finish();
      return absl::OkStatus();
    };
    EVENTLOG_RETURN_IF_ERROR(RunTasks(storage.overlap(), pending.size(), finish));
    for (const absl::Status& result : results) {
      if (!result.ok() && !IsRefusal(result)) return result;  // the log is poisoned
      status.Update(result);
    }
    storage.files()->StartWriteback(/*min_bytes=*/1);
  }
  return status;
}

}  // namespace eventlog::inline v1::internal
