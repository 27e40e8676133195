// Input: a flag byte and a list of journal files. Flag bit 0 fixes the checksums.
#include "format/journal_list.h"

#include <string>

#include "system/fuzz/allocations.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"

namespace eventlog::test {

FUZZ_TARGET(journal_list) {
  const auto how = Take<uint8_t>(&input);
  std::string file(input);
  if ((how & 1) != 0) FixChecksums(&file, internal::kJournalListFormat, 0, 32);
  const auto list = WithBudget(file.size(), [&] { return internal::DecodeJournalList(file); });
  if (!list.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(list.status()));
    return Outcome::kRejected;
  }
  EVENTLOG_ASSERT(EncodeJournalList(*list) == file);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
