// Typed events and aggregates for an EventStore. Link with eventlog::event_store.
//
// An event is a struct with a Serde (unless it has no members) and a name:
//   static constexpr std::string_view kType = "Deposited";
// These members are optional:
//   std::vector<std::string> Tags() const;
//   static constexpr int32_t kVersion = 2;        // default 1
//   using Previous = DepositedV1;                 // an event with another kType or kVersion
//   static Deposited Upcast(const DepositedV1&);  // required with Previous; may return a StatusOr
//
// After a rename, queries by type must list both the old and the new kType.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "eventlog/event_store.h"
#include "eventlog/internal/deep_copy.h"
#include "eventlog/internal/state_folder.h"
#include "eventlog/internal/typed_events.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1 {

// Encodes an event, or a std::variant of events, and decodes it as a check. If that fails, or the
// result is unequal by operator==, or without that operator has lost a member, an append of the
// event fails with InvalidArgument. A lost member is detected only in a plain struct: an aggregate
// of up to 20 members, without base classes or arrays. Thread-safe. Does not block.
template <typename E>
[[nodiscard]] NewEvent EncodeEvent(std::string_view stream, const E& event) {
  if constexpr (requires { std::variant_size<E>::value; }) {
    return std::visit([stream](const auto& held) { return EncodeEvent(stream, held); }, event);
  } else {
    static_assert(Serializable<E> || std::is_empty_v<E>, "the event has no Serde");
    NewEvent encoded = {.stream = std::string(stream),
                        .type = std::string(E::kType),
                        .schema_version = event_store_internal::SchemaVersionOf<E>()};
    if constexpr (Serializable<E>) {
      encoded.data = ToBytes(event);
      encoded.encoding_error = event_store_internal::Verify(event, encoded);
    }
    event_store_internal::AddFormerTypes<E>(&encoded.former_types);
    // Detected on a mutable event, so that a Tags() without const is an error and not ignored.
    if constexpr (requires(E any) { any.Tags(); }) encoded.tags = event.Tags();
    return encoded;
  }
}

// Decodes an event as E, which is an event or a std::variant of events, and upcasts old versions.
// InvalidArgument: the type or its version is unknown, or the data is malformed; ActualOffset is
// the position. Thread-safe. Does not block.
template <typename E>
[[nodiscard]] absl::StatusOr<E> DecodeEvent(const EventView& event) {
  return event_store_internal::Decoder<E>::Decode(event);
}

// Decodes an event as State::Event, which is a std::variant of events, and passes it to the
// overload of state->Apply for its type. Errors as DecodeEvent.
template <typename State>
[[nodiscard]] absl::Status ApplyEvent(const EventView& event, State* state) {
  return event_store_internal::DecodeAndApply(event, state);
}

// Options of Aggregates.
struct AggregateOptions {
  // A load that has applied at least this many events saves a snapshot. The state needs a Serde.
  // A snapshot is saved only if it passes the check that EncodeEvent makes for an event.
  // 0: snapshots are neither saved nor read. Default 0; 0 or more.
  int64_t snapshot_every = 0;
  // Names the state's type and meaning, such as "Account/1". Snapshots with another name are
  // ignored, so change it whenever the members or Apply change. Required with snapshot_every.
  std::string snapshot_format = {};
  // How many states of recently used streams are kept in memory, so that a command applies only
  // the events that were appended since. Default 1000; 0 or more.
  std::size_t cached_states = 1000;
  // True: a load skips events whose type State::Event lacks. Default false: it fails. An unknown
  // version of a known type is always an error.
  bool skip_unknown_types = false;
  // False: Execute accepts an event that decodes to a different one, for a Serde that rounds on
  // purpose. Default true: it fails with InvalidArgument, as EncodeEvent describes.
  bool verify_events = true;
};

// Options of Aggregates::Execute.
struct CommandOptions {
  // The metadata of each new event, such as a kCorrelationId or the result of CausedBy.
  Headers metadata = {};
  // The command fails with Aborted (kConflict), and is not retried, unless the stream has this
  // version. ActualOffset is the actual version. Not set: not checked.
  std::optional<int64_t> expected_version = {};
};

// Loads and changes the aggregates of one type, each of which is a stream. State is as for
// ApplyEvent, and its default value is the state of an empty stream. Thread-safe. Copies share the
// cache of states, so create one object and keep it. Methods fail and block like
// EventStore::Execute, and also return the errors of DecodeEvent.
//
// A command changes a cached state in place, unless the state is trivially copyable, so the state
// is loaded again if the command fails to commit. While commands conflict, a state that consists of
// numbers, times, standard containers and plain structs is copied instead. An erasure empties the
// cache.
template <typename State>
class Aggregates {
 public:
  // The events to append, or the error that rejects the command.
  using Decision = absl::StatusOr<std::vector<typename State::Event>>;

  // Does not block. The other methods report invalid options.
  explicit Aggregates(EventStore store, AggregateOptions options = {})
      : store_(std::move(store)),
        options_(std::move(options)),
        cache_(event_store_internal::StateCache::Create(options_.cached_states)) {}

  // Returns the current state, from the cache if possible. `version`, if given, receives the
  // stream's version or kNoStream. The state never changes while you hold the pointer, and returns
  // to the cache when you release it. Until then, other callers must load the stream again.
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const State>> Get(std::string_view stream,
                                                                 int64_t* version = nullptr) const {
    return ReadOnly([&](Command& command) { return Get(command, stream, version); });
  }

  // Like the above, as a Command::Read. The state includes the events that the command has appended
  // to the stream, but `version` does not. The command must belong to the same store.
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const State>> Get(Command& command,
                                                                 std::string_view stream,
                                                                 int64_t* version = nullptr) const {
    Loaded& loaded = Register(command, stream);
    std::shared_ptr<Lease> lease = std::move(loaded.lease);
    if (lease.use_count() != 1) {  // there is none, or the caller holds it, and it must not change
      auto taken = Take(command, stream);
      if (!taken.ok()) return std::move(taken).status();
      lease = *std::move(taken);
    }
    State* const state = &**static_cast<std::optional<State>*>(lease->entry.state.get());
    absl::Status applied = ApplyNewEvents(command, stream, state, &lease->new_events);
    if (!applied.ok()) return applied;
    loaded.applied_events = lease->new_events;
    loaded.lease = lease;
    if (version != nullptr) *version = lease->entry.mark.version;
    return std::shared_ptr<const State>(lease, state);
  }

  // Like Get, but returns a state of your own. Uses the cache only if State is trivially copyable.
  [[nodiscard]] absl::StatusOr<State> Load(std::string_view stream,
                                           int64_t* version = nullptr) const {
    return ReadOnly([&](Command& command) { return Load(command, stream, version); });
  }

  // Like the above, as for Get. The command must belong to the same store.
  [[nodiscard]] absl::StatusOr<State> Load(Command& command, std::string_view stream,
                                           int64_t* version = nullptr) const {
    // No trait tells whether other states can be copied, or whether copies are independent.
    if constexpr (std::is_trivially_copy_constructible_v<State>) {
      const auto cached = Get(command, stream, version);
      if (!cached.ok()) return cached.status();
      return **cached;
    } else {
      std::optional<State> state = State{};
      event_store_internal::StreamMark mark;
      absl::Status status = Fold(command, stream, &state, &mark);
      if (!status.ok()) return status;
      Loaded& loaded = Register(command, stream);
      std::size_t applied = 0;
      status = ApplyNewEvents(command, stream, &*state, &applied);
      if (!status.ok()) return status;
      loaded.applied_events = applied;
      if (version != nullptr) *version = mark.version;
      return *std::move(state);
    }
  }

  // Returns the state after the events up to `position`, without those that are erased by now. Uses
  // neither the cache nor snapshots. OutOfRange (kLogTruncated): a restore discarded the position.
  [[nodiscard]] absl::StatusOr<State> LoadAt(std::string_view stream, int64_t position) const {
    EventPage none;
    absl::Status valid = store_.Read({}, {.after = position, .before = 0}, &none);
    if (!valid.ok()) return valid;
    return LoadUntil(stream, [&](const EventView& event) { return event.position() > position; });
  }

  // Like the above, for the events before the first one whose timestamp is later than `time`.
  [[nodiscard]] absl::StatusOr<State> LoadAt(std::string_view stream, absl::Time time) const {
    return LoadUntil(stream, [&](const EventView& event) { return event.timestamp() > time; });
  }

  // EventStore::Execute for one aggregate: gets it, applies the events that `decide` returns, and
  // appends them. If Apply throws, the exception propagates and nothing is stored.
  [[nodiscard]] absl::StatusOr<CommitResult> Execute(
      std::string_view stream, std::string_view command_id,
      absl::FunctionRef<Decision(const State&)> decide, const CommandOptions& options = {}) const {
    return store_.Execute(command_id, [&](Command& command) {
      event_store_internal::CommandStates::Of(command).SetTarget(stream);
      int64_t version = kNoStream;
      const auto state = Get(command, stream, &version);
      if (!state.ok()) return state.status();
      absl::Status status = event_store_internal::CheckStreamVersion(
          stream, version, options.expected_version.value_or(kAnyVersion));
      if (!status.ok()) return status;
      const Decision decision = decide(**state);
      if (!decision.ok()) return decision.status();
      for (const auto& event : *decision) {
        NewEvent encoded = EncodeEvent(stream, event);
        if (!options_.verify_events) encoded.encoding_error = absl::OkStatus();
        encoded.metadata = options.metadata;
        command.Append(std::move(encoded));
      }
      return status;
    });
  }

 private:
  using Lease = event_store_internal::StateLease;
  using Loaded = event_store_internal::CommandStates::Loaded;

  // Returns the result of a command that only reads.
  template <typename Read>
  std::invoke_result_t<Read, Command&> ReadOnly(Read read) const {
    std::invoke_result_t<Read, Command&> result;
    absl::Status executed = event_store_internal::ExecuteReadOnly(store_, [&](Command& command) {
      result = read(command);
      return result.status();
    });
    if (!executed.ok()) return executed;
    return result;
  }

  // Makes the command apply its events in this stream before it commits them.
  Loaded& Register(Command& command, std::string_view stream) const {
    Loaded& loaded = event_store_internal::CommandStates::Of(command).Find(cache_.get(), stream);
    if (loaded.load_again == nullptr) {
      loaded.load_again = [self = *this, name = std::string(stream)](Command& same) {
        return self.Get(same, name).status();
      };
    }
    return loaded;
  }

  // Returns the state of the stored events.
  absl::StatusOr<std::shared_ptr<Lease>> Take(Command& command, std::string_view stream) const {
    event_store_internal::StateCache::Entry entry = cache_->Take(stream);
    if (entry.state == nullptr) entry.state = std::make_shared<std::optional<State>>(State{});
    auto* const state = static_cast<std::optional<State>*>(entry.state.get());
    absl::Status folded = Fold(command, stream, state, &entry.mark);
    auto lease = std::make_shared<Lease>(cache_, stream, std::move(entry));
    if (!folded.ok()) return folded;
    // A command that fails to commit loses its state, so leave a copy if that is cheap or likely.
    constexpr bool kIsCheap = std::is_trivially_copy_constructible_v<State>;
    if constexpr (kIsCheap || serde_internal::HasDeepCopy<State>()) {
      if (kIsCheap ||
          event_store_internal::CommandStates::ExpectsConflict(command, &lease->entry)) {
        event_store_internal::StateCache::Entry copy = lease->entry;
        copy.state = std::make_shared<std::optional<State>>(**state);
        cache_->Put(stream, std::move(copy));
      }
    }
    return lease;
  }

  // Applies the command's events in the stream, except for the first `*count`. Counts each event
  // first, because an Apply that throws may have changed the state.
  absl::Status ApplyNewEvents(Command& command, std::string_view stream, State* state,
                              std::size_t* count) const {
    auto& states = event_store_internal::CommandStates::Of(command);
    absl::Status status;
    for (const auto& indexes = states.EventsOf(stream); status.ok() && *count < indexes.size();) {
      const NewEvent& event = states.event(indexes[(*count)++]);
      status = event.encoding_error.ok() ? Apply(event, state) : event.encoding_error;
    }
    return status;
  }

  template <typename Source>
  absl::Status Apply(const Source& event, State* state) const {
    const typename State::Event* const events = nullptr;
    if (options_.skip_unknown_types &&
        !event_store_internal::KnowsType(events, event_store_internal::DataIn(event).type)) {
      return absl::OkStatus();
    }
    return event_store_internal::DecodeAndApply(event, state);
  }

  absl::Status Fold(Command& command, std::string_view stream, std::optional<State>* state,
                    event_store_internal::StreamMark* mark) const {
    event_store_internal::StateFolder folder = {
        options_.snapshot_every, options_.snapshot_format, [state] { state->emplace(State{}); },
        [this, state](const EventView& event) { return Apply(event, &**state); }};
    if constexpr (Serializable<State>) {
      folder.serialize = [state]() -> std::optional<std::string> {
        std::string bytes = ToBytes(**state);
        const absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
        if (!restored.ok() || !serde_internal::IsReadAsWritten(**state, *restored)) {
          return std::nullopt;
        }
        return bytes;
      };
      folder.deserialize = [state](std::string_view bytes) {
        absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
        if (restored.ok()) state->emplace(*std::move(restored));
        return restored.ok();
      };
    }
    return folder.Load(store_, command, stream, mark);
  }

  absl::StatusOr<State> LoadUntil(std::string_view stream,
                                  absl::FunctionRef<bool(const EventView&)> is_later) const {
    return ReadOnly([&](Command& command) -> absl::StatusOr<State> {
      State state{};
      bool has_ended = false;
      absl::Status read =
          command.Read({{.stream = std::string(stream)}}, [&](const EventView& event) {
            has_ended = is_later(event);
            return has_ended ? absl::CancelledError() : Apply(event, &state);
          });
      if (!read.ok() && !has_ended) return read;
      return state;
    });
  }

  EventStore store_;
  AggregateOptions options_;
  std::shared_ptr<event_store_internal::StateCache> cache_;
};

}  // namespace eventlog::inline v1
