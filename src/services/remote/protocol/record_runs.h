// A ConsumerRecords on the wire.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "client/record_pins.h"
#include "eventlog/record.h"
#include "remote/protocol/envelopes.h"

namespace eventlog::inline v1::remote {

// Consecutive records of one partition and leader epoch.
struct RecordRun {
  std::string topic = {};
  int32_t partition = 0;
  int32_t leader_epoch = 0;
  ShareHolder holder = 0;  // of jobs
  // For each record, its offset and its timestamp as varints, and then as in format/record.h.
  std::string records = {};
};
struct RecordRuns {
  std::vector<RecordRun> runs = {};
  std::vector<TopicPartition> revoked = {};
  bool caught_up = false;
  bool held_back = false;
};
inline auto FieldsOf(Wire, RecordRun& m) { return AllFields<5>(m); }
inline auto FieldsOf(Wire, RecordRuns& m) { return AllFields<4>(m); }

RecordRuns RunsOf(const ConsumerRecords& records);
// Fills an empty container. `hold_of` returns the hold of a run with a holder, which must outlive
// the container. Fails with DataLoss (kCorruptData), and leaves it empty then.
absl::Status Fill(
    RecordRuns runs, ConsumerRecords* records,
    absl::FunctionRef<const internal::ShareHold*(ShareHolder)> hold_of =
        [](ShareHolder) -> const internal::ShareHold* { return nullptr; });

}  // namespace eventlog::inline v1::remote
