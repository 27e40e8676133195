// Input: a JSON Lines file for a test broker. Saving the loaded records and loading them again must
// give the same result.
#include <string>
#include <utility>

#include "client/handle_access.h"
#include "eventlog/log.h"
#include "system/fuzz/target.h"
#include "test_broker/fixtures/fixture_loader.h"
#include "test_broker/fixtures/fixture_saver.h"

namespace eventlog::test {
namespace {

absl::StatusOr<std::string> LoadAndSave(std::string file) {
  Log log = *Log::Open({.memory = true, .background_thread = false});
  const auto& engine = internal::HandleAccess::State(log);
  kafka::TopicFinder topics(engine.get());
  kafka::PlaceholderTopics placeholders(engine.get(), &topics);
  kafka::SchemaRegistry registry;
  kafka::FixtureLoader loader(engine, {.partitions = 1}, &placeholders);
  EVENTLOG_RETURN_IF_ERROR(loader.Prepare(std::move(file)));
  EVENTLOG_RETURN_IF_ERROR(loader.ImportSchemas(&registry));
  EVENTLOG_RETURN_IF_ERROR(loader.Store());
  EVENTLOG_ASSIGN_OR_RETURN(const auto saver,
                            kafka::FixtureSaver::ReadTopics({}, engine, placeholders));
  return saver.ToFile(registry);
}

}  // namespace

FUZZ_TARGET(record_lines) {
  const auto saved = LoadAndSave(std::string(input));
  if (!saved.ok()) return Outcome::kRejected;
  EVENTLOG_ASSERT(LoadAndSave(*saved) == saved);
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
