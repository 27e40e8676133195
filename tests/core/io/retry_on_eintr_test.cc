#include "os/posix/retry_on_eintr.h"

#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("a system call is retried while it fails with EINTR", "[io]") {
  int calls = 0;
  const auto interrupted_twice = [&](int answer, int error) {
    return [&calls, answer, error] {
      ++calls;
      errno = calls <= 2 ? EINTR : error;
      return calls <= 2 ? -1 : answer;
    };
  };
  CHECK(RetryOnEintr(interrupted_twice(5, 0)) == 5);
  CHECK(calls == 3);
  calls = 0;
  CHECK(RetryOnEintr(interrupted_twice(-1, EIO)) == -1);
  CHECK(calls == 3);
  CHECK(errno == EIO);
}

}  // namespace eventlog::internal
