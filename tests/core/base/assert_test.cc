#include "base/assert.h"

#include <fcntl.h>
#include <signal.h>

#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::test {

TEST_CASE("EVENTLOG_ASSERT aborts only if its condition is false", "[base]") {
  const auto run = [](int value) {
    return RunInChild([value] {
      signal(SIGABRT, SIG_DFL);  // otherwise Catch2 would report the abort as a failure
      close(STDERR_FILENO);
      EVENTLOG_ASSERT(value == 1);
      return 7;
    });
  };
  CHECK(run(1) == 7);
  CHECK(run(2) == kDiedOfSignal);
}

TEST_CASE("an assertion evaluates its condition once", "[base]") {
  int calls = 0;
  EVENTLOG_ASSERT(++calls == 1);
  CHECK(calls == 1);
}

}  // namespace eventlog::test
