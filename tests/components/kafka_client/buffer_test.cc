// Tests the disk buffer of docs/guides/kafka-cluster.md after an outage has filled its disk.
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {
namespace {

std::string Click(int number) { return fmt::format("{:<8000}", number); }

absl::Status CheckClicks(Log* cluster, int count) {
  EVENTLOG_ASSIGN_OR_RETURN(
      Consumer consumer, cluster->NewConsumer({.topics = {"clicks"},
                                               .isolation_level = IsolationLevel::kReadCommitted}));
  int next = 0;
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      if (record.value() != Click(next++)) return absl::DataLossError("a record is out of order");
    }
  } while (!records.caught_up());
  return next == count ? absl::OkStatus() : absl::DataLossError("records are missing");
}

absl::Status DrainFullBuffer(const std::string& disk) {
  EVENTLOG_ASSIGN_OR_RETURN(
      Log buffer, Log::Open({.directory = disk + "/buffer",
                             .tuning = {.retention_check_interval = absl::Milliseconds(50)}}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const Topic clicks,
      buffer.OpenTopic("clicks", {.retention = absl::Milliseconds(1),
                                  .configs = {{"retain.for.groups", "web-1"}}}));
  int count = 0;
  absl::Status appended;
  while ((appended = clicks.Append({.value = Click(count)}).status()).ok()) ++count;
  if (ReasonOf(appended) != ErrorReason::kDiskFull) return appended;

  EVENTLOG_ASSIGN_OR_RETURN(Log cluster, Log::Open({.memory = true}));
  EVENTLOG_RETURN_IF_ERROR(cluster.CreateTopic("clicks"));
  EVENTLOG_ASSIGN_OR_RETURN(const KafkaServer server, KafkaServer::Start(cluster));
  EVENTLOG_ASSIGN_OR_RETURN(
      KafkaMirror mirror,
      KafkaMirror::Start(buffer, {.kafka = {.bootstrap_servers = server.address()},
                                  .name = "web-1",
                                  .topics = {"clicks"}}));
  EVENTLOG_RETURN_IF_ERROR(mirror.CatchUp(absl::Seconds(60)));
  for (const int end = count + 200; count < end; ++count) {  // more than the reserve could explain
    Eventually([&] { return (appended = clicks.Append({.value = Click(count)}).status()).ok(); });
    EVENTLOG_RETURN_IF_ERROR(appended);
  }
  EVENTLOG_RETURN_IF_ERROR(mirror.CatchUp(absl::Seconds(60)));
  return CheckClicks(&cluster, count);
}

TEST_CASE("a buffer that has filled its disk drains to the cluster, and appends resume",
          "[promise:full-disk-drains]") {
  const std::string file_system = GENERATE(as<std::string>{}, "tmpfs", "ext4");
  CAPTURE(file_system);
  OnSmallDisk(
      file_system,
      [](const std::string& disk) {
        const absl::Status drained = DrainFullBuffer(disk);
        return drained.ok() ? "" : drained.ToString();
      },
      /*mebibytes=*/16);
}

}  // namespace
}  // namespace eventlog::test
