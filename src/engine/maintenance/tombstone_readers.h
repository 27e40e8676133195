// Decides for one compaction who still needs an expired tombstone, and tells the groups that miss
// one.
//
// A tombstone is kept while one of these applies:
// - It may have expired only because of a wrong clock (see log_time.h).
// - Another partition has a value for its key, which key lookups would return again.
// - A group that holds the topic has not read it, unless the topic has max.compaction.lag.ms.
// - A group that has committed within delete.retention.ms has not read it. Such a group may be
//   replaying the topic, and may never have seen the deleted value.
// - Any other group has not read it, and cannot be told because this replica is a follower.
// - A replica is not in sync. It may have the deleted value, and a full copy would not remove that.
//
// A group that misses a tombstone gets a note (see offset_commit.h), which its next poll reports.
// The note is durable before the tombstone is gone.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/log_time.h"
#include "engine/notifier.h"
#include "engine/role.h"
#include "group/share_groups.h"
#include "partition/tombstone_guard.h"

namespace eventlog::inline v1::internal {

class GroupOffsets;
class Replicas;
class TopicState;

// The parts of the log that the TombstoneReaders use. They must outlive them.
struct TombstoneEnvironment {
  const LogTime* time = nullptr;
  const LogRole* role = nullptr;
  Notifier* notifier = nullptr;
  const Replicas* replicas = nullptr;  // null unless the log is replicated
  GroupOffsets* groups = nullptr;
  const ShareGroups* shares = nullptr;
};

// Not thread-safe.
class TombstoneReaders final : public TombstoneGuard {
 public:
  // `topic` is null if it was deleted. The tombstones from the offset `end` on are kept.
  TombstoneReaders(const TombstoneEnvironment& environment, std::shared_ptr<TopicState> topic,
                   int32_t partition, int64_t end)
      : environment_(environment), topic_(std::move(topic)), partition_(partition), end_(end) {}

  bool Keeps(std::string_view key, int64_t offset) override;
  absl::StatusOr<bool> MayInstall() override;
  // Stores the notes that MayInstall is waiting for. Call it after each step, without a lock,
  // because the write may need a checkpoint.
  void TellReaders();

 private:
  struct Missed {
    std::string group;
    int64_t first = 0;  // the offset of the first tombstone that it has missed
  };

  void FindReaders();
  void AddReader(const std::string& group, int64_t next, bool is_recent);
  absl::Status Tell(const Missed& missed) const;
  OffsetCommitKey NoteOf(const std::string& group) const;

  const TombstoneEnvironment environment_;
  const std::shared_ptr<TopicState> topic_;
  const int32_t partition_;
  const int64_t end_;
  std::optional<int64_t> kept_from_;  // set by FindReaders
  // The groups that have read every tombstone dropped so far, by their next offset.
  std::multimap<int64_t, std::string> ahead_;
  std::vector<Missed> missed_;
  int64_t dropped_end_ = 0;  // the offset after the last dropped tombstone
  int64_t told_end_ = 0;     // dropped_end_ at the last TellReaders
  bool is_awaited_ = false;  // MayInstall has returned false
  absl::Status failure_;
};

}  // namespace eventlog::inline v1::internal
