// Helpers for the tests of the event store.
#pragma once

#include <future>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/aggregates.h"
#include "eventlog/status_macros.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {

using Texts = std::vector<std::string>;

inline const EventStoreOptions kSmallSegments = {
    .topic = {.segment_bytes = 64 << 10, .batch_bytes = 4 << 10}};

// Returns the data of each event, and "-name" for each erasure notice.
inline Texts DataOf(const EventPage& page) {
  Texts data;
  for (const EventView& event : page) {
    const auto erasure = event.erasure();
    data.push_back(erasure ? "-" + erasure->stream + erasure->tag : std::string(event.data()));
  }
  return data;
}

inline Texts ReadAll(const EventStore& store, const EventQuery& query = {}, EventRange range = {}) {
  Texts all;
  for (EventPage page; !page.caught_up(); range = page.next()) {
    Must(store.Read(query, range, &page));
    REQUIRE(std::ssize(page) <= range.limit);
    for (std::string& data : DataOf(page)) all.push_back(std::move(data));
  }
  return all;
}

inline Texts PollOnce(EventSubscription* subscription) {
  EventPage page;
  Must(subscription->Poll(absl::ZeroDuration(), &page));
  return DataOf(page);
}

// Runs `call` on another thread, which a handler needs to simulate a concurrent caller.
template <typename Call>
auto Concurrently(Call call) {
  return std::async(std::launch::async, call).get();
}

// A log with the event store "events".
struct OpenStore {
  explicit OpenStore(LogOptions log_options = {.memory = true},
                     const EventStoreOptions& options = {})
      : log(Must(Log::Open(std::move(log_options)))),
        store(Must(EventStore::Open(log, "events", options))) {}

  // Opens the store again.
  EventStore Other() const {
    Log handle = log.NewHandle();
    return Must(EventStore::Open(handle, "events"));
  }
  int64_t Add(const std::string& stream, const std::string& data, const Texts& tags = {},
              const std::string& command_id = "") const {
    const auto append = [&] { return store.Append({{stream, "Note", data, tags}}, {command_id}); };
    return Must(Concurrently(append)).position;
  }
  void Erase(const Erasure& erasure) const {
    Must(Concurrently([&] { return store.Erase(erasure); }));
  }

  Log log;
  EventStore store;
};

// An event whose data is plain text, and the aggregate that concatenates such events.
struct Note {
  static constexpr std::string_view kType = "Note";
  std::string text;
};
struct Notebook {
  using Event = std::variant<Note>;
  std::string text;
  int applied = 0;  // since the snapshot
  using Serde = MembersSerde<&Notebook::text>::Omitting<&Notebook::applied>;

  void Apply(const Note& note) {
    text += note.text;
    ++applied;
  }
};

}  // namespace eventlog::test

template <>
struct eventlog::Serde<eventlog::test::Note> {
  static void Serialize(const test::Note& note, std::string* out) { out->append(note.text); }
  static absl::StatusOr<test::Note> Deserialize(std::string_view bytes) {
    return test::Note{std::string(bytes)};
  }
};
