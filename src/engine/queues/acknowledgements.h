// Records that workers hold, and the writes that acknowledge them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "group/share_groups.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class TopicState;

// A record that a worker holds.
struct HeldRecord {
  std::shared_ptr<TopicState> topic = {};  // null if no share consumer delivered it
  std::shared_ptr<ShareQueue> queue = {};
  int64_t offset = 0;
  ShareHolder holder = 0;
};

// Applies `change` to the record if it is held, and returns its delivery count. Fails with
// FailedPrecondition (kNotHeld).
absl::StatusOr<int32_t> ChangeHeld(const HeldRecord& record,
                                   void (SharePartition::*change)(int64_t offset));

// Why a job is dead-lettered.
struct Rejection {
  std::string_view reason = {};
  std::string_view details = {};
};

// The held jobs that one write acknowledges. While this object exists, no other caller can
// acknowledge them. Not thread-safe.
class Acknowledgements {
 public:
  Acknowledgements() = default;
  ~Acknowledgements();  // without Finish or Release, the records remain held
  Acknowledgements(const Acknowledgements&) = delete;
  Acknowledgements& operator=(const Acknowledgements&) = delete;

  // Adds a record and returns its delivery count. Fails with FailedPrecondition (kNotHeld).
  absl::StatusOr<int32_t> Add(const HeldRecord& record);
  bool empty() const { return held_.empty(); }
  // Whether the acknowledgement must be fsynced. True only if the topics of all the records require
  // an fsync, so the least durable topic decides.
  bool need_sync() const;
  // Returns the write to __share_group_state that marks the records as finished. Call it once,
  // after the last Add. The result points into this object.
  WritePart PartFor(std::shared_ptr<Partition> partition);
  // Call Finish or Release after the write succeeds. Release makes the records deliverable again at
  // `not_before_ms`, which is measured by the log's own clock (see log_time.h).
  void Finish();
  void Release(int64_t not_before_ms);
  // Undoes the deliveries, and makes the records deliverable `delay` after `now`.
  void GiveBack(const LogMoment& now, absl::Duration delay);

 private:
  // Applies `change` to each record, forgets them, and wakes the workers.
  void Return(absl::FunctionRef<void(SharePartition*, int64_t offset)> change);

  struct Changes {
    const ShareQueue* queue = nullptr;
    std::vector<ShareRange> ranges;
    std::string value;
  };

  std::vector<HeldRecord> held_;
  std::vector<Changes> changes_;  // one entry per run of records from the same queue
  std::vector<ProducerRecord> records_;
};

}  // namespace eventlog::inline v1::internal
