#include "engine/append/disk_admission.h"

#include <string>

#include "base/error.h"
#include "base/text.h"
#include "engine/maintenance/checkpointer.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// On a full disk, retention checks this often whether the consumers have released records.
constexpr absl::Duration kFullDiskRetentionDelay = absl::Seconds(1);

}  // namespace

absl::Status DiskAdmission::Admit(const SpaceNeed& need) const {
  DiskReserve* const reserve = environment_.storage->reserve();
  // Progress does not depend on the result, so it leaves further attempts to the checkpoints.
  const bool refills = need.kind != WriteKind::kProgress || !reserve->is_disk_full();
  const absl::Status refilled = refills ? reserve->Refill() : absl::OkStatus();
  if (refills && refilled.ok()) return refilled;
  environment_.retention->ScheduleWithin(kFullDiskRetentionDelay);
  if (need.kind == WriteKind::kRecords) return Explain(refilled);
  environment_.checkpointer->FreeJournalOnFullDisk();
  if (need.kind == WriteKind::kProgress || reserve->CanSpare(need.outcome_bytes)) {
    return absl::OkStatus();
  }
  return MakeError(ErrorReason::kDiskFull,
                   fmt::format("cannot store {} bytes of dead letters or results: the disk is "
                               "full, and its reserve has only {} bytes left; free disk space",
                               need.outcome_bytes, reserve->held_bytes()));
}

absl::Status DiskAdmission::Retry(const SpaceNeed& need, const absl::Status& refused,
                                  absl::FunctionRef<absl::Status()> write) const {
  if (need.kind == WriteKind::kRecords) return Explain(refused);
  EVENTLOG_RETURN_IF_ERROR(Admit(need));
  // Prefer reusing a journal file to creating one from the reserve.
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->FreeJournal());
  // A checkpoint may have refused the write (see AppendPause), so keep the next one from starting.
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  return environment_.storage->WithReserve(write);
}

absl::Status DiskAdmission::Explain(const absl::Status& status) const {
  if (!IsDiskFull(status)) return status;
  const std::string holders = environment_.retention->DescribeHolders();
  return MakeError(ErrorReason::kDiskFull,
                   fmt::format("cannot append: {}; appends resume when space is free{}{}",
                               ToStd(status.message()), holders.empty() ? "" : "; ", holders));
}

}  // namespace eventlog::inline v1::internal
