// What the functions of KStream::Process and KStream::ProcessValues are given, besides stores.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1 {

// Which time calls a function.
enum class PunctuationType {
  kStreamTime,     // that of the records: stands still when none come, and is the same in a replay
  kWallClockTime,  // the log's clock
};

// How often, and by which time.
struct Punctuation {
  absl::Duration interval = {};                         // 1 ms or more
  PunctuationType type = PunctuationType::kStreamTime;  // default: by the records
};

// What a result has of its own. What is not set is as in the record that is being processed.
struct ForwardOptions {
  // Rounded down to the millisecond. The result fails as a record with that time would.
  std::optional<absl::Time> timestamp = {};
  // In place of all others.
  std::optional<HeadersView> headers = {};
};

// What a function knows of its call. Valid until it returns, and only on its thread.
class ProcessingContext {
 public:
  // The time of the record, or of the punctuation.
  absl::Time timestamp() const { return absl::FromUnixMillis(timestamp_); }
  // The headers of the record, as the operators before have left them. None in a punctuation.
  HeadersView headers() const { return task_->headers(); }
  // The record from the topic, with its offset. Null in a punctuation.
  const RecordView* source() const { return task_->source(); }

 protected:
  ProcessingContext(streams_internal::StreamTask* task, streams_internal::Next next,
                    const streams_internal::Item& item)
      : task_(task), next_(next), timestamp_(item.timestamp) {}
  absl::Status Tell(const void* key, const void* value, const ForwardOptions& options) const;

 private:
  template <typename, typename>
  friend class KStream;
  streams_internal::StreamTask* task_;
  streams_internal::Next next_;
  int64_t timestamp_;
};

// Takes the output of a function of KStream::Process.
template <typename KOut, typename VOut>
class ProcessorContext : public ProcessingContext {
 public:
  // Hands a record to the next operators. Return its error.
  [[nodiscard]] absl::Status Forward(const KOut& key, const VOut& value,
                                     const ForwardOptions& options = {}) {
    return Tell(&key, &value, options);
  }
  // Forwards a deletion of the key.
  [[nodiscard]] absl::Status Forward(
      const KOut& key, std::nullopt_t,
      const ForwardOptions& options = {}) requires(!std::convertible_to<std::nullopt_t, VOut>) {
    return Tell(&key, nullptr, options);
  }

 private:
  template <typename, typename>
  friend class KStream;
  ProcessorContext(streams_internal::StreamTask* task, streams_internal::Next next,
                   const streams_internal::Item& item)
      : ProcessingContext(task, next, item) {}
};

// Takes the output of a function of KStream::ProcessValues.
template <typename VOut>
class FixedKeyProcessorContext : public ProcessingContext {
 public:
  // Hands a value to the next operators, with the key of the record. Return its error.
  [[nodiscard]] absl::Status Forward(const VOut& value, const ForwardOptions& options = {}) {
    return Tell(key_, &value, options);
  }
  // Forwards a deletion of the key.
  [[nodiscard]] absl::Status Forward(std::nullopt_t, const ForwardOptions& options = {}) requires(
      !std::convertible_to<std::nullopt_t, VOut>) {
    return Tell(key_, nullptr, options);
  }

 private:
  template <typename, typename>
  friend class KStream;
  FixedKeyProcessorContext(streams_internal::StreamTask* task, streams_internal::Next next,
                           const streams_internal::Item& item)
      : ProcessingContext(task, next, item), key_(item.key) {}
  const void* key_;
};

}  // namespace eventlog::inline v1
