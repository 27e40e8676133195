// Input: the text of a job ID, or the key or value of an entry in a job index.
#include "base/error.h"
#include "engine/queues/job_index.h"
#include "format/addressed_key.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(job_id) {
  const absl::StatusOr<internal::JobId> id = internal::JobId::Parse(input);
  EVENTLOG_ASSERT(id.ok() ? id->ToString() == input && id->position.offset >= 0
                          : ReasonOf(id.status()) == ErrorReason::kInvalidOption);
  const auto key = internal::DecodeAddressedKey(input);
  EVENTLOG_ASSERT(!key.has_value() || EncodeAddressedKey(*key) == input);
  const auto place = internal::JobPlace::Parse(input);
  EVENTLOG_ASSERT(!place.has_value() || place->topic + " " + place->from.ToString() == input);
  return id.ok() || key.has_value() || place.has_value() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
