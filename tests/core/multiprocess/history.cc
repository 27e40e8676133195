// A pool of processes reads keys with Latest and appends with expected_version while they are
// killed one by one. Prints one line per call for linearizable/main.go:
//
//      process  key  began  ended  kind  expected  value  offset
//
// Times are in nanoseconds. A call interrupted by a kill has the end time 0.
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/process_pool.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

enum Kind { kUnused, kLatest, kAppend, kConflict };
struct Call {
  std::atomic<Kind> kind;  // set last
  std::size_t process;
  uint64_t key;
  int64_t began;
  std::atomic<int64_t> ended;
  int64_t expected;
  int64_t value;   // number of the call that appended it; -1 if none
  int64_t offset;  // of the record that was read, appended, or caused the conflict
};
struct Calls {
  std::atomic<std::size_t> count;
  std::array<Call, 4'000'000> all;
};

int64_t Now() { return absl::ToInt64Nanoseconds(Clock::System()->Monotonic()); }

// Reads a key, then usually appends with the version just read. Even keys are in a `disk` topic.
absl::Status Step(const std::array<Topic, 2>& topics, std::size_t process, Rng* rng, Calls* calls) {
  const std::size_t first = calls->count.fetch_add(2);
  if (first >= calls->all.size()) return absl::ResourceExhaustedError("too many calls");
  const uint64_t key = rng->Below(4);
  const Topic& topic = topics[key % 2];
  const auto begin = [&](std::size_t number, Kind kind, int64_t expected) -> Call& {
    Call& call = calls->all[number];
    call.process = process;
    call.key = key;
    call.expected = expected;
    call.value = static_cast<int64_t>(number);
    call.began = Now();
    call.kind.store(kind);
    return call;
  };
  Call& read = begin(first, kLatest, 0);
  EVENTLOG_ASSIGN_OR_RETURN(const Record last, topic.Latest(std::to_string(key)));
  read.value = std::stoll(last.value.value_or("-1"));
  read.offset = last.offset;
  read.ended.store(Now());
  if (rng->Chance(64)) return absl::OkStatus();

  Call& write = begin(first + 1, kAppend, read.offset);
  const absl::StatusOr<RecordMetadata> stored = topic.Append({.key = std::to_string(key),
                                                              .value = std::to_string(first + 1),
                                                              .expected_version = read.offset});
  if (ReasonOf(stored.status()) != ErrorReason::kConflict)
    EVENTLOG_RETURN_IF_ERROR(stored.status());
  write.offset = stored.ok() ? stored->offset : ActualOffset(stored.status()).value_or(kAnyOffset);
  if (!stored.ok()) write.kind.store(kConflict);
  write.ended.store(Now());
  return absl::OkStatus();
}

int Main(uint64_t seed) {
  const TempDir parent;
  SharedMemory<Calls> calls;
  ProcessPool pool(
      {.directory = parent / "log"}, seed,
      [&](Log* log, std::size_t process) -> absl::StatusOr<ProcessPool::Step> {
        const TopicOptions fast = {.durability = Durability::kProcess, .key_index = true};
        std::array<Topic, 2> topics;
        EVENTLOG_ASSIGN_OR_RETURN(topics[0], log->OpenTopic("safe", {.key_index = true}));
        EVENTLOG_ASSIGN_OR_RETURN(topics[1], log->OpenTopic("fast", fast));
        const auto rng = std::make_shared<Rng>(seed * ProcessPool::kMaxProcesses + process);
        return ProcessPool::Step([=, &calls] { return Step(topics, process, rng.get(), &*calls); });
      });
  const std::string wrong = pool.Run(/*failovers=*/20);
  for (std::size_t i = 0; wrong.empty() && i < calls->count.load(); ++i) {
    const Call& call = calls->all[i];
    const Kind kind = call.kind.load();
    if (kind == kUnused || (kind != kAppend && call.ended.load() == 0)) continue;
    fmt::print("{} {} {} {} {} {} {} {}\n", call.process, call.key, call.began, call.ended.load(),
               kind == kLatest   ? "latest"
               : kind == kAppend ? "append"
                                 : "conflict",
               call.expected, call.value, call.offset);
  }
  fmt::print(stderr, "{}", wrong);
  return wrong.empty() ? 0 : 1;
}

}  // namespace
}  // namespace eventlog::test

// Only running out of memory or a non-numeric seed throws here, which terminates the process.
// NOLINTNEXTLINE(bugprone-exception-escape)
int main(int argc, char** argv) {
  return eventlog::test::Main(argc > 1 ? std::stoull(argv[1]) : 1);
}
