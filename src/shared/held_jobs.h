// The jobs that a guest has got and not acknowledged. It claims them from the next owner.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "shared/messages.h"

namespace eventlog::inline v1::internal::shared {

// Thread-safe.
class HeldJobs {
 public:
  // Rises whenever the jobs are claimed.
  int64_t claims() const;
  // False: they were claimed since claims() returned `claims`, so the next owner does not know
  // these.
  bool Add(int64_t claims, const ShareConsumerOptions& worker, absl::Span<const GuestJob> jobs);
  // The job is acknowledged.
  void Forget(const JobRef& job);
  // Forgets all of the holder. Returns whether there were any.
  bool LetGo(ShareHolder holder);

  std::vector<Holding> ClaimFromOwner();
  // This process is the owner now, whose queues have the jobs from now on.
  void ClaimIn(Engine* engine);

 private:
  struct Held {
    Holding holding;                        // without its jobs
    std::map<int64_t, int32_t> deliveries;  // by offset
  };
  std::vector<Holding> Claim() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::map<ShareHolder, Held> held_ ABSL_GUARDED_BY(mutex_);
  int64_t claims_ ABSL_GUARDED_BY(mutex_) = 0;
};

// In a new owner: gives the jobs back to their holder, unless they were handed out again. Returns
// their queue. NotFound (kUnknownTopic, kUnknownPartition).
absl::StatusOr<std::shared_ptr<ShareQueue>> ClaimJobs(const Holding& holding, Engine* engine);

}  // namespace eventlog::inline v1::internal::shared
