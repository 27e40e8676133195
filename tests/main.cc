// The main function of every test executable.
#define CATCH_CONFIG_RUNNER
#include "support/catch.h"
#include "support/environment.h"
#include "support/skip.h"

namespace {

bool has_skipped = false;

}  // namespace

void eventlog::test::Skip(const std::string& reason) {
  const bool is_optional = reason.contains("../shared") || reason.contains("optional server");
  if (FromEnvironment("EVENTLOG_NO_SKIPS", 0) == 1 && !is_optional) FAIL("skipped: " << reason);
  WARN("skipped: " << reason);
  has_skipped = true;
}

int main(int argc, char** argv) {
  constexpr int kSkipped = 4;  // Catch2 3 makes ctest expect this code
  if (Catch::Session().run(argc, argv) != 0) return 1;
  return has_skipped ? kSkipped : 0;
}
