// Typed events and aggregates for an EventStore. Link with eventlog::event_store.
//
// An event is a struct with a Serde (unless it has no members) and a name:
//   static constexpr std::string_view kType = "Deposited";
// These members are optional:
//   std::vector<std::string> Tags() const;
//   static constexpr int32_t kVersion = 2;        // default 1
//   using Previous = DepositedV1;                 // an event with another kType or kVersion
//   static Deposited Upcast(const DepositedV1&);  // required with Previous; may return a StatusOr
#pragma once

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
#include "eventlog/internal/state_folder.h"
#include "eventlog/internal/typed_events.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1 {

// Encodes an event, or a std::variant of events. Thread-safe. Does not block.
template <typename E>
[[nodiscard]] NewEvent EncodeEvent(std::string_view stream, const E& event) {
  if constexpr (requires { std::variant_size<E>::value; }) {
    return std::visit([stream](const auto& held) { return EncodeEvent(stream, held); }, event);
  } else {
    static_assert(Serializable<E> || std::is_empty_v<E>, "the event has no Serde");
    NewEvent encoded = {.stream = std::string(stream),
                        .type = std::string(E::kType),
                        .schema_version = event_store_internal::SchemaVersionOf<E>()};
    if constexpr (Serializable<E>) encoded.data = ToBytes(event);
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
  auto decoded = DecodeEvent<typename State::Event>(event);
  if (!decoded.ok()) return std::move(decoded).status();
  std::visit([state](auto& held) { state->Apply(std::move(held)); }, *decoded);
  return absl::OkStatus();
}

// Options of Aggregates.
struct AggregateOptions {
  // A load that has applied at least this many events saves a snapshot. The state needs a Serde.
  // If it has operator==, a snapshot is saved only if it decodes to an equal state.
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
  // True: Execute fails with InvalidArgument unless each new event decodes to an equal one, which
  // detects a member that its Serde omits. Events with members need operator==. Default false.
  bool verify_events = false;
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

  // Like the above, as a Command::Read. The command must belong to the same store.
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const State>> Get(Command& command,
                                                                 std::string_view stream,
                                                                 int64_t* version = nullptr) const {
    event_store_internal::StateCache::Entry entry = cache_->Take(stream);
    if (entry.state == nullptr) entry.state = std::make_shared<std::optional<State>>(State{});
    auto* const state = static_cast<std::optional<State>*>(entry.state.get());
    const absl::Status folded = Fold(command, stream, state, &entry.mark, version);
    std::shared_ptr<const State> taken(
        &**state, [cache = cache_, name = std::string(stream), held = std::move(entry)](
                      const State* /*state*/) mutable { cache->Put(name, std::move(held)); });
    if (!folded.ok()) return folded;
    return taken;
  }

  // Like Get, but returns a state of your own. Uses the cache only if State is trivially copyable.
  [[nodiscard]] absl::StatusOr<State> Load(std::string_view stream,
                                           int64_t* version = nullptr) const {
    return ReadOnly([&](Command& command) { return Load(command, stream, version); });
  }

  // Like the above, as a Command::Read. The command must belong to the same store.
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
      absl::Status folded = Fold(command, stream, &state, &mark, version);
      if (!folded.ok()) return folded;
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

  // EventStore::Execute for one aggregate: gets it, and appends the events that `decide` returns.
  [[nodiscard]] absl::StatusOr<CommitResult> Execute(
      std::string_view stream, std::string_view command_id,
      absl::FunctionRef<Decision(const State&)> decide, const CommandOptions& options = {}) const {
    return store_.Execute(command_id, [&](Command& command) {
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
        if (options_.verify_events) status.Update(event_store_internal::Verify(event, encoded));
        encoded.metadata = options.metadata;
        command.Append(std::move(encoded));
      }
      return status;
    });
  }

 private:
  // Returns the result of a command that only reads.
  template <typename Read>
  std::invoke_result_t<Read, Command&> ReadOnly(Read read) const {
    std::invoke_result_t<Read, Command&> result;
    const auto executed = store_.Execute("", [&](Command& command) {
      result = read(command);
      return result.status();
    });
    if (!executed.ok()) return executed.status();
    return result;
  }

  absl::Status Apply(const EventView& event, State* state) const {
    const typename State::Event* const events = nullptr;
    if (options_.skip_unknown_types && !event_store_internal::KnowsType(events, event.type())) {
      return absl::OkStatus();
    }
    return ApplyEvent(event, state);
  }

  absl::Status Fold(Command& command, std::string_view stream, std::optional<State>* state,
                    event_store_internal::StreamMark* mark, int64_t* version) const {
    event_store_internal::StateFolder folder = {
        options_.snapshot_every, options_.snapshot_format, [state] { state->emplace(State{}); },
        [this, state](const EventView& event) { return Apply(event, &**state); }};
    if constexpr (Serializable<State>) {
      folder.serialize = [state]() -> std::optional<std::string> {
        std::string bytes = ToBytes(**state);
        if constexpr (std::equality_comparable<State>) {
          const absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
          if (!restored.ok() || *restored != **state) return std::nullopt;
        }
        return bytes;
      };
      folder.deserialize = [state](std::string_view bytes) {
        absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
        if (restored.ok()) state->emplace(*std::move(restored));
        return restored.ok();
      };
    }
    absl::Status folded = folder.Load(store_, command, stream, mark);
    if (folded.ok() && version != nullptr) *version = mark->version;
    return folded;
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
