// The cost of creating a topic when many already exist.
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

// Returns the mean of 1,000 creations. In the log with few topics, each new one is deleted again.
Measurement NewTopic(const LogOptions& of_many, const LogOptions& of_few) {
  Log many = Value(Log::Open(of_many));
  Log few = Value(Log::Open(of_few));
  int number = 0;
  const auto add = [&number](Log* log) {
    Value(log->CreateTopic(absl::StrCat("topic-", ++number)));
  };
  for (int i = 0; i < 8000; ++i) add(&many);
  for (int i = 0; i < 10; ++i) add(&few);
  constexpr int kTopics = 1000;
  Measurement microseconds;
  for (int i = 0; i < kTopics; ++i) {
    microseconds.ours += SecondsOf([&] { add(&many); }) * 1e6 / kTopics;
    microseconds.theirs += SecondsOf([&] { add(&few); }) * 1e6 / kTopics;
    Check(few.DeleteTopic(absl::StrCat("topic-", number)));
  }
  return microseconds;
}

}  // namespace

Benchmarks TopicBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const auto row = [](const char* name, std::function<Measurement()> measure) {
    return Benchmark{.name = name,
                     .unit = "microseconds",
                     .versus = "beside 10 topics",
                     .bar = AtMost(2, 1),
                     .measure = std::move(measure)};
  };
  return {
      row("new_topic_beside_8000_vs_10",
          [=] {
            const Scratch scratch(parent);
            return NewTopic({.directory = scratch / "many"}, {.directory = scratch / "few"});
          }),
      row("new_topic_memory_beside_8000_vs_10",
          [] { return NewTopic({.memory = true}, {.memory = true}); }),
  };
}

}  // namespace eventlog::bench
