// The parts of Aggregates that do not depend on the type of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "eventlog/event_store.h"

namespace eventlog::inline v1::event_store_internal {

// Identifies the events from which a state was computed.
struct StreamMark {
  int64_t version = kNoStream;
  int64_t timestamp_ms = 0;  // of the event at `version`
  // The position of the last erasure notice that the state reflects.
  int64_t last_erasure = kStartPosition;
  int64_t unsaved_events = 0;  // applied since the last snapshot
};

// Brings a state up to date. Its functions work on that state.
struct StateFolder {
  int64_t snapshot_every = 0;
  std::string_view snapshot_format = {};
  std::function<void()> reset = {};  // to the state of an empty stream
  std::function<absl::Status(const EventView&)> apply = {};
  // Null if the state has no Serde. Returns nullopt if the bytes would not restore the state.
  std::function<std::optional<std::string>()> serialize = {};
  std::function<bool(std::string_view)> deserialize = {};  // false: the state is unchanged

  // Continues from `mark` if that is still valid, and otherwise from a snapshot or the start.
  // Applies the later events. `mark` describes the state afterwards, even after an error.
  absl::Status Load(const EventStore& store, Command& command, std::string_view stream,
                    StreamMark* mark) const;
};

// Keeps the states of the most recently used streams. A state is never copied: one caller at a time
// takes it, and puts it back. Thread-safe.
class StateCache {
 public:
  struct Entry {
    StreamMark mark = {};
    std::shared_ptr<void> state = {};
  };

  static std::shared_ptr<StateCache> Create(std::size_t capacity);
  virtual ~StateCache() = default;
  // The state is null if it is not cached, or is in use.
  virtual Entry Take(std::string_view stream) = 0;
  virtual void Put(std::string_view stream, Entry entry) = 0;
};

}  // namespace eventlog::inline v1::event_store_internal
