// Input: the text of a job ID.
#include "base/error.h"
#include "engine/queues/job_outcomes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(job_id) {
  const absl::StatusOr<internal::JobId> id = internal::JobId::Parse(input);
  EVENTLOG_ASSERT(id.ok() ? id->ToString() == input && id->position.offset >= 0
                          : ReasonOf(id.status()) == ErrorReason::kInvalidOption);
  return id.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
