// The records that a task has made for topics since the last write.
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

namespace eventlog::inline v1::streams_internal {

class TaskOutputs {
 public:
  // A result, with the time in the order of which the tasks have produced theirs.
  struct Output {
    int64_t order = 0;
    Result result = {};
    int headers = -1;  // −1: none
  };

  explicit TaskOutputs(const Program& program) : program_(program) {}

  // These four are as in StreamTask.
  std::string* results() { return &results_; }
  absl::StatusOr<int> FindTopic(const std::string& name);
  HeadersView headers() const { return current_.view; }
  absl::Status WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work);
  // The results from now on have these.
  void SetHeaders(HeadersView headers) { current_ = {headers}; }
  // InvalidArgument: its topic cannot take it.
  absl::Status Add(const Result& result, int64_t order);
  void AddDeadLetter(const RecordView& record, const absl::Status& why, int64_t order);

  // The record that made the last ones is done, or has failed.
  void Keep() { kept_ = {all_.size(), results_.size(), header_bytes_}; }
  void Undo();

  const std::vector<Output>& all() const { return all_; }
  int64_t bytes() const;  // in a write
  void AppendTo(const Output& output, WriteBatch* batch) const;
  // After the write.
  void Clear();

 private:
  struct KeptHeaders {
    Headers headers = {};
    int64_t bytes = 0;  // that they take in a record
  };
  struct CurrentHeaders {
    HeadersView view = {};
    int kept = -1;  // their place in headers_. −1: no result has them yet
  };
  struct Sizes {
    std::size_t outputs = 0;
    std::size_t results = 0;
    int64_t header_bytes = 0;
  };

  const PlannedTopic& TopicOf(int topic) const;
  // Returns what the result takes in a write.
  int64_t AddOutput(const Result& result, int64_t order);

  const Program& program_;
  std::vector<PlannedTopic> chosen_;    // by records. Their numbers follow those of the plan
  std::map<std::string, int> numbers_;  // of these
  std::string results_;
  std::vector<Output> all_;
  std::vector<KeptHeaders> headers_;
  int64_t header_bytes_ = 0;  // of all outputs together
  CurrentHeaders current_;
  Sizes kept_;  // before the current record
};

}  // namespace eventlog::inline v1::streams_internal
