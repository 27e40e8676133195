// Persistent key-value state of the Kafka server, stored in a compacted internal topic.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/engine.h"
#include "engine/offsets/offset_records.h"
#include "format/transactions.h"

namespace eventlog::inline v1::kafka {

using internal::kTransactionStateTopic;
// The topic that stores SCRAM credentials. It is hidden from clients, because its contents could be
// used to guess passwords.
inline constexpr std::string_view kUsersTopic = "__user_scram_credentials";

// Thread-safe. All functions block on disk I/O.
class StateTopic {
 public:
  // `topic` must satisfy IsReservedTopic. The first Put creates it.
  StateTopic(internal::Engine* engine, std::string_view topic) : engine_(engine), topic_(topic) {}

  // Calls `apply` with each key and its newest value. Fails with DataLoss (kCorruptData), or with
  // the first error that `apply` returns.
  absl::Status Load(
      absl::FunctionRef<absl::Status(std::string_view key, std::string_view value)> apply);
  // Whether another process (the leader, if this log is a replica) has written to the topic since
  // the last Load or write. Does not block.
  bool HasChanged() const;
  // Put and Remove are durable when they return OK. After an error the old value remains, unless
  // the log is poisoned: then the next open finds either the old or the new value.
  absl::Status Put(std::string_view key, std::string_view value);
  absl::Status Remove(std::string_view key);
  // Stores a value and commits group offsets atomically, even across a crash.
  absl::Status PutWith(absl::Span<const internal::OffsetCommits> commits, std::string_view key,
                       std::string_view value);

 private:
  absl::Status Write(absl::Span<const internal::OffsetCommits> commits,
                     const ProducerRecord& record);

  internal::Engine* const engine_;
  const std::string topic_;
  std::atomic<int64_t> known_end_{0};  // the topic's end offset after the last Load or write
};

}  // namespace eventlog::inline v1::kafka
