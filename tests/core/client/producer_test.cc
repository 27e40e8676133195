#include "eventlog/producer.h"

#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::test {
namespace {

TEST_CASE("a default-constructed Producer fails with kClosed", "[client]") {
  auto log = Log::Open({.memory = true});
  auto topic = log->OpenTopic("t");
  Producer producer;
  CHECK(ReasonOf(producer.Send(*topic, {.value = "v"})) == ErrorReason::kClosed);
  CHECK(ReasonOf(producer.Flush()) == ErrorReason::kClosed);
  CHECK(producer.Close().ok());
}

TEST_CASE("a moved Producer keeps its pending records", "[client]") {
  auto log = Log::Open({.memory = true, .background_thread = false});
  auto topic = log->OpenTopic("t");
  std::vector<int> reported;
  const auto note = [&](int number) {
    return
        [&reported, number](const absl::StatusOr<RecordMetadata>&) { reported.push_back(number); };
  };
  Producer first = *log->NewProducer();
  Producer second = *log->NewProducer();
  REQUIRE(first.Send(*topic, {.value = "v"}, note(1)).ok());
  REQUIRE(second.Send(*topic, {.value = "v"}, note(2)).ok());
  Producer moved(std::move(first));
  CHECK(reported.empty());
  moved = std::move(second);  // closes the overwritten producer, which completes all due records
  CHECK(reported == std::vector<int>{1, 2});
  REQUIRE(moved.Send(*topic, {.value = "v"}, note(3)).ok());
  REQUIRE(moved.Close().ok());
  CHECK(reported.back() == 3);
}

TEST_CASE("Flush and Close complete records that were sent without a callback", "[client]") {
  auto log = Log::Open({.memory = true, .background_thread = false});
  auto topic = log->OpenTopic("t", {.linger = absl::Hours(1)});
  auto producer = log->NewProducer();
  REQUIRE(producer->Send(*topic, {.value = "v"}).ok());
  REQUIRE(producer->Send(*topic, {.value = "v"}, nullptr).ok());
  CHECK(producer->Flush().ok());
  REQUIRE(producer->Send(*topic, {.value = "v"}).ok());
  CHECK(ReasonOf(producer->Close(absl::ZeroDuration())) == ErrorReason::kNone);
  CHECK(ReasonOf(producer->Send(*topic, {.value = "v"})) == ErrorReason::kClosed);
  CHECK(ReasonOf(producer->Flush()) == ErrorReason::kClosed);
  CHECK(producer->Close().ok());
}

TEST_CASE("a producer in a forked child sends nothing and runs no callbacks", "[client]") {
  auto log = Log::Open({.memory = true, .background_thread = false});
  auto topic = log->OpenTopic("t");
  int reported = 0;
  auto producer = std::make_unique<Producer>(*log->NewProducer());
  REQUIRE(
      producer
          ->Send(*topic, {.value = "v"}, [&](const absl::StatusOr<RecordMetadata>&) { ++reported; })
          .ok());
  const int in_child = RunInChild([&] {
    const bool refused = ReasonOf(producer->Send(*topic, {.value = "v"})) == ErrorReason::kForked &&
                         ReasonOf(producer->Flush()) == ErrorReason::kForked &&
                         ReasonOf(producer->Close()) == ErrorReason::kForked;
    producer.reset();
    return refused && reported == 0 ? 1 : 0;
  });
  CHECK(in_child == 1);
  CHECK(producer->Flush().ok());
  CHECK(reported == 1);
}

TEST_CASE("a child forked inside a send callback does not run the remaining callbacks",
          "[client]") {
  auto log = Log::Open({.memory = true, .background_thread = false});
  auto topic = log->OpenTopic("t");
  auto producer = log->NewProducer();
  int reported = 0;
  pid_t child = -1;
  const auto fork_at_first = [&](const absl::StatusOr<RecordMetadata>&) {
    if (++reported == 1) child = fork();
  };
  for (int i = 0; i < 3; ++i) REQUIRE(producer->Send(*topic, {.value = "v"}, fork_at_first).ok());
  const absl::Status flushed = producer->Flush(absl::Seconds(10));
  if (child == 0) _exit(reported);  // the child also returns from Flush
  REQUIRE(child > 0);
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  CHECK(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 1);
  CHECK(flushed.ok());
  CHECK(reported == 3);
}

}  // namespace
}  // namespace eventlog::test
