// The parts of Aggregates that do not depend on the type of the state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/event_store.h"

namespace eventlog::inline v1::event_store_internal {

// Identifies the events from which a state was computed.
struct StreamMark {
  int64_t position = kNoStream;  // of the last event
  int64_t timestamp_ms = 0;      // of that event
  // The position of the last erasure notice that the state reflects.
  int64_t last_erasure = kStartPosition;
  int64_t unsaved_events = 0;      // applied since the last snapshot
  int64_t version = kNoStream;     // of the stream; valid after a successful Load
  bool has_final_version = false;  // `version` holds until another event or erasure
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

// Like EventStore::Execute, for a handler that only reads. It also works on a follower.
absl::Status ExecuteReadOnly(const EventStore& store,
                             absl::FunctionRef<absl::Status(Command&)> handler);

// Keeps the states of the most recently used streams. A state is never copied: one caller at a time
// takes it, and puts it back. Thread-safe.
class StateCache {
 public:
  struct Entry {
    StreamMark mark = {};
    std::shared_ptr<void> state = {};
    int contended_loads = 0;  // see CommandStates::ExpectsConflict
  };

  static std::shared_ptr<StateCache> Create(std::size_t capacity);
  virtual ~StateCache() = default;
  // The state is null if it is not cached, or is in use.
  virtual Entry Take(std::string_view stream) = 0;
  virtual void Put(std::string_view stream, Entry entry) = 0;
};

// A state that was taken from a cache. It returns there, unless it has uncommitted events.
struct StateLease {
  StateLease(std::shared_ptr<StateCache> from, std::string_view name, StateCache::Entry taken)
      : cache(std::move(from)), stream(name), entry(std::move(taken)) {}
  StateLease(const StateLease&) = delete;
  StateLease& operator=(const StateLease&) = delete;
  ~StateLease() {
    if (new_events == 0) cache->Put(stream, std::move(entry));
  }

  const std::shared_ptr<StateCache> cache;
  const std::string stream;
  StateCache::Entry entry;
  std::size_t new_events = 0;  // the events of a command that were applied, or have failed to apply
};

// The aggregates that one attempt of a command has loaded. Their states receive the attempt's own
// events before those are committed. Not thread-safe.
class CommandStates {
 public:
  struct Loaded {
    std::function<absl::Status(Command&)> load_again = {};
    std::size_t applied_events = 0;          // how many of the attempt's events a load has applied
    std::shared_ptr<StateLease> lease = {};  // null, or the state with those events
  };

  // `events` are those of the attempt, and must outlive this object.
  explicit CommandStates(const std::vector<NewEvent>* events) : events_(events) {}
  static CommandStates& Of(Command& command);
  // Counts a load of the entry, and returns whether it or a recent one has followed a conflict.
  static bool ExpectsConflict(Command& command, StateCache::Entry* entry);

  // Declares that the command changes only this stream, even if it decides on no event.
  void SetTarget(std::string_view stream) { target_ = stream; }
  const std::string& target() const { return target_; }
  // The cache identifies the Aggregates. The result is valid until Clear.
  Loaded& Find(const StateCache* cache, std::string_view stream);
  // Returns the indexes of the attempt's events in this stream.
  const std::vector<std::size_t>& EventsOf(std::string_view stream);
  const NewEvent& event(std::size_t index) const { return (*events_)[index]; }

  // Applies the remaining events, and releases the states that have none.
  absl::Status ApplyAll(Command& command);
  // Makes the states cacheable. The events were committed, and the last one has this position.
  void Confirm(Store* store, int64_t position);
  void Clear() { streams_.clear(); }

 private:
  struct Stream {
    std::vector<std::size_t> events;
    std::map<const StateCache*, Loaded> loaded;
  };
  Stream& StreamOf(std::string_view name);

  const std::vector<NewEvent>* const events_;
  std::size_t indexed_events_ = 0;
  std::map<std::string, Stream, std::less<>> streams_;
  std::string target_;
};

}  // namespace eventlog::inline v1::event_store_internal
