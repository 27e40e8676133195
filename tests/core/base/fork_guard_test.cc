#include "base/fork_guard.h"

#include <signal.h>
#include <sys/syscall.h>

#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::internal {

TEST_CASE("ForkGuard reports a fork in the child but not in the parent", "[base]") {
  const ForkGuard guard;
  CHECK_FALSE(guard.Forked());
  CHECK(test::RunInChild([&] { return guard.Forked() ? 1 : 0; }) == 1);
  CHECK_FALSE(guard.Forked());
}

TEST_CASE("a ForkGuard created in a child reports only later forks", "[base]") {
  const ForkGuard parents;
  const int answer = test::RunInChild([&] {
    const ForkGuard own;
    if (own.Forked() || !parents.Forked()) return 1;
    return test::RunInChild([&] {
      if (!own.Forked() || !parents.Forked()) return 2;
      const ForkGuard grandchilds;
      return grandchilds.Forked() || !own.Forked() || !parents.Forked() ? 3 : 0;
    });
  });
  CHECK(answer == 0);
}

TEST_CASE("ForkGuard detects a raw clone that runs no fork handlers", "[base]") {
  const ForkGuard guard;
  const auto child = static_cast<pid_t>(syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0));
  if (child == 0) syscall(SYS_exit_group, guard.Forked() ? 1 : 0);
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  CHECK(WEXITSTATUS(status) == 1);
}

}  // namespace eventlog::internal
