// Input: a JSON Lines file for a test broker. Saving the loaded records and loading them again must
// give the same result.
#include "kafka/http/record_lines.h"

#include <string>
#include <utility>

#include "client/handle_access.h"
#include "eventlog/log.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

absl::StatusOr<std::string> LoadAndSave(std::string file) {
  Log log = *Log::Open({.memory = true, .background_thread = false});
  const auto& engine = internal::HandleAccess::State(log);
  EVENTLOG_RETURN_IF_ERROR(kafka::LoadLines(std::move(file), engine, 1));
  return kafka::SaveLines({}, engine);
}

}  // namespace

FUZZ_TARGET(record_lines) {
  const auto saved = LoadAndSave(std::string(input));
  if (!saved.ok()) return Outcome::kRejected;
  EVENTLOG_ASSERT(LoadAndSave(*saved) == saved);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
