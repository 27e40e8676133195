#include "system/cli_faults/sample_files.h"

#include <filesystem>
#include <iostream>
#include <string>

#include "eventlog/continuous_backup.h"
#include "eventlog/event_store.h"
#include "eventlog/eventlog.h"
#include "eventlog/job_queue.h"
#include "eventlog/status_macros.h"
#include "support/child_process.h"
#include "support/log_files.h"
#include "system/cli_faults/forked_cli.h"

namespace eventlog::test {
namespace {

constexpr int64_t kSegmentBytes = 64 << 10;

absl::Status AddRecords(Log* log, const std::string& name, int count, std::size_t bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->OpenTopic(name));
  for (int i = 0; i < count; ++i) {
    const std::string key = "k" + std::to_string(i % 3), value(bytes, static_cast<char>('a' + i));
    EVENTLOG_RETURN_IF_ERROR(topic.Append({.key = key, .value = value}));
  }
  return absl::OkStatus();
}

absl::Status AddTopics(Log* log) {
  TopicOptions options = {.compression_type = CompressionType::kNone,
                          .segment_bytes = kSegmentBytes};
  options.batch_bytes = 1024;
  options.key_index = true;
  EVENTLOG_RETURN_IF_ERROR(log->CreateTopic("orders", options));
  options.cleanup_policy = CleanupPolicy::kCompact;
  EVENTLOG_RETURN_IF_ERROR(log->CreateTopic("prices", options));
  EVENTLOG_RETURN_IF_ERROR(AddRecords(log, "orders", 5, 20'000));
  EVENTLOG_RETURN_IF_ERROR(AddRecords(log, "prices", 5, 20'000));
  return log->AlterOffsets("billing", {TopicPartitionOffset{"orders", 0, 2}});
}

// Two jobs are dead, and two are waiting.
absl::Status AddJobs(Log* log) {
  EVENTLOG_RETURN_IF_ERROR(log->CreateTopic(JobQueue::OutcomeTopicOf("mailer"),
                                            {.cleanup_policy = CleanupPolicy::kCompact}));
  EVENTLOG_RETURN_IF_ERROR(AddRecords(log, "mails", 4, 10));
  EVENTLOG_ASSIGN_OR_RETURN(const JobQueue jobs,
                            JobQueue::Open(*log->OpenTopic("mails"), "mailer"));
  WriteFileText("DEAD_JOB", *jobs.IdAt(0, 0));
  WriteFileText("WAITING_JOB", *jobs.IdAt(0, 3));
  EVENTLOG_ASSIGN_OR_RETURN(ShareConsumer worker,
                            log->NewShareConsumer({.group = "mailer", .topics = {"mails"}}));
  ConsumerRecords held;
  for (int i = 0; i < 2; ++i) {
    EVENTLOG_RETURN_IF_ERROR(worker.Poll(absl::ZeroDuration(), &held));
    EVENTLOG_RETURN_IF_ERROR(worker.Reject(held[0], "no such address"));
  }
  return absl::OkStatus();
}

absl::Status AddEvents(Log* log) {
  EVENTLOG_ASSIGN_OR_RETURN(const EventStore store, EventStore::Open(*log, "shop"));
  for (const std::string stream : {"erased", "a", "b", "hidden"}) {
    EVENTLOG_RETURN_IF_ERROR(store.Append({{stream, "Placed", "{}", {"t", stream}}}, {stream}));
    if (stream == "a") EVENTLOG_RETURN_IF_ERROR(store.Erase({.stream = "erased"}));
  }
  EVENTLOG_ASSIGN_OR_RETURN(EventSubscription totals, store.Subscribe({.name = "totals"}));
  EventPage page;
  EVENTLOG_RETURN_IF_ERROR(totals.Poll(absl::ZeroDuration(), &page));
  EVENTLOG_RETURN_IF_ERROR(totals.Commit());
  return store.Hide({{.stream = "hidden"}}, absl::Hours(1000)).status();
}

absl::Status WriteLogAndBackups() {
  const LogOptions options = {.directory = "log", .background_thread = false};
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(options));
  EVENTLOG_RETURN_IF_ERROR(AddTopics(&log));
  EVENTLOG_RETURN_IF_ERROR(AddRecords(&log, "deleted", 1, 10));
  EVENTLOG_RETURN_IF_ERROR(AddEvents(&log));
  EVENTLOG_RETURN_IF_ERROR(log.Backup("snapshot"));
  EVENTLOG_ASSIGN_OR_RETURN(
      ContinuousBackup backup,
      ContinuousBackup::Start({"log", DirectoryStore("store"), /*interval=*/absl::Minutes(10)}));
  EVENTLOG_RETURN_IF_ERROR(backup.CatchUp(absl::Minutes(1)));
  EVENTLOG_RETURN_IF_ERROR(log.DeleteTopic("deleted"));
  EVENTLOG_RETURN_IF_ERROR(AddJobs(&log));
  EVENTLOG_RETURN_IF_ERROR(AddRecords(&log, "orders", 3, 20'000));
  EVENTLOG_RETURN_IF_ERROR(backup.CatchUp(absl::Minutes(1)));
  EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("orders")->DeleteRecords(0, 1));
  EVENTLOG_RETURN_IF_ERROR(backup.CatchUp(absl::Minutes(1)));
  backup.Close();
  EVENTLOG_RETURN_IF_ERROR(AddRecords(&log, "orders", 2, 10));
  std::filesystem::copy("log", "crashed", std::filesystem::copy_options::recursive);
  return log.Close();
}

void CorruptLargestFile(const std::string& directory) {
  std::pair<std::size_t, std::string> largest;
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    largest = std::max(largest, {file.file_size(), file.path()});
  }
  FlipByte(largest.second, largest.first / 2);
}

}  // namespace

void WriteSampleFiles() {
  const int code = RunInChild([] {
    const absl::Status status = WriteLogAndBackups();
    if (!status.ok()) std::cerr << status << "\n";
    return status.raw_code();
  });
  EVENTLOG_ASSERT(code == 0);
  std::filesystem::copy("store", "damaged", std::filesystem::copy_options::recursive);
  CorruptLargestFile("damaged/chunks");
  CorruptLargestFile("damaged/points");
  WriteFileText("export.txt", RunCli("events export log shop").out);
  WriteFileText("line.txt", "one line\n");
}

}  // namespace eventlog::test
