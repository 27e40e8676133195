// Helpers for the tests of the MySQL source.
#pragma once

#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/polling.h"

namespace eventlog::test {

inline Connector StartSource(Log& log, MysqlSourceOptions options,
                             const std::string& name = "shop") {
  return Must(Connector::Start(log, MysqlSource(std::move(options)),
                               {.name = name, .retry_backoff = absl::Milliseconds(10)}));
}

inline void CatchUp(Connector& connector) {
  const absl::Status caught_up = connector.CatchUp(absl::Seconds(20));
  INFO(caught_up);
  REQUIRE(caught_up.ok());
}

// Waits until the connector's error contains `words`, and returns the whole error.
inline std::string AwaitError(const Connector& connector, const std::string& words) {
  std::string error;
  for (int i = 0; i < 1'000 && error.find(words) == std::string::npos; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    error = connector.Describe().error.ToString();
  }
  CHECK_THAT(error, Catch::Contains(words));
  return error;
}

// Returns the op, key and value of each record in a topic, such as `u {"id":1} {"id":1,"n":2}`.
inline std::vector<std::string> Changes(Log& log, const std::string& topic) {
  std::vector<std::string> changes;
  auto consumer = Must(log.NewConsumer({.topics = {topic}}));
  Drain(consumer, [&](const RecordView& record) {
    changes.push_back(std::string(record.headers().Last("op").value_or("?")) + " " +
                      (record.has_key() ? std::string(record.key()) : "-") + " " +
                      (record.is_tombstone() ? "null" : std::string(record.value())));
  });
  return changes;
}

}  // namespace eventlog::test
