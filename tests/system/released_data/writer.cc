// writer DIRECTORY: writes the data of a release, which released_data_test.cc checks.
//
//      closed/    a log after Close
//      crashed/   the same log with more changes, whose process has exited without Close
//      backup/    a backup of it, made while it was open
//      store/     a continuous backup of it
//      leader/, follower/
//                 two replicas with the same changes, whose process has exited without Close
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>

#include "absl/time/clock.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_network.h"

namespace eventlog {
namespace {

absl::Status AppendRecords(Log* log, int begin, int end) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic orders,
                            log->OpenTopic("orders", {.partitions = 2, .segment_bytes = 64 << 10}));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic clicks,
                            log->OpenTopic("clicks", {.durability = Durability::kProcess,
                                                      .compression_type = CompressionType::kLz4}));
  for (int i = begin; i < end; ++i) {
    const std::string key = std::to_string(i);
    const std::string value(1000, static_cast<char>('a' + i % 26));
    const Headers headers({{"h", key}});
    ProducerRecord record = {.key = key, .value = value};
    record.headers = headers.view();
    record.timestamp = absl::FromUnixMillis(1'700'000'000'000 + i);
    EVENTLOG_RETURN_IF_ERROR(clicks.Append(record).status());
    record.partition = i % 2;
    EVENTLOG_RETURN_IF_ERROR(orders.Append(record).status());
  }
  const TopicPartitionOffset offset = {"orders", 0, end / 10};
  return log->AlterOffsets("billing", {&offset, 1});
}

absl::Status ChangePrice(Log* log, const std::string& price) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic prices,
                            log->OpenTopic("prices", {.cleanup_policy = CleanupPolicy::kCompact}));
  EVENTLOG_RETURN_IF_ERROR(prices.Append({.key = "pear", .value = "old"}).status());
  EVENTLOG_RETURN_IF_ERROR(prices.Append({.key = "pear", .value = price}).status());
  return price == "1" ? prices.Compact() : absl::OkStatus();
}

absl::Status AddTwoJobsAndFinishOne(Log* log, const std::string& name) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic jobs, log->OpenTopic("jobs"));
  for (const std::string& job : {name + "a", name + "b"}) {
    EVENTLOG_RETURN_IF_ERROR(jobs.Append({.value = job}).status());
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      ShareConsumer worker,
      log->NewShareConsumer({.group = "workers", .topics = {"jobs"}, .max_poll_records = 1}));
  ConsumerRecords records;
  EVENTLOG_RETURN_IF_ERROR(worker.Poll(absl::Seconds(10), &records));
  return records.empty() ? absl::NotFoundError("no job") : worker.Accept(records[0]);
}

absl::StatusOr<Replica> OpenReplica(FaultNetwork* network, const std::string& root,
                                    const std::string& name) {
  ReplicaOptions options = network->Node(name);
  options.coordinator = nullptr;
  if (name != "leader") options.leader = "leader";
  return Replica::Open({.directory = root + "/" + name}, options);
}

absl::Status ChangeReplicas(Replica* leader, Replica* follower) {
  EVENTLOG_RETURN_IF_ERROR(leader->AwaitLeadership());
  Log* const log = &leader->log();
  EVENTLOG_ASSIGN_OR_RETURN(const Topic replicated,
                            log->OpenTopic("replicated", {.durability = Durability::kReplicated}));
  EVENTLOG_RETURN_IF_ERROR(replicated.Append({.value = "in sync"}).status());
  EVENTLOG_RETURN_IF_ERROR(AppendRecords(log, 0, 200));
  EVENTLOG_RETURN_IF_ERROR(ChangePrice(log, "1"));
  EVENTLOG_RETURN_IF_ERROR(AddTwoJobsAndFinishOne(log, "1"));
  EVENTLOG_RETURN_IF_ERROR(AppendRecords(log, 200, 220));
  EVENTLOG_RETURN_IF_ERROR(ChangePrice(log, "2"));
  EVENTLOG_RETURN_IF_ERROR(AddTwoJobsAndFinishOne(log, "2"));
  EVENTLOG_RETURN_IF_ERROR(log->OpenTopic("last").status());
  while (!follower->log().DescribeTopic("last").ok()) absl::SleepFor(absl::Milliseconds(10));
  return absl::OkStatus();
}

absl::Status Write(const std::string& root) {
  FaultNetwork network(Clock::System());
  EVENTLOG_ASSIGN_OR_RETURN(Replica leader, OpenReplica(&network, root, "leader"));
  EVENTLOG_ASSIGN_OR_RETURN(Replica follower, OpenReplica(&network, root, "follower"));
  EVENTLOG_RETURN_IF_ERROR(ChangeReplicas(&leader, &follower));

  const std::string directory = root + "/crashed";
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = directory}));
  EVENTLOG_RETURN_IF_ERROR(AppendRecords(&log, 0, 200));
  EVENTLOG_RETURN_IF_ERROR(ChangePrice(&log, "1"));
  EVENTLOG_RETURN_IF_ERROR(AddTwoJobsAndFinishOne(&log, "1"));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  std::filesystem::copy(directory, root + "/closed", std::filesystem::copy_options::recursive);

  EVENTLOG_ASSIGN_OR_RETURN(log, Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(auto store,
                            ContinuousBackup::Start({directory, DirectoryStore(root + "/store")}));
  EVENTLOG_RETURN_IF_ERROR(store.CatchUp(absl::Minutes(1)));
  EVENTLOG_RETURN_IF_ERROR(AppendRecords(&log, 200, 220));
  EVENTLOG_RETURN_IF_ERROR(ChangePrice(&log, "2"));
  EVENTLOG_RETURN_IF_ERROR(AddTwoJobsAndFinishOne(&log, "2"));
  EVENTLOG_RETURN_IF_ERROR(log.Backup(root + "/backup"));
  EVENTLOG_RETURN_IF_ERROR(store.CatchUp(absl::Minutes(1)));
  store.Close();
  std::_Exit(0);
}

}  // namespace
}  // namespace eventlog

// NOLINTNEXTLINE(bugprone-exception-escape): a failed copy should end the program
int main(int argc, char** argv) {
  std::cerr << (argc == 2 ? eventlog::Write(argv[1]).ToString() : "usage: writer DIRECTORY")
            << "\n";
  return 1;
}
