// The S3 sink and the S3 store against SeaweedFS.
// One test case, because starting the server dominates its time.
#include <string>
#include <vector>

#include "components/connect/http/seaweedfs_server.h"
#include "connect/http/gzip_lines.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/eventlog.h"
#include "eventlog/s3_sink.h"
#include "support/catch.h"
#include "support/worlds.h"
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

std::shared_ptr<ObjectStore> StoreIn(const SeaweedfsServer& server, const std::string& prefix) {
  return *S3Store({.bucket = "archive",
                   .prefix = prefix,
                   .endpoint = server.url(),
                   .credentials_file = server.credentials_file(),
                   .profile = "admin"});
}

void CheckStoreRequests(const SeaweedfsServer& server) {
  const auto store = StoreIn(server, "a b&c/ü");
  std::vector<std::string> names;
  for (int i = 1000; i < 2010; ++i) {
    REQUIRE(store->PutIfAbsent(names.emplace_back("f/" + std::to_string(i)), "bytes").ok());
  }
  CHECK(absl::IsAlreadyExists(store->PutIfAbsent(names[0], "other")));
  CHECK(*store->Get(names[0], 2) == "by");
  CHECK(*store->Get(names[0], 100) == "bytes");
  CHECK(*store->List("f", "", 5000) == names);
  CHECK(*store->List("f", names[6], 1) == std::vector{names[7]});
  for (int i = 0; i < 2; ++i) CHECK(store->Delete(names[0]).ok());
  CHECK(absl::IsNotFound(store->Get(names[0], 1).status()));
}

void CheckContinuousBackup(const SeaweedfsServer& server) {
  const TempDir directory;
  const auto store = StoreIn(server, "shop");
  Log log = OpenLog({.directory = directory / "log"});
  ContinuousBackup backup =
      *ContinuousBackup::Start({.directory = directory / "log", .store = store});
  std::vector<absl::Time> times;
  for (const char* const value : {"a", "b", "c"}) {
    REQUIRE(log.OpenTopic("t")->Append({.value = value}).ok());
    REQUIRE(backup.CatchUp(absl::Minutes(1)).ToString() == "OK");
    times.push_back(CheckStore({.store = store})->newest.time);
  }
  REQUIRE(RestoreFromStore({store, directory / "new", times[1], /*resume=*/true}).ok());
  Log restored = OpenLog({.directory = directory / "new"});
  CHECK(ReadTopic(&restored, "t") == std::vector<std::string>{"a", "b"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "fenced"}).ok());
  CHECK(absl::IsAborted(backup.CatchUp(absl::Minutes(1))));
}

}  // namespace

TEST_CASE("SeaweedFS keeps every record across restarts and a restore", "[seaweedfs]") {
  const SeaweedfsServer server;
  CheckStoreRequests(server);
  CheckContinuousBackup(server);
  for (const std::string profile : {"admin", "writer"}) {
    INFO(profile);
    const bool can_read = profile == "admin";
    const TempDir directory;
    const std::string log = directory / "log";
    const std::string backup = directory / "backup";
    CHECK(AppendAndArchive(server, profile, log, {"a"}).empty());
    REQUIRE(Log::Open({.directory = log})->Backup(backup).ok());
    CHECK(AppendAndArchive(server, profile, log, {"lost"}).empty() == can_read);
    TurnIntoLog(backup);
    CHECK_THAT(AppendAndArchive(server, profile, backup, {"new"}),
               Catch::Contains(can_read ? "differs from the log at offset 1" : "s3:GetObject"));
    // Only the store's response to `If-None-Match` protects the objects of the writer.
    CHECK(ArchivedValues(server, profile) ==
          (can_read ? Values{"a", "lost", "new"} : Values{"a", "a", "a", "lost", "new"}));
  }
}

}  // namespace eventlog::test
