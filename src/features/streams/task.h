// A task runs one sub-topology for one partition. It owns the input offsets, the stores and the
// output that has not been written yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/consumer.h"
#include "eventlog/health.h"
#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/memory_store.h"
#include "streams/program.h"
#include "streams/task_inputs.h"
#include "streams/task_outputs.h"

namespace eventlog::inline v1::streams_internal {

// The limits that apply to all tasks during one round of processing (TaskManager::Pass).
struct Limits {
  int64_t time = 0;  // Tasks must not process records with a timestamp later than this.
  // Whether all upstream input has been processed. Only then may a task advance its stream time by
  // the wall clock (StreamsOptions::idle_time).
  bool may_be_idle = false;
};

using OffsetsByPartition = std::map<TopicPartition, TopicPartitionOffset>;

// Not thread-safe. Must not be used after an error, unless a method states otherwise.
class Task final : public StreamTask {
 public:
  Task(const Program& program, int part, int32_t partition);

  // Creates the consumers for the inputs and changelogs.
  absl::Status Open();
  // Updates the state stores with new changelog records, up to the end of each changelog.
  absl::Status Restore();
  // Restores the input offsets, the stream time and the operators' event times from the last offset
  // commit.
  void SetPosition(const OffsetsByPartition& committed);
  TaskInputs& inputs() { return inputs_; }
  const TaskInputs& inputs() const { return inputs_; }

  // Processes the available input records until it reaches `limits`, its output exceeds half of a
  // log write, or a record fails. The output of a single record or punctuation is not limited.
  // Before it processes a record, it polls the other inputs again, so that it also sees all records
  // that were appended before that one.
  absl::Status Run(const Limits& limits);
  // Returns the error that an input record or a user function caused in the last Run. Such an error
  // stops the application. The output of the records processed before it can still be written.
  const absl::Status& failure() const { return failure_; }
  // The record at which that happened, if any.
  const std::vector<FailingRecord>& failing() const { return failing_; }

  // These methods access the output records, store changes and input offsets that are not yet
  // written to the log. Call Committed once they have been written.
  bool is_changed() const { return is_changed_; }
  int64_t bytes() const;
  const TaskOutputs& outputs() const { return outputs_; }
  void AppendChanges(RecordSink sink) const;
  std::vector<TopicPartitionOffset> Offsets() const;
  void Committed();
  // Deletes the oldest records of each changelog, once all store entries in those records have
  // expired.
  void DeleteExpired();

  // Returns the time of the next wall-clock punctuation, or infinity if there is none.
  absl::Time NextPunctuation() const;

  int part() const { return part_; }
  int32_t partition() const { return partition_; }
  // Returns the state stores, indexed by store number.
  const std::vector<std::shared_ptr<MemoryStore>>& stores() const { return stores_; }
  // Returns the task's status. The caller must fill in the `lag` field.
  StreamsDescription::Task Describe() const;

  // --- the StreamTask interface, called by operators
  StateStore& store(int store) override { return *stores_[static_cast<std::size_t>(store)]; }
  const StoredValue* FindGlobal(int store, std::string_view key) const override;
  absl::StatusOr<int> FindTopic(const std::string& name) override;
  std::string* results() override { return outputs_.results(); }
  absl::Status AddResult(const Result& result) override;
  HeadersView headers() const override { return outputs_.headers(); }
  absl::Status WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work) override {
    return outputs_.WithHeaders(headers, work);
  }
  absl::Status CheckTime(int64_t time) override;
  int64_t Time(int clock) const override { return times_[static_cast<std::size_t>(clock)]; }
  void Observe(int clock, int64_t timestamp) override;
  void Drop() override { ++record_.dropped; }
  void DropLate() override { ++record_.late; }
  absl::Status OfHeldResults(int store, absl::Status status) override;
  std::size_t MaxEntryBytes() const override;
  const RecordView* source() const override { return record_.source; }

 private:
  using Source = TaskInputs::Source;
  struct Changelog {
    MemoryStore* store = nullptr;
    Topic topic = {};
    Consumer consumer = {};
    // All changelog records below `offset` have entry timestamps of at most `newest`. They can
    // therefore be deleted once the timestamp `newest` has expired.
    int64_t offset = 0;
    int64_t newest = -1;
  };
  struct OwnTimer {
    int node = 0;
    const Timer* timer = nullptr;
    // The wall-clock time at which the timer fires next, in milliseconds, or -1 if not yet
    // scheduled.
    int64_t due = -1;
  };
  // The state of the input record or punctuation that is being processed, apart from its output
  // records and store changes.
  struct RecordState {
    const RecordView* source = nullptr;
    int64_t dropped = 0;
    int64_t late = 0;
    std::vector<std::pair<int, int64_t>> old_times = {};
    absl::Status refused = {};  // The error if one of the output records cannot be written, or OK.
    bool has_held_error = false;
  };

  // Processes the next record of `source`. Returns false if the record failed, which sets
  // `failure_`.
  bool Process(Source* source);
  absl::Status CallOperators(const Source& source, const RecordView& record, int64_t time);
  // Undoes the effects of a failed record, and sends it to the dead-letter topic. Returns false if
  // the failure must stop the application.
  bool SendToDeadLetters(const RecordView& record, const absl::Status& why);
  absl::Status CheckChanges() const;
  void Begin(const RecordView* source);
  void Keep();
  void Undo();
  void AgeStores(int64_t stream_time);

  absl::Status CallNode(int node, const Item& item);
  absl::Status CallChildren(int node, const Item& item);
  // Returns the highest timestamp of the processed records. Unlike stream_time_, it is not advanced
  // by StreamsOptions::idle_time.
  int64_t TimeOfRecords() const;
  // Runs one punctuation. On an error, undoes all its effects and sets `failure_`.
  absl::Status CallPunctuation(const OwnTimer& own, int64_t time);
  // Runs a punctuation that was not triggered by an input record. Returns false if it failed.
  bool PunctuateAlone(const OwnTimer& own, int64_t time);
  bool PunctuateByRecords(int64_t time);
  void PunctuateByClock();
  void AdvanceIdleTime();

  const Program& program_;
  const int part_;
  const int32_t partition_;
  TaskInputs inputs_;
  std::vector<Changelog> changelogs_;
  std::vector<std::shared_ptr<MemoryStore>> stores_;
  std::vector<MemoryStore*> own_stores_;  // The state stores that this task's sub-topology uses.
  // The kind and types of each store in own_stores_ (see ShapeOf), keyed by store name.
  std::map<std::string, std::string> shapes_;
  std::vector<OwnTimer> timers_;
  bool reads_global_ = false;
  // Whether the task reads a topic pattern. A matching topic may then be deleted, which also
  // deletes its committed offsets and the event times in their metadata.
  bool may_lose_topics_ = false;
  bool has_time_;  // Whether any operator of this task depends on event time.

  // The event time that each operator has reached, indexed like Topology::clocks.
  std::vector<int64_t> times_;
  int64_t stream_time_ = -1;
  // The highest timestamp that CheckTime accepts without reading the wall clock again.
  int64_t latest_time_ = -1;
  // The timestamp by which new output records are sorted when the outputs of all tasks are merged.
  int64_t order_ = 0;

  absl::Status failure_;
  std::vector<FailingRecord> failing_;
  // An error that the log returned to an operator. It may be transient, so Run returns it for a
  // retry instead of storing it in failure_.
  absl::Status log_error_;
  bool is_changed_ = false;
  TaskOutputs outputs_;
  RecordState record_;
  StreamsDescription::Task description_;
};

}  // namespace eventlog::inline v1::streams_internal
