// Which groups hold the records of a topic against cleanup, and how far each has read.
//
// Holds are notes next to a group's committed offsets, so they are replicated, backed up and
// deleted with them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/options.h"
#include "eventlog/record.h"
#include "eventlog/topic.h"
#include "group/offset_store.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

struct TopicConfig;

// The `offset` of a change that deletes a note (see offset_commit.h).
inline constexpr int64_t kDeletesNote = -1;

// In retain.for.groups: every group that has an offset in the topic holds it.
inline constexpr std::string_view kAllGroups = "*";

// Returns the changes to the group's current `notes` that establish a hold, which are none if it
// exists. InvalidArgument (kInvalidOption).
absl::StatusOr<std::vector<TopicPartitionOffset>> NotesToHold(
    const HoldOptions& options, absl::Span<const TopicPartitionOffset> notes);

// Returns the groups and topics of the queues, even if no worker has run yet: the holds of groups
// that have no offsets and are not connectors or other runners.
std::vector<std::pair<std::string, std::string>> DeclaredQueues(const OffsetStore& offsets);

// Whether compaction keeps tombstones and superseded records for the groups that hold the topic.
bool HoldsTombstones(const TopicConfig& config);

struct HeldTopic {
  std::string_view name;
  int32_t id = 0;
  const TopicConfig* config = nullptr;
};

struct Holder {
  std::string group;
  bool is_named = false;  // in retain.for.groups, so it also holds against retention.bytes
};

// The unfinished records of one group in one topic.
struct HeldRecords {
  std::string group;
  std::string topic;
  int64_t count = 0;
};

// The holds are those that existed at construction; the progress of groups is current. Thread-safe.
class Holds {
 public:
  // The arguments must outlive this object.
  Holds(const OffsetStore* offsets, const ShareGroups* shares);

  // Returns the holders, sorted by group.
  std::vector<Holder> Of(const HeldTopic& topic) const;
  // Returns the group's first unfinished offset, or 0 if it has made no progress.
  int64_t NextOf(const std::string& group, const HeldTopic& topic, int32_t partition) const;
  // Returns the groups for which the topic's cleanup waits, with their unfinished records.
  // `partitions` has the offsets of each partition.
  std::vector<HeldRecords> Count(const HeldTopic& topic,
                                 absl::Span<const Watermarks> partitions) const;

 private:
  const OffsetStore* const offsets_;
  const ShareGroups* const shares_;
  std::vector<CommittedOffset> notes_;  // only those of holds
};

}  // namespace eventlog::inline v1::internal
