#include "cli/stop.h"

#include <signal.h>

#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::cli {
namespace {

TEST_CASE("StopOnSignals records SIGINT and SIGTERM without terminating the process", "[cli]") {
  for (const int signal_number : {SIGINT, SIGTERM}) {
    CHECK(test::RunInChild([&] {
            StopOnSignals();
            if (StopRequested()) return 1;
            raise(signal_number);
            return StopRequested() ? 0 : 2;
          }) == 0);
  }
}

}  // namespace
}  // namespace eventlog::cli
