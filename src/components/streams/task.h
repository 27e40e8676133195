// One part of a program for one partition: its position, its stores, and what it has done since the
// last write.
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
#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/memory_store.h"
#include "streams/program.h"
#include "streams/task_inputs.h"
#include "streams/task_outputs.h"

namespace eventlog::inline v1::streams_internal {

// How far a pass over all tasks may go.
struct Limits {
  int64_t time = 0;          // no record that is later, by its timestamp
  bool may_be_idle = false;  // nothing before this task has records, so time may go on without
};

using OffsetsByPartition = std::map<TopicPartition, TopicPartitionOffset>;

// One thread at a time uses it. After an error it must not be used any more, unless it is said.
class Task final : public StreamTask {
 public:
  Task(const Program& program, int part, int32_t partition);

  // Opens what it reads.
  absl::Status Open();
  // Reads what is new in the changelogs, up to their end.
  absl::Status Restore();
  // Takes over the position and the times of the last write.
  void SetPosition(const OffsetsByPartition& committed);
  TaskInputs& inputs() { return inputs_; }
  const TaskInputs& inputs() const { return inputs_; }

  // Processes what there is, within the limits, or up to a failure. What was written before one of
  // these records is there: whoever read it before looks again.
  absl::Status Run(const Limits& limits);
  // The error of a record or a function in the last Run, which stops the program. What was done
  // before can still be written.
  const absl::Status& failure() const { return failure_; }

  // What there is to write since the last Committed.
  bool is_changed() const { return is_changed_; }
  int64_t bytes() const;
  const TaskOutputs& outputs() const { return outputs_; }
  void AppendChanges(WriteBatch* batch) const;
  std::vector<TopicPartitionOffset> Offsets() const;
  void Committed();
  // Deletes the beginning of changelogs when all entries there are gone.
  void DeleteExpired();

  // When a function waits for the clock. Infinite: none does.
  absl::Time NextPunctuation() const;

  int part() const { return part_; }
  int32_t partition() const { return partition_; }
  const std::vector<std::shared_ptr<MemoryStore>>& stores() const { return stores_; }  // by number
  // All but the lag.
  StreamsDescription::Task Describe() const;

  // --- for the operators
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
  bool HasRoomFor(int store, int64_t time) override;
  const RecordView* source() const override { return record_.source; }

 private:
  using Source = TaskInputs::Source;
  struct Changelog {
    MemoryStore* store = nullptr;
    Topic topic = {};
    Consumer consumer = {};
    // All records before this offset have entries up to this time.
    int64_t offset = 0;
    int64_t newest = -1;
  };
  struct OwnTimer {
    int node = 0;
    const Timer* timer = nullptr;
    int64_t due = -1;  // by the clock, in milliseconds. −1: not known
  };
  // What the current record, or punctuation, has done besides results and the changes of stores.
  struct RecordState {
    const RecordView* source = nullptr;
    int64_t dropped = 0;
    int64_t late = 0;
    std::vector<std::pair<int, int64_t>> old_times = {};
    absl::Status refused = {};  // why a result cannot be written
    int releasing = -1;         // the store whose held results it has told. −1: none
    bool has_held_error = false;
    int64_t bytes_before = 0;  // of the task. Only where it has timers
    int full_store = -1;       // that had more results due than a write has room for. −1: none
    int64_t full_time = 0;
  };

  // False: its results need a write of their own, so it waits for the next pass; or `failure_` says
  // why the program stops.
  bool Process(Source* source);
  // Undoes the record, and tells a part of the results that had no room. False: none waits.
  bool TellHeldResults();
  absl::Status CallOperators(const Source& source, const RecordView& record, int64_t time);
  // Undoes a record that has failed, and makes it a dead letter. False as above.
  bool SetAside(const RecordView& record, const absl::Status& why);
  // Whether the results fit into the next write. An error if they fit into none.
  absl::StatusOr<bool> Fits() const;
  absl::Status CheckChanges() const;
  void Begin(const RecordView* source);
  void Keep();
  void Undo();
  void AgeStores(int64_t stream_time);

  absl::Status CallNode(int node, const Item& item);
  absl::Status CallChildren(int node, const Item& item);
  // The highest, without what idle_time adds.
  int64_t TimeOfRecords() const;
  // One function that time calls. After an error all is undone, and `failure_` is set.
  absl::Status CallPunctuation(const OwnTimer& own, int64_t time);
  // Without a record. False as in Process.
  bool PunctuateAlone(const OwnTimer& own, int64_t time);
  bool PunctuateByRecords(int64_t time);
  void PunctuateByClock();
  void GoOnWithoutRecords();

  const Program& program_;
  const int part_;
  const int32_t partition_;
  TaskInputs inputs_;
  std::vector<Changelog> changelogs_;
  std::vector<std::shared_ptr<MemoryStore>> stores_;
  std::vector<MemoryStore*> own_stores_;       // those of this part
  std::map<std::string, std::string> shapes_;  // of these, by name
  std::vector<OwnTimer> timers_;
  bool reads_global_ = false;
  bool may_lose_topics_ = false;  // a pattern names them, and offsets go with their topic
  bool has_time_;                 // one of its operators goes by the time of records

  std::vector<int64_t> times_;  // by clock
  int64_t stream_time_ = -1;
  int64_t latest_time_ = -1;  // that a record may have
  int64_t order_ = 0;         // of the current outputs

  absl::Status failure_;
  absl::Status log_error_;  // that an operator has met. It may pass, so Run returns it
  bool is_changed_ = false;
  bool takes_all_ = false;  // HasRoomFor refuses nothing
  TaskOutputs outputs_;
  RecordState record_;
  StreamsDescription::Task description_;
};

}  // namespace eventlog::inline v1::streams_internal
