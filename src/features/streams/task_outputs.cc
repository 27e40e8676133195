#include "streams/task_outputs.h"

#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "eventlog/dead_letter.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Special topic number for the dead-letter topic.
constexpr int kDeadLetters = -1;

}  // namespace

absl::StatusOr<int> TaskOutputs::FindTopic(const std::string& name) {
  if (const auto known = numbers_.find(name); known != numbers_.end()) return known->second;
  if (IsOwnTopic(name, program_.options.application_id)) {
    return internal::MakeError(
        ErrorReason::kReservedTopic,
        fmt::format("cannot write output to the topic {}: the name is reserved for the "
                    "application's changelog and repartition topics",
                    name));
  }
  EVENTLOG_ASSIGN_OR_RETURN(PlannedTopic topic, streams_internal::FindTopic(program_.log, name));
  const auto number = static_cast<int>(program_.plan.topics.size() + chosen_.size());
  chosen_.push_back(std::move(topic));
  return numbers_[name] = number;
}

const PlannedTopic& TaskOutputs::TopicOf(int topic) const {
  if (topic == kDeadLetters) return program_.plan.dead_letters;
  const auto number = static_cast<std::size_t>(topic);
  const std::vector<PlannedTopic>& planned = program_.plan.topics;
  return number < planned.size() ? planned[number] : chosen_[number - planned.size()];
}

absl::Status TaskOutputs::WithHeaders(HeadersView headers, absl::FunctionRef<absl::Status()> work) {
  const CurrentHeaders before = std::exchange(current_, {headers});
  absl::Status status = work();
  current_ = before;
  return status;
}

absl::Status TaskOutputs::Add(const Result& result, int64_t order) {
  const PlannedTopic& topic = TopicOf(result.topic);
  const int64_t bytes = AddOutput(result, order);
  if (const int64_t most = MaxResultBytes(program_.log_options); bytes > most) {
    return absl::InvalidArgumentError(
        fmt::format("an output record for the topic {} needs {} bytes, but "
                    "LogOptions::max_record_bytes allows {}",
                    topic.name, bytes, most));
  }
  if (result.has_key || !topic.needs_key) return absl::OkStatus();
  return absl::InvalidArgumentError(fmt::format(
      "an output record for the topic {} has no key, but the topic is compacted and requires one",
      topic.name));
}

void TaskOutputs::AddDeadLetter(const RecordView& record, const absl::Status& why, int64_t order) {
  const std::string_view message = internal::ToStd(why.message());
  DeadLetter letter(record, program_.options.application_id, 1, message);
  letter.Add("__streams.errors.exception", absl::StatusCodeToString(why.code()));
  letter.Add("__streams.errors.message", message);
  letter.Add("__streams.errors.topic", record.topic());
  letter.Add("__streams.errors.partition", std::to_string(record.partition()));
  letter.Add("__streams.errors.offset", std::to_string(record.offset()));
  const Result result = {.topic = kDeadLetters,
                         .timestamp = absl::ToUnixMillis(record.timestamp()),
                         .key_begin = results_.size(),
                         .value_begin = results_.size() + record.key().size(),
                         .end = results_.size() + record.key().size() + record.value().size(),
                         .has_key = record.has_key(),
                         .has_value = !record.is_tombstone()};
  results_.append(record.key()).append(record.value());
  SetHeaders(letter.record().headers);
  AddOutput(result, order);
  SetHeaders({});
}

int64_t TaskOutputs::AddOutput(const Result& result, int64_t order) {
  if (current_.kept < 0 && !current_.view.empty()) {
    current_.kept = static_cast<int>(headers_.size());
    headers_.push_back({Headers(current_.view), WriteBytesOf(current_.view)});
  }
  all_.push_back({.order = order, .result = result, .headers = current_.kept});
  const int64_t header_bytes =
      current_.kept < 0 ? 0 : headers_[static_cast<std::size_t>(current_.kept)].bytes;
  header_bytes_ += header_bytes;
  return static_cast<int64_t>(result.end - result.key_begin) + kRecordBytes + header_bytes;
}

void TaskOutputs::Undo() {
  all_.resize(kept_.outputs);
  results_.resize(kept_.results);
  header_bytes_ = kept_.header_bytes;
}

int64_t TaskOutputs::bytes() const {
  return static_cast<int64_t>(results_.size()) + header_bytes_ +
         kRecordBytes * static_cast<int64_t>(all_.size());
}

void TaskOutputs::AppendTo(const Output& output, RecordSink sink) const {
  const Result& result = output.result;
  const std::string_view bytes = results_;
  const std::string_view key =
      bytes.substr(result.key_begin, result.value_begin - result.key_begin);
  ProducerRecord record;
  if (result.has_key) record.key = key;
  if (result.has_value) {
    record.value = bytes.substr(result.value_begin, result.end - result.value_begin);
  }
  if (result.timestamp >= 0) record.timestamp = absl::FromUnixMillis(result.timestamp);
  if (output.headers >= 0) {
    record.headers = headers_[static_cast<std::size_t>(output.headers)].headers.view();
  }
  const Topic& topic = TopicOf(result.topic).topic;
  if (result.has_key && result.window_bytes > 0) {
    record.partition =
        PartitionForKey(key.substr(0, key.size() - result.window_bytes), topic.partitions());
  }
  sink(topic, record);
}

void TaskOutputs::Clear() {
  results_.clear();
  all_.clear();
  headers_.clear();
  header_bytes_ = 0;
  current_ = {};
  kept_ = {};
}

}  // namespace eventlog::inline v1::streams_internal
