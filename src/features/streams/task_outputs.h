// Buffers the output records of a task until they are written to the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/program.h"
#include "streams/record_sink.h"

namespace eventlog::inline v1::streams_internal {

class TaskOutputs {
 public:
  // An output record. `order` is the timestamp by which it is sorted when the outputs of all tasks
  // are merged.
  struct Output {
    int64_t order = 0;
    Result result = {};
    int headers = -1;  // index in headers_, or -1 if the record has no headers
  };

  explicit TaskOutputs(const Program& program) : program_(program) {}

  // These four implement the StreamTask methods of the same names.
  std::string* results() { return &results_; }
  absl::StatusOr<int> FindTopic(const std::string& name);
  HeadersView headers() const { return current_.view; }
  absl::Status WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work);
  // Sets the headers of the output records that are added after this call.
  void SetHeaders(HeadersView headers) { current_ = {headers}; }
  // Adds an output record. Returns InvalidArgument if it exceeds MaxResultBytes, or if it has no
  // key and its topic is compacted.
  absl::Status Add(const Result& result, int64_t order);
  void AddDeadLetter(const RecordView& record, const absl::Status& why, int64_t order);

  // Keep accepts the output produced for the current input record. Undo discards it.
  void Keep() { kept_ = {all_.size(), results_.size(), header_bytes_}; }
  void Undo();

  const std::vector<Output>& all() const { return all_; }
  // Returns an upper bound on the size of the buffered output in a log write.
  int64_t bytes() const;
  void AppendTo(const Output& output, RecordSink sink) const;
  // Discards all outputs. Called after they are written.
  void Clear();

 private:
  struct KeptHeaders {
    Headers headers = {};
    int64_t bytes = 0;  // upper bound on the encoded size of `headers`
  };
  struct CurrentHeaders {
    HeadersView view = {};
    // Index of the copy of `view` in headers_, or -1 until an output record uses these headers.
    int kept = -1;
  };
  struct Sizes {
    std::size_t outputs = 0;
    std::size_t results = 0;
    int64_t header_bytes = 0;
  };

  const PlannedTopic& TopicOf(int topic) const;
  // Buffers `result` with the current headers, and returns the bytes that it adds to a log write.
  int64_t AddOutput(const Result& result, int64_t order);

  const Program& program_;
  // Output topics that operators have chosen per record at run time. Their topic numbers follow
  // those of the topics in the plan.
  std::vector<PlannedTopic> chosen_;
  // The topic number of each entry of chosen_, keyed by topic name.
  std::map<std::string, int> numbers_;
  std::string results_;
  std::vector<Output> all_;
  std::vector<KeptHeaders> headers_;
  int64_t header_bytes_ = 0;  // total size of the headers of all buffered records
  CurrentHeaders current_;
  // The buffer sizes before the current input record, to which Undo truncates the buffers.
  Sizes kept_;
};

}  // namespace eventlog::inline v1::streams_internal
