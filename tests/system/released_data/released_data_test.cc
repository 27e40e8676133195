// Opens the logs, replicas, backups and backup stores that each release has written with writer.cc.
// Early releases lacked some of its features, so their data lacks those parts.
//
// All tests here cover [promise:released-formats].
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "eventlog/continuous_backup.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/must.h"
#include "support/paths.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

struct Release {
  std::string name;
  bool has_jobs_and_keys = true;
  bool has_backup = true;
  bool has_store = true;
  bool has_replicas = true;
};

// Fills `root` with the data of each release in turn, and last with that of this version.
Release UnpackEach(const TempDir& root) {
  Release release = GENERATE(
      Release{"a8da38e", false, false, false, false}, Release{"3832aef", true, false, false},
      Release{"022beb8", true, true, false}, Release{"4c7c82a", true, true, false},
      Release{"0381d7a"}, Release{"0.2.0"}, Release{"this version"});
  const std::string archive = SourcePath("tests/support/golden/releases/" + release.name + ".tgz");
  const std::string command = release.name == "this version"
                                  ? "'" + BuiltPath("tests/released_data_writer") + "'"
                                  : "tar --no-same-owner -xf '" + archive + "' -C";
  REQUIRE(std::system((command + " '" + root.path() + "'").c_str()) == 0);
  return release;
}

void CheckRecords(Log* log, const std::string& topic, int count) {
  Consumer consumer = log->NewConsumer({.topics = {topic}}).value();
  const int partitions = topic == "orders" ? 2 : 1;
  ConsumerRecords records;
  int read = 0;
  do {
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ToString() == "OK");
    for (const RecordView& record : records) {
      const int64_t i = record.offset() * partitions + record.partition();
      REQUIRE(record.key() == std::to_string(i));
      REQUIRE(record.value() == std::string(1000, static_cast<char>('a' + i % 26)));
      REQUIRE(record.headers().Last("h") == record.key());
      REQUIRE(record.timestamp() == absl::FromUnixMillis(1'700'000'000'000 + i));
      ++read;
    }
  } while (!records.caught_up());
  CHECK(read == count);
}

std::vector<std::string> TakeJobs(Log* log, std::size_t count) {
  ShareConsumer worker = log->NewShareConsumer({.group = "workers", .topics = {"jobs"}}).value();
  std::vector<std::string> values;
  ConsumerRecords jobs;
  do {
    REQUIRE(worker.Poll(absl::Seconds(values.size() < count ? 30 : 0), &jobs).ok());
    for (const RecordView& job : jobs) {
      values.emplace_back(job.value());
      REQUIRE(worker.Accept(job).ok());
    }
  } while (!jobs.empty());
  return values;
}

// Checks the log read-only, after the upgrade by its first writer, and after reopening it.
void CheckLog(const std::string& directory, const Release& release, bool is_first_half) {
  INFO(release.name << ": " << directory);
  const int count = is_first_half ? 200 : 220;
  std::vector<std::string> jobs =
      is_first_half ? std::vector<std::string>{"1b"} : std::vector<std::string>{"2a", "2b"};
  for (const OpenMode mode : {OpenMode::kReadOnly, OpenMode::kExisting, OpenMode::kExisting}) {
    Log log = OpenLog({.directory = directory, .open_mode = mode});
    CheckRecords(&log, "orders", count);
    CheckRecords(&log, "clicks", count);
    CHECK(log.CommittedOffsets("billing").value().at(0).offset == count / 10);
    if (!release.has_jobs_and_keys) continue;
    CHECK(log.OpenTopic("prices")->Latest("pear").value().value == (is_first_half ? "1" : "2"));
    if (mode == OpenMode::kReadOnly) continue;
    CHECK(TakeJobs(&log, jobs.size()) == jobs);
    jobs.clear();
  }
}

void BackUpToStore(const std::string& directory, const std::string& store) {
  ContinuousBackup backup = ContinuousBackup::Start({directory, DirectoryStore(store)}).value();
  REQUIRE(backup.CatchUp(absl::Minutes(1)).ToString() == "OK");
}

TEST_CASE("the closed and the crashed log of every release open whole", "[released_data]") {
  const TempDir root;
  const Release release = UnpackEach(root);
  CheckLog(root / "closed", release, /*is_first_half=*/true);
  CheckLog(root / "crashed", release, /*is_first_half=*/false);
}

Replica OpenReplica(FaultNetwork* network, const TempDir& root, const std::string& name,
                    const std::string& leader) {
  ReplicaOptions options = network->Node(name);
  options.coordinator = nullptr;
  if (name != leader) options.leader = leader;
  return Must(Replica::Open({.directory = root / name}, options));
}

TEST_CASE("the replicas of every release open whole, and can fail over", "[released_data]") {
  const TempDir root;
  const Release release = UnpackEach(root);
  INFO(release.name);
  REQUIRE(std::filesystem::exists(root / "leader") == release.has_replicas);
  if (!release.has_replicas) return;
  FaultNetwork network(Clock::System());
  std::string names[] = {"leader", "follower"};
  for (const int64_t round : {1, 2}) {
    Replica leader = OpenReplica(&network, root, names[0], round == 1 ? names[0] : names[1]);
    if (round == 2) Must(leader.Promote());
    Must(leader.AwaitLeadership());
    Replica follower = OpenReplica(&network, root, names[1], names[0]);
    CHECK(Must(Must(leader.log().OpenTopic("replicated")).Append({.value = "x"})).offset == round);
    for (Log* const log : {&leader.log(), &follower.log()}) {
      const Topic replicated = Must(log->OpenTopic("replicated"));
      REQUIRE(Eventually([&] { return Must(replicated.GetWatermarks(0)).high_watermark > round; }));
      CheckRecords(log, "orders", 220);
      CheckRecords(log, "clicks", 220);
      CHECK(Must(log->CommittedOffsets("billing")).at(0).offset == 22);
      CHECK(Must(log->OpenTopic("prices")->Latest("pear")).value == "2");
    }
    if (round == 2) CHECK(TakeJobs(&leader.log(), 2) == std::vector<std::string>{"2a", "2b"});
    std::swap(names[0], names[1]);
  }
}

TEST_CASE("a log of every release is backed up whole before its upgrade", "[released_data]") {
  const TempDir root;
  const Release release = UnpackEach(root);
  for (const std::string name : {"closed", "crashed"}) {
    const Log reader = OpenLog({.directory = root / name, .open_mode = OpenMode::kReadOnly});
    REQUIRE(reader.Backup(root / name + "-backup").ToString() == "OK");
    REQUIRE(Log::Restore(root / name + "-backup", root / name + "-restored").ToString() == "OK");
    CheckLog(root / name + "-restored", release, /*is_first_half=*/name == "closed");
  }
}

TEST_CASE("the backup of every release is restored whole, and can be replaced", "[released_data]") {
  const TempDir root;
  const Release release = UnpackEach(root);
  REQUIRE(std::filesystem::exists(root / "backup") == release.has_backup);
  if (!release.has_backup) return;
  for (const std::string name : {"as-written", "replaced"}) {
    REQUIRE(Log::Restore(root / "backup", root / name).ToString() == "OK");
    CheckLog(root / name, release, /*is_first_half=*/false);
    REQUIRE(OpenLog({.directory = root / "crashed"}).Backup(root / "backup").ToString() == "OK");
  }
}

TEST_CASE("the backup store of every release is restored whole, and can be continued",
          "[released_data]") {
  const TempDir root;
  const Release release = UnpackEach(root);
  REQUIRE(std::filesystem::exists(root / "store") == release.has_store);
  if (!release.has_store) return;
  for (const std::string name : {"as-written", "continued"}) {
    REQUIRE(RestoreFromStore({DirectoryStore(root / "store"), root / name}).status().ToString() ==
            "OK");
    CheckLog(root / name, release, /*is_first_half=*/false);
    REQUIRE(OpenLog({.directory = root / "crashed"}).Close().ok());
    BackUpToStore(root / "crashed", root / "store");
  }
}

}  // namespace
}  // namespace eventlog::test
