// Input: the records section of a batch.
#include "system/fuzz/allocations.h"
#include "system/fuzz/records.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(record) {
  std::string_view rest = input;
  internal::EncodedRecord record;
  WithBudget(0, [&] { return internal::DecodeRecord(&rest, &record).ok(); });
  return CheckRecords(input) > 0 ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
