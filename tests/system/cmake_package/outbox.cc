// Links a connector with the library that it needs.
#include "eventlog/eventlog.h"
#include "eventlog/sqlite_outbox.h"

int main() {
  auto log = eventlog::Log::Open({.memory = true});
  if (!log.ok()) return 1;
  const auto outbox = eventlog::SqliteOutbox::Open(*log, {.database = "there is none"});
  return absl::IsNotFound(outbox.status()) ? 0 : 1;
}
