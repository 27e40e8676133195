// Commits a consumer's offsets, on request or automatically.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/fetcher.h"
#include "client/group_member.h"
#include "engine/engine.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. The caller holds a Call (see call.h).
class Committer {
 public:
  // The arguments must outlive this object.
  Committer(Engine* engine, const ConsumerOptions* options, const GroupMember* member,
            const Fetchers* fetchers)
      : engine_(engine),
        options_(*options),
        member_(*member),
        fetchers_(*fetchers),
        next_commit_(engine->clock()->Monotonic() + options->auto_commit_interval) {}

  // Notes that a position has advanced or has no committed offset, if `is_new`.
  void NotePosition(bool is_new) { uncommitted_ = uncommitted_ || is_new; }
  // Takes over the state of the consumer that has joined in place of this one.
  void TakeOver(Committer* other) { uncommitted_ = std::exchange(other->uncommitted_, false); }
  // Whether automatic commits are on and there are positions to commit.
  bool has_to_commit() const {
    return uncommitted_ && options_.auto_commit_interval != absl::InfiniteDuration();
  }
  absl::Duration next_commit() const {
    return uncommitted_ ? next_commit_ : absl::InfiniteDuration();
  }

  absl::Status CommitWhenDue();
  absl::Status CommitPositions(WaitPolicy wait_policy = WaitPolicy::kForCall);
  absl::Status Commit(std::vector<TopicPartitionOffset> offsets,
                      WaitPolicy wait_policy = WaitPolicy::kForCall);
  absl::StatusOr<std::vector<TopicPartitionOffset>> Committed() const;

 private:
  Engine* const engine_;
  const ConsumerOptions& options_;
  const GroupMember& member_;
  const Fetchers& fetchers_;
  // Whether any position has advanced since all positions were last committed, or has never been
  // committed. The second case matters for a group that starts at the latest offset and receives no
  // records. Without a commit, it would miss the records that are appended while it is offline.
  bool uncommitted_ = false;
  absl::Duration next_commit_;  // next auto-commit, in monotonic time
};

}  // namespace eventlog::inline v1::internal
