// Input: a replicated change, as the leader sends it to the other replicas.
#include "format/change.h"

#include <string>
#include <variant>
#include <vector>

#include "system/fuzz/allocations.h"
#include "system/fuzz/records.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

std::string EncodeAgain(const std::vector<internal::JournalFrame>& frames) {
  internal::GroupBuilder builder;
  for (const internal::JournalFrame& frame : frames) {
    EVENTLOG_ASSERT(CheckRecords(frame.records) == frame.record_count);
    builder.Add(frame);
  }
  return internal::EncodeRecordsChange(builder.frames());
}

template <typename Other>
std::string EncodeAgain(const Other& change) {
  return internal::EncodeChange(change);
}

}  // namespace

FUZZ_TARGET(change) {
  const auto decode = [&] { return internal::DecodeChange(input); };
  const auto change = WithBudget(16 * input.size(), decode);
  if (!change.ok()) {
    EVENTLOG_ASSERT(IsDecodeError(change.status()));
    return Outcome::kRejected;
  }
  const std::string again = std::visit([](const auto& each) { return EncodeAgain(each); }, *change);
  // A topic is wrapped in a catalog, whose other contents are lost when it is encoded again.
  EVENTLOG_ASSERT(std::holds_alternative<internal::CatalogTopic>(*change) || again == input);
  EVENTLOG_ASSERT(internal::DecodeChange(again).ok());
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
