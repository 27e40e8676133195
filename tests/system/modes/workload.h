// A workload uses one feature and checks its invariants. Every process runs each workload of the
// plan on its own thread, whatever the mode of its log.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "support/lab/rng.h"
#include "system/modes/member_log.h"
#include "system/modes/series.h"

namespace eventlog::test::modes {

// Runs a loop at full speed around each fault, and slowly while the run waits for other workloads.
// Otherwise a busy machine would accumulate data, which makes every check slower still.
class Pacer {
 public:
  explicit Pacer(const Facts* facts) : facts_(*facts) {}

  // Sleeps for `pause`, or longer if the current round has already had many steps.
  void Pause(absl::Duration pause);

 private:
  const Facts& facts_;
  int64_t round_ = 0;
  int64_t steps_ = 0;  // in this round
};

class Workload {
 public:
  Workload(MemberLog* member, WorkloadFacts* facts, uint64_t seed)
      : member_(*member), log_(member->log()), facts_(*facts), rng_(seed) {}
  virtual ~Workload() = default;

  // Opens the topics. It is repeated until it succeeds, because only a writer can create them.
  virtual absl::Status Open() = 0;
  // Uses the feature once, and returns its result, which the table must predict. A standby returns
  // kGroupActive. A follower may become the leader at any time, so a change that it expects to be
  // rejected must also keep the invariants if it succeeds.
  virtual absl::Status Change() = 0;
  // Checks what this process can read. Returns a number that grows as long as the feature works.
  virtual absl::StatusOr<int64_t> Check() = 0;
  // Called when the result of Check has grown.
  void NoteProgress() { unchecked_inputs_ = 0; }

 protected:
  // Whether this process sees every acknowledged change immediately. A leader may not, because it
  // may have been replaced.
  bool is_current() const;
  // Opens a topic with the plan's sizes, and with the fields that are set in `options`.
  absl::Status OpenTopic(std::string_view name, Topic* topic, TopicOptions options = {});
  // Whether to add input now. On a busy machine, a backlog would otherwise grow without limit.
  bool WantsInput() { return ++unchecked_inputs_ < 30 || rng_.Chance(8); }
  // Appends an item as input for the feature, if it wants one and the log is writable.
  absl::Status Feed(SeriesWriter* writer, const Topic& topic);
  // Call it before taking a name. Mostly fails in an owner, which would otherwise always be first.
  absl::Status YieldToGuests();
  // Returns a name for external state that must start anew after a restore.
  std::string SinceRestore(std::string_view name) const;

  MemberLog& member_;
  Log& log_;
  WorkloadFacts& facts_;
  Rng rng_;

 private:
  int64_t unchecked_inputs_ = 0;
};

// The workloads of one source file. Each function returns null for the feature of another file.
struct WorkloadRequest {
  template <typename T>
  std::unique_ptr<Workload> New() const {
    return std::make_unique<T>(member, facts, seed);
  }

  std::string_view feature;
  MemberLog* member;
  WorkloadFacts* facts;
  uint64_t seed;
};
std::unique_ptr<Workload> NewRecordWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewGroupWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewRemovalWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewStoppedReaderWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewBackupWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewEventStoreWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewStreamsWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewConnectorWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewHealthWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewKafkaWorkload(const WorkloadRequest& request);
std::unique_ptr<Workload> NewKafkaRequestWorkload(const WorkloadRequest& request);

std::unique_ptr<Workload> NewWorkload(const WorkloadRequest& request);

}  // namespace eventlog::test::modes
