// Input: the content of a health note.
#include "format/runner_notes.h"
#include "system/fuzz/allocations.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(health_report) {
  // A record of 24 bytes needs 56 in a vector, whose growth allocates up to four times that.
  const auto note =
      WithBudget(12 * input.size(), [&] { return internal::DecodeHealthNote(input); });
  EVENTLOG_ASSERT(note.ok() ? EncodeHealthNote(*note) == input : IsDecodeError(note.status()));
  return note.ok() ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
