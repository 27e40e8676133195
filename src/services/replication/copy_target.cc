#include "replication/copy_target.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "engine/replicas/replica_copier.h"
#include "partition/replica_copy.h"

namespace eventlog::inline v1::internal {

std::optional<CopyRequest> CopyTarget::Next() const {
  if (has_description_ && wanted_.empty()) return std::nullopt;
  CopyRequest next;
  next.copy = copy_;
  next.position = part_.size();
  if (!has_description_) return next;
  std::tie(next.topic_id, next.partition) = wanted_.back().records.key;
  next.offset = wanted_.back().next_offset;
  return next;
}

absl::Status CopyTarget::Take(CopyResponse response) {
  if (response.deleted_below > 0 && !wanted_.empty()) return SkipDeleted(response);
  if (!has_description_ && response.copy != copy_) {
    part_.clear();
    copy_ = response.copy;
  }
  if (part_.empty()) {
    part_ = std::move(response.bytes);
  } else {
    part_ += response.bytes;
  }
  if (part_.size() < response.size) return absl::OkStatus();
  std::string whole = std::exchange(part_, std::string());
  if (!has_description_) return Begin(whole);
  Wanted& wanted = wanted_.back();
  partition_ = wanted.records.partition;
  taken_ = std::move(whole);
  // Keep only the records below the end offset in the leader's description of its log. The follower
  // receives later records as replicated entries, after the copy.
  EVENTLOG_ASSIGN_OR_RETURN(
      wanted.next_offset,
      ReplicaCopy(partition_.get()).KeepStoredBelow(wanted.records.end_offset, &taken_));
  if (taken_.empty()) {  // without progress, the copy would never end
    return absl::UnavailableError(
        "the leader deleted records during the copy; the copy must restart");
  }
  SkipComplete();
  return absl::OkStatus();
}

// Restarting instead would never finish while the leader keeps deleting new records.
absl::Status CopyTarget::SkipDeleted(const CopyResponse& response) {
  Wanted& wanted = wanted_.back();
  wanted.next_offset = std::min(response.deleted_below, wanted.records.end_offset);
  EVENTLOG_RETURN_IF_ERROR(
      engine_->copier().SkipTo({{wanted.records.partition, wanted.next_offset}}));
  deletions_upto_ = std::max(deletions_upto_, response.upto);
  part_.clear();
  SkipComplete();
  return absl::OkStatus();
}

absl::StatusOr<bool> CopyTarget::Store() {
  if (partition_ != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(
        ReplicaCopy(std::exchange(partition_, nullptr).get()).AppendStored(taken_));
  }
  if (!has_description_ || !wanted_.empty()) return false;
  EVENTLOG_RETURN_IF_ERROR(engine_->copier().FinishCopy(std::move(description_)));
  return true;
}

void CopyTarget::SkipComplete() {
  while (!wanted_.empty() && wanted_.back().next_offset >= wanted_.back().records.end_offset) {
    wanted_.pop_back();
  }
}

absl::Status CopyTarget::Begin(std::string_view description) {
  ByteReader reader(description);
  const std::string_view catalog = reader.ReadString();
  const std::string_view checkpoint = reader.ReadString();
  if (!reader.ok() || reader.remaining() != 0)
    return Corrupt("log metadata from the leader",
                   "its length does not match the sizes of the catalog and checkpoint in it");
  EVENTLOG_ASSIGN_OR_RETURN(description_.catalog, DecodeCatalog(catalog));
  EVENTLOG_ASSIGN_OR_RETURN(description_.checkpoint, DecodeCheckpoint(checkpoint));
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<MissingRecords> missing,
                            engine_->copier().BeginCopy(description_));
  for (MissingRecords& records : missing) {
    const int64_t next_offset = records.partition->high_watermark();
    wanted_.push_back({std::move(records), next_offset});
  }
  has_description_ = true;
  SkipComplete();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
