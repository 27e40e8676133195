#include "engine/tailing/refresh_coalescer.h"

#include <atomic>
#include <thread>
#include <vector>

#include "support/catch.h"
#include "support/eventually.h"

namespace eventlog::test {
namespace {

using internal::RefreshCoalescer;
using Scope = RefreshCoalescer::Scope;

struct CoalescedCalls {
  std::vector<Scope> refreshes;  // those that ran after the first
  int failed = 0;
};

// Makes a call for each of `scopes` while a refresh of everything is running. The first `failures`
// refreshes after that one fail.
CoalescedCalls CallDuringRefresh(const std::vector<Scope>& scopes, int failures = 0) {
  RefreshCoalescer coalescer;
  std::vector<Scope> refreshes;
  std::atomic<int> failed = 0;
  const auto call = [&](Scope scope) {
    const absl::Status status = coalescer.Run(scope, [&] {
      refreshes.push_back(scope);
      return failures-- > 0 ? absl::UnavailableError("changed") : absl::OkStatus();
    });
    if (!status.ok()) ++failed;
  };
  std::vector<std::thread> threads;
  const absl::Status first = coalescer.Run(Scope::kEverything, [&] {
    for (const Scope scope : scopes) threads.emplace_back(call, scope);
    CHECK(Eventually([&] { return coalescer.waiting() == std::ssize(scopes); }));
    return absl::OkStatus();
  });
  for (std::thread& thread : threads) thread.join();
  CHECK(first.ok());
  return {refreshes, failed};
}

TEST_CASE("calls that arrive during a refresh share the next refresh") {
  const Scope scope = GENERATE(Scope::kTopics, Scope::kEverything);
  const CoalescedCalls calls = CallDuringRefresh({scope, scope, scope, scope});
  CHECK(calls.refreshes == std::vector{scope});
  CHECK(calls.failed == 0);
}

TEST_CASE("a refresh of everything runs first, and serves the calls that need only the topics") {
  const CoalescedCalls calls =
      CallDuringRefresh({Scope::kTopics, Scope::kTopics, Scope::kEverything, Scope::kTopics});
  CHECK(calls.refreshes == std::vector{Scope::kEverything});
}

TEST_CASE("a failed refresh serves no other call") {
  const CoalescedCalls calls =
      CallDuringRefresh({Scope::kEverything, Scope::kEverything, Scope::kEverything}, 1);
  CHECK(calls.refreshes.size() == 2);
  CHECK(calls.failed == 1);
}

}  // namespace
}  // namespace eventlog::test
