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
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "eventlog/event_store.h"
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
};

// Loads and changes the aggregates of one type, each of which is a stream. State is as for
// ApplyEvent, and its default value is the state of an empty stream. Thread-safe. Methods fail and
// block like EventStore::Execute, and also return the errors of DecodeEvent.
template <typename State>
class Aggregates {
 public:
  // The events to append, or the error that rejects the command.
  using Decision = absl::StatusOr<std::vector<typename State::Event>>;

  // Does not block. The other methods report invalid options.
  explicit Aggregates(EventStore store, AggregateOptions options = {})
      : store_(std::move(store)), options_(std::move(options)) {}

  // Returns the current state. `version`, if given, receives the stream's version or kNoStream.
  [[nodiscard]] absl::StatusOr<State> Load(std::string_view stream,
                                           int64_t* version = nullptr) const {
    absl::StatusOr<State> state;
    const auto read = store_.Execute("", [&](Command& command) {
      state = Load(command, stream, version);
      return state.status();
    });
    if (!read.ok()) return read.status();
    return state;
  }

  // Like the above, as a Command::Read. The command must belong to the same store.
  [[nodiscard]] absl::StatusOr<State> Load(Command& command, std::string_view stream,
                                           int64_t* version = nullptr) const {
    State state{};
    event_store_internal::StateFolder folder = {
        options_.snapshot_every, options_.snapshot_format,
        [&state](const EventView& event) { return ApplyEvent(event, &state); }};
    if constexpr (Serializable<State>) {
      folder.serialize = [&state]() -> std::optional<std::string> {
        std::string bytes = ToBytes(state);
        if constexpr (std::equality_comparable<State>) {
          const absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
          if (!restored.ok() || *restored != state) return std::nullopt;
        }
        return bytes;
      };
      folder.deserialize = [&state](std::string_view bytes) {
        absl::StatusOr<State> restored = SerdeFor<State>::Deserialize(bytes);
        if (restored.ok()) state = std::move(*restored);
        return restored.ok();
      };
    }
    const absl::StatusOr<int64_t> loaded = folder.Load(store_, command, stream);
    if (!loaded.ok()) return loaded.status();
    if (version != nullptr) *version = *loaded;
    return state;
  }

  // EventStore::Execute for one aggregate: loads it, and appends the events that `decide` returns.
  [[nodiscard]] absl::StatusOr<CommitResult> Execute(
      std::string_view stream, std::string_view command_id,
      absl::FunctionRef<Decision(const State&)> decide) const {
    return store_.Execute(command_id, [&](Command& command) {
      const absl::StatusOr<State> state = Load(command, stream);
      if (!state.ok()) return state.status();
      const Decision decision = decide(*state);
      if (!decision.ok()) return decision.status();
      for (const auto& event : *decision) command.Append(EncodeEvent(stream, event));
      return absl::OkStatus();
    });
  }

 private:
  EventStore store_;
  AggregateOptions options_;
};

}  // namespace eventlog::inline v1
