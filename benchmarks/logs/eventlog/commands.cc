#include "load.h"
#include "operations.h"

namespace eventlog::logs {
namespace {

// benchmarks/logs/rust/src/umadb.rs uses the same numbers.
constexpr int64_t kOldEvents = 50'000;
constexpr int64_t kOldStreams = 5'000;
constexpr int64_t kOldEventsPerAppend = 1'000;
constexpr int64_t kCommandsPerStream = 10;

// An empty store would make every index lookup unrealistically cheap.
void AppendOldEvents(const Job& job, const EventStore& store) {
  const std::string value = IncompressibleValue(job.value_bytes);
  for (int64_t first = 0; first < kOldEvents; first += kOldEventsPerAppend) {
    std::vector<NewEvent> events;
    for (int64_t number = first; number < first + kOldEventsPerAppend; ++number) {
      const std::string stream = "old-" + std::to_string(number % kOldStreams);
      events.push_back({.stream = stream, .type = "Changed", .data = value});
    }
    Must(store.Append(events));
  }
}

void ExecuteCommand(const EventStore& store, int64_t number, const std::string& value) {
  const std::string stream = "entity-" + std::to_string(number / kCommandsPerStream);
  Must(store.Execute(std::to_string(number), [&](Command& command) {
    int64_t events = 0;
    Must(command.Read({{.stream = stream}}, [&](const EventView& /*event*/) {
      ++events;
      return absl::OkStatus();
    }));
    Require(events == number % kCommandsPerStream, "a command read the wrong number of events");
    command.Append({.stream = stream, .type = "Changed", .data = value});
    return absl::OkStatus();
  }));
}

}  // namespace

void ExecuteCommands(const Job& job, const EventStore& store) {
  AppendOldEvents(job, store);
  const Tally commands = MeasureLoad(
      job, [&](int64_t number, const std::string& value) { ExecuteCommand(store, number, value); });
  Require(Must(store.Describe()).head + 1 == kOldEvents + commands.count,
          "the store contains the wrong number of events");
}

}  // namespace eventlog::logs
