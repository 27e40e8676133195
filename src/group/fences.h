// Rejects the writes of a group's former exclusive consumer in a shared or replicated log. Each
// such consumer has its own generation, which its writes carry in their ConsumerGroupMetadata.
//
// A write is either rejected, or complete before the next consumer joins and reads its position:
// - The owner process admits only the generation of the consumer that joined last.
// - No consumer can join while an admitted write is in progress.
// - A new owner knows nothing about earlier consumers. So a process whose consumer has missed a
//   failover revokes that generation itself, and sends no write that carries it. Likewise, a
//   replica that becomes the leader revokes the generations that another leader has overtaken.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "eventlog/consumer.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Its lock is a leaf lock.
class Fences {
 public:
  static constexpr int32_t kNoGeneration = -1;
  struct EndWrite {
    void operator()(std::atomic<int32_t>* writes) const { writes->fetch_sub(1); }
  };
  // Keeps other consumers from joining a group until it is destroyed.
  using Admission = std::unique_ptr<std::atomic<int32_t>, EndWrite>;

  // Whether the metadata belongs to an exclusive consumer that has a generation.
  static bool AppliesTo(const ConsumerGroupMetadata& member) {
    return member.generation >= 0 && member.member_id.empty();
  }

  // Call these when a group gains its first member and loses its last. `generation` is
  // kNoGeneration if the members share the group. Begin fails with FailedPrecondition
  // (kGroupActive) while a write of the previous consumer is in progress.
  absl::Status Begin(std::string_view group, int32_t generation);
  void End(std::string_view group);
  void Revoke(int32_t generation);

  // These fail with FailedPrecondition (kGroupActive). Admit accepts any generation for a group
  // that has had no consumer, because an application may store its position in another log.
  absl::Status CheckNotRevoked(const ConsumerGroupMetadata& member) const;
  absl::StatusOr<Admission> Admit(const ConsumerGroupMetadata& member);

 private:
  struct Holder {
    int32_t generation = kNoGeneration;
    std::atomic<int32_t> writes = 0;  // admitted and in progress; incremented under the lock
    bool has_left = false;
    bool is_listed = false;  // it is in left_
  };
  using Holders = std::map<std::string, Holder, std::less<>>;

  mutable Mutex mutex_;
  Holders holders_ ABSL_GUARDED_BY(mutex_);
  // Groups whose consumer has left, oldest first. Their number is limited.
  std::deque<Holders::iterator> left_ ABSL_GUARDED_BY(mutex_);
  std::set<int32_t> revoked_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
