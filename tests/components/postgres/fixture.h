// Helpers for the tests of the PostgreSQL outbox and sink.
#pragma once

#include <fstream>
#include <string>

#include "absl/time/clock.h"
#include "components/postgres/server.h"
#include "eventlog/connector.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/paths.h"

namespace eventlog::test {

constexpr absl::Duration kTimeout = absl::Seconds(20);

// Returns the SQL that PostgresOutboxSchema returned at commit 022beb8.
inline std::string OldOutboxSchema() {
  return ReadFileText(SourcePath("tests/support/golden/postgres_outbox_022beb8.sql"));
}

inline void CatchUp(Connector& connector) {
  const absl::Status caught_up = connector.CatchUp(kTimeout);
  INFO(caught_up);
  REQUIRE(caught_up.ok());
}

// Waits until the connector's error contains `words`, and returns the whole error.
inline std::string AwaitError(const Connector& connector, const std::string& words) {
  std::string error;
  for (int i = 0; i < 2'000 && error.find(words) == std::string::npos; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
    error = connector.Describe().error.ToString();
  }
  CHECK_THAT(error, Catch::Contains(words));
  return error;
}

// Creates the user `locked`, which requires a password, and returns its connection string.
inline std::string AddLockedUser(const PostgresServer& server, const std::string& password) {
  std::ofstream(server.data() + "/pg_hba.conf")
      << "local all locked scram-sha-256\nlocal all all trust\n";
  server.RunSql("CREATE ROLE locked SUPERUSER LOGIN PASSWORD '" + password +
                "'; SELECT pg_reload_conf()");
  return server.connection("locked") + " passfile=" + server.passfile();
}

}  // namespace eventlog::test
