// The jobs that this process has delivered to another one: a guest or a remote client.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "engine/engine.h"
#include "engine/queues/acknowledgements.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Not thread-safe.
class LentJobs {
 public:
  enum class Cause {
    kNeverReceived,  // the delivery does not count
    kAbandoned,      // the worker has failed
    kClosed,         // the process has closed its log, so the jobs are available immediately
    kEnded,          // the jobs are lost
  };

  // `engine` must outlive this object.
  explicit LentJobs(Engine* engine) : engine_(engine) {}

  // Takes over the jobs that a LocalShareConsumer has polled, and returns their delivery counts.
  // `take` identifies the poll for FreeTaken.
  std::vector<int32_t> Add(const ConsumerRecords& records, const ShareRetries& retries,
                           int64_t take = 0);
  // Restores the jobs that the process held under an earlier writer; see ClaimJobs.
  void Claim(const Holding& holding, WorkerProcessId process);
  // Fails with FailedPrecondition (kNotHeld) and NotFound (kUnknownTopic).
  absl::StatusOr<HeldRecord> Find(ShareHolder holder, int64_t offset) const;

  // These forget jobs that were acknowledged. The second must not run during an acknowledgement.
  void Forget(ShareHolder holder, int64_t offset);
  void ForgetAcknowledged();

  // These release the jobs that are still held.
  void Free(ShareHolder holder, Cause cause);
  void FreeTaken(int64_t take);
  void FreeAll(Cause cause);

 private:
  struct Lent {
    TopicRef topic;
    std::shared_ptr<ShareQueue> queue;
    ShareRetries retries;
    int64_t take = 0;
    std::set<int64_t> offsets = {};
  };

  static void Free(ShareHolder holder, const Lent& lent, Cause cause);

  Engine* const engine_;
  std::map<ShareHolder, Lent> lent_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
