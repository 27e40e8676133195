#include "kafka_client/mirrored_groups.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka_client/groups.h"

namespace eventlog::inline v1::kafka_client {
namespace {

// Returns the lowest offset in `partition` that a group with these committed offsets may commit
// later. `is_named` means that the mirror's options list the group explicitly. Such a group may
// start reading from offset 0 even if it has no committed offsets yet.
int64_t FirstOf(const std::vector<TopicPartitionOffset>& committed, bool is_named,
                const TopicPartition& partition) {
  bool may_begin = committed.empty() && is_named;
  for (const TopicPartitionOffset& offset : committed) {
    if (offset.topic != partition.topic) continue;
    if (offset.partition == partition.partition) return offset.offset;
    may_begin = true;
  }
  return may_begin ? 0 : std::numeric_limits<int64_t>::max();
}

}  // namespace

MirroredGroups::MirroredGroups(Log& log, std::string mirror, std::vector<std::string> names)
    : log_(log), mirror_(std::move(mirror)), names_(std::move(names)) {}

std::vector<std::string> MirroredGroups::Names() const {
  if (names_ != std::vector<std::string>{"*"}) return names_;
  std::vector<std::string> all = log_.ConsumerGroups();
  std::erase(all, mirror_);
  return all;
}

std::vector<MirroredGroups::Move> MirroredGroups::FindMoves(GroupClient* client,
                                                            const Positions& positions, bool all) {
  std::vector<Move> moves;
  std::map<std::string, std::string> skipped;
  for (const std::string& group : Names()) {
    auto move = FindMove(client, positions, all, group);
    if (!move.ok()) {
      skipped[group] = std::string(move.status().message());
    } else if (!move->offsets.empty()) {
      moves.push_back(*std::move(move));
    }
  }
  internal::MutexLock lock(&mutex_);
  skipped_ = std::move(skipped);
  return moves;
}

absl::StatusOr<MirroredGroups::Move> MirroredGroups::FindMove(GroupClient* client,
                                                              const Positions& positions, bool all,
                                                              const std::string& group) const {
  EVENTLOG_ASSIGN_OR_RETURN(auto committed, log_->CommittedOffsets(group));
  Move move = {.group = group};
  std::vector<TopicPartition> partitions;
  for (TopicPartitionOffset& offset : committed) {
    const TopicPartition partition = {offset.topic, offset.partition};
    const auto mapping = positions.mappings().find(partition);
    if (mapping == positions.mappings().end()) continue;  // not mirrored, or nothing was copied yet
    const std::optional<int64_t> remote = mapping->second.Find(offset.offset);
    if (!remote.has_value()) {
      return absl::OutOfRangeError(fmt::format(
          "cannot translate the group's committed offset to the cluster: the group was rewound to "
          "{}-{} offset {}, but the mirror has kept its offset mapping only from offset {} on",
          offset.topic, offset.partition, offset.offset, mapping->second.first));
    }
    partitions.push_back(partition);
    const int64_t* const given = positions.FindGroup(group, partition);
    if (!all && given != nullptr && *given == *remote) continue;
    offset.offset = *remote;
    offset.leader_epoch = -1;
    move.offsets.push_back(std::move(offset));
  }
  if (move.offsets.empty()) return move;
  EVENTLOG_ASSIGN_OR_RETURN(const auto used, RemoteCommittedOffsets(client, group));
  for (const TopicPartitionOffset& offset : used) {
    const TopicPartition partition = {offset.topic, offset.partition};
    if (std::find(partitions.begin(), partitions.end(), partition) == partitions.end()) continue;
    const int64_t* const given = positions.FindGroup(group, partition);
    if (given != nullptr && *given == offset.offset) continue;
    return absl::FailedPreconditionError(
        fmt::format("cannot overwrite the group's offsets: the group is in use in the cluster, "
                    "where it has committed {}-{} offset {}",
                    offset.topic, offset.partition, offset.offset));
  }
  return move;
}

void MirroredGroups::Skip(const std::string& group, std::string_view why) {
  internal::MutexLock lock(&mutex_);
  skipped_[group] = why;
}

int64_t MirroredGroups::NeededFrom(const TopicPartition& partition) const {
  const bool are_named = names_ != std::vector<std::string>{"*"};
  int64_t first = std::numeric_limits<int64_t>::max();
  for (const std::string& group : Names()) {
    const auto committed = log_->CommittedOffsets(group);
    if (committed.ok()) first = std::min(first, FirstOf(*committed, are_named, partition));
  }
  return first;
}

std::map<std::string, std::string> MirroredGroups::Skipped() const {
  internal::MutexLock lock(&mutex_);
  return skipped_;
}

}  // namespace eventlog::inline v1::kafka_client
