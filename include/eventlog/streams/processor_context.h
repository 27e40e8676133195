// The context that is passed to the functions of KStream::Process and KStream::ProcessValues.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1 {

// The notion of time that triggers a punctuation.
enum class PunctuationType {
  kStreamTime,     // record time: advances only with records, and is the same in a replay
  kWallClockTime,  // the log's clock
};

// The schedule of a periodic function.
struct Punctuation {
  absl::Duration interval = {};                         // 1 ms or more
  PunctuationType type = PunctuationType::kStreamTime;  // default: stream time
};

// Overrides for a forwarded record. Unset fields are inherited from the record being processed.
struct ForwardOptions {
  // Rounded down to the millisecond. An invalid time fails as it would for an input record.
  std::optional<absl::Time> timestamp = {};
  // Replaces all headers.
  std::optional<HeadersView> headers = {};
};

// Information about the current call. Valid until the function returns, and only on its thread.
class ProcessingContext {
 public:
  // The time of the record, or of the punctuation.
  absl::Time timestamp() const { return absl::FromUnixMillis(timestamp_); }
  // The record's headers, as modified by upstream operators. Empty in a punctuation.
  HeadersView headers() const { return task_->headers(); }
  // The original record from the input topic, with its offset. Null in a punctuation.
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

// Receives the output of a KStream::Process function.
template <typename KOut, typename VOut>
class ProcessorContext : public ProcessingContext {
 public:
  // Forwards a record to the downstream operators. Propagate any error that it returns.
  [[nodiscard]] absl::Status Forward(const KOut& key, const VOut& value,
                                     const ForwardOptions& options = {}) {
    return Tell(&key, &value, options);
  }
  // Forwards a deletion of the key.
  [[nodiscard]] absl::Status Forward(const KOut& key, std::nullopt_t,
                                     const ForwardOptions& options = {})
    requires(!std::convertible_to<std::nullopt_t, VOut>)
  {
    return Tell(&key, nullptr, options);
  }

 private:
  template <typename, typename>
  friend class KStream;
  ProcessorContext(streams_internal::StreamTask* task, streams_internal::Next next,
                   const streams_internal::Item& item)
      : ProcessingContext(task, next, item) {}
};

// Receives the output of a KStream::ProcessValues function.
template <typename VOut>
class FixedKeyProcessorContext : public ProcessingContext {
 public:
  // Forwards a value downstream, with the record's key. Propagate any error that it returns.
  [[nodiscard]] absl::Status Forward(const VOut& value, const ForwardOptions& options = {}) {
    return Tell(key_, &value, options);
  }
  // Forwards a deletion of the key.
  [[nodiscard]] absl::Status Forward(std::nullopt_t, const ForwardOptions& options = {})
    requires(!std::convertible_to<std::nullopt_t, VOut>)
  {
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
