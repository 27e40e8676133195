// The S3 sink against SeaweedFS. One test case, because starting the server dominates its time.
#include <string>
#include <vector>

#include "components/connect/http/seaweedfs_server.h"
#include "connect/http/gzip_lines.h"
#include "eventlog/eventlog.h"
#include "eventlog/s3_sink.h"
#include "support/catch.h"
#include "text/record_json.h"

namespace eventlog::test {
namespace {

using Values = std::multiset<std::string>;

// Opens the log, appends the values and archives the topic from offset 0, like a connector that was
// killed before its first commit. Returns the connector's warning.
std::string AppendAndArchive(const SeaweedfsServer& server, const std::string& profile,
                             const std::string& directory, const std::vector<std::string>& values) {
  Log log = *Log::Open({.directory = directory});
  const Topic topic = *log.OpenTopic("clicks");
  const absl::Time time = absl::FromUnixSeconds(1'734'739'200);
  for (const std::string& value : values) {
    REQUIRE(topic.Append({.value = value, .timestamp = time}).ok());
  }
  log.DeleteGroup("archive").IgnoreError();  // it does not exist in the first run
  Connector connector = *Connector::Start(log,
                                          S3Sink({.bucket = "archive",
                                                  .prefix = profile + "/",
                                                  .endpoint = server.url(),
                                                  .credentials_file = server.credentials_file(),
                                                  .profile = profile}),
                                          {.name = "archive", .topics = {"clicks"}});
  REQUIRE(connector.CatchUp(absl::Seconds(30)).ToString() == "OK");
  return connector.Describe().warning;
}

Values ArchivedValues(const SeaweedfsServer& server, const std::string& prefix) {
  Values values;
  for (const auto& [name, object] : server.Objects(prefix)) {
    internal::GzipLines lines(object);
    while (const auto line = lines.Next()) values.insert(*text::FromJson(*line)->record.value);
  }
  return values;
}

}  // namespace

TEST_CASE("SeaweedFS keeps every record across restarts and a restore", "[seaweedfs]") {
  const SeaweedfsServer server;
  for (const std::string profile : {"admin", "writer"}) {
    INFO(profile);
    const bool can_read = profile == "admin";
    const TempDir directory;
    const std::string log = directory / "log";
    const std::string backup = directory / "backup";
    CHECK(AppendAndArchive(server, profile, log, {"a"}).empty());
    REQUIRE(Log::Open({.directory = log})->Backup(backup).ok());
    CHECK(AppendAndArchive(server, profile, log, {"lost"}).empty() == can_read);
    CHECK_THAT(AppendAndArchive(server, profile, backup, {"new"}),
               Catch::Contains(can_read ? "differs from the log at offset 1" : "s3:GetObject"));
    // Only the store's response to `If-None-Match` protects the objects of the writer.
    CHECK(ArchivedValues(server, profile) ==
          (can_read ? Values{"a", "lost", "new"} : Values{"a", "a", "a", "lost", "new"}));
  }
}

}  // namespace eventlog::test
