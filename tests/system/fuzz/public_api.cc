// Input: a sequence of operations on a log; see LogSession.
#include "system/fuzz/log_session.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(public_api) {
  return LogSession(input).Run() > 0 ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
