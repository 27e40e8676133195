// The consumers, share consumers and jobs of a remote log, from which a new session is built.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <variant>
#include <vector>

#include "remote/client/ready_signal.h"
#include "remote/protocol/calls.h"

namespace eventlog::inline v1::remote {

// Thread-safe. A call records its result here before it frees its slot, so that the image is
// complete whenever all slots are free.
class ClientHandles {
 public:
  // The server may name the ID as ready before the call that creates the handle has returned. Pass
  // it to Remove in any case.
  HandleId NewId(std::shared_ptr<ReadySignal> signal);
  void AddConsumer(ConsumerImage image);
  void AddWorker(HandleId id, const ShareConsumerOptions& options);
  // Also releases it on the server.
  void Remove(HandleId id);
  // Applies the changed places. Returns false if they do not fit.
  bool Update(HandleId id, const ConsumerReply& reply);
  ConsumerImage ImageOf(HandleId consumer);
  // Returns why the handle was not resumed, or OK.
  absl::Status FailureOf(HandleId id);

  void AddJobs(const std::vector<Holding>& holdings);
  void ForgetJob(const JobRef& job);
  // Releases the holder's remaining jobs on the server. Returns whether it had any.
  bool LetGo(ShareHolder holder);

  Releases pending_releases();
  void ConfirmReleases(const Releases& releases);
  void Signal(const std::vector<HandleId>& ready);

  // For a new session, which needs no releases.
  ClientImage TakeImage();
  // Also makes all handles poll.
  void Fail(const Failures& failures);
  // Forgets all jobs, and fails the consumers of groups.
  void LoseAll();
  // Ends all waits for good.
  void Close();

 private:
  struct Handle {
    std::shared_ptr<ReadySignal> signal;
    std::variant<std::monostate, ConsumerImage, ShareConsumerOptions> image = {};
    absl::Status failure = {};
  };
  struct Held {
    Holding holding;                        // without its jobs
    std::map<int64_t, int32_t> deliveries;  // by offset
  };

  void Fail(Handle* handle, const absl::Status& failure) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  internal::Mutex mutex_;
  HandleId last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<HandleId, Handle> handles_ ABSL_GUARDED_BY(mutex_);
  std::map<ShareHolder, Held> held_ ABSL_GUARDED_BY(mutex_);
  std::deque<ConsumerGroupMetadata> revoked_ ABSL_GUARDED_BY(mutex_);  // the newest ones
  std::set<ShareHolder> released_holders_ ABSL_GUARDED_BY(mutex_);
  std::set<HandleId> released_handles_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::remote
