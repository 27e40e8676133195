// Tests that a backlog which has filled a real disk drains without an operator.
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "system/limits/limited_log.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {
namespace {

constexpr int kDiskMebibytes = 16;
constexpr int kDeadEvery = 200;

enum class Reader { kQueue, kGroup };

// The topic "work", whose records are deleted as soon as the group "readers" has finished them.
class Backlog {
 public:
  Backlog(const std::string& disk, Reader reader) : directory_(disk + "/log"), reader_(reader) {}

  LogOptions Options() const {
    return {.directory = directory_,
            .tuning = {.retention_check_interval = absl::Milliseconds(50)}};
  }
  absl::Status Open(const LogOptions& options, Durability durability) {
    EVENTLOG_ASSIGN_OR_RETURN(log_, Log::Open(options));
    EVENTLOG_ASSIGN_OR_RETURN(
        topic_, log_.OpenTopic("work", {.partitions = 2,
                                        .durability = durability,
                                        .retention = absl::Milliseconds(1),
                                        .configs = {{"retain.for.groups", "readers"}}}));
    return absl::OkStatus();
  }
  // Appends until `most` records are stored. Returns the error that stops it earlier.
  absl::Status Append(std::size_t value_bytes, int most = INT32_MAX) {
    while (stored_ < most) {
      const std::string value = fmt::format("{:<{}}", stored_, value_bytes);
      EVENTLOG_RETURN_IF_ERROR(topic_.Append({.value = value, .partition = stored_ % 2}));
      ++stored_;
    }
    return absl::OkStatus();
  }
  absl::Status FillDisk(std::size_t value_bytes) {
    const absl::Status refused = Append(value_bytes);
    const bool names_holder = absl::StrContains(refused.message(), "group readers holds");
    return ReasonOf(refused) == ErrorReason::kDiskFull && names_holder ? absl::OkStatus() : refused;
  }
  // Processes records until `count` are finished.
  absl::Status Drain(int count, int32_t per_poll) {
    return reader_ == Reader::kQueue ? RunJobs(count, per_poll) : Consume(count, per_poll);
  }
  absl::Status AwaitAppend() {
    absl::Status appended;
    Eventually([&] { return (appended = Append(100'000, stored_ + 1)).ok(); });
    return appended;
  }
  absl::Status CheckDeadLetters() {
    if (reader_ != Reader::kQueue) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const Topic letters, log_.OpenTopic(DeadLetter::TopicOf("readers")));
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, letters.GetWatermarks(0));
    return marks.high_watermark == rejected_ ? absl::OkStatus()
                                             : absl::DataLossError("dead letters are missing");
  }

  Log& log() { return log_; }
  int stored() const { return stored_; }

 private:
  absl::StatusOr<int> Run(const RecordView& record) {
    const int number = std::stoi(std::string(record.value()));
    if (finished_.insert(number).second) return number;
    return absl::InternalError(fmt::format("record {} was delivered twice", number));
  }
  template <typename Source>
  static absl::Status Poll(Source* source, ConsumerRecords* records) {
    EVENTLOG_RETURN_IF_ERROR(source->Poll(absl::Seconds(30), records));
    return records->empty() ? absl::DataLossError("records are missing") : absl::OkStatus();
  }
  absl::Status RunJobs(int count, int32_t per_poll) {
    EVENTLOG_ASSIGN_OR_RETURN(
        ShareConsumer worker,
        log_.NewShareConsumer(
            {.group = "readers", .topics = {"work"}, .max_poll_records = per_poll}));
    for (ConsumerRecords jobs; std::ssize(finished_) < count;) {
      EVENTLOG_RETURN_IF_ERROR(Poll(&worker, &jobs));
      for (const RecordView& job : jobs) {
        EVENTLOG_ASSIGN_OR_RETURN(const int number, Run(job));
        const bool is_dead = number % kDeadEvery == 7;
        rejected_ += is_dead ? 1 : 0;
        EVENTLOG_RETURN_IF_ERROR(is_dead ? worker.Reject(job, "no") : worker.Accept(job));
      }
    }
    return absl::OkStatus();
  }
  absl::Status Consume(int count, int32_t per_poll) {
    EVENTLOG_ASSIGN_OR_RETURN(
        Consumer consumer,
        log_.NewConsumer({.group = "readers", .topics = {"work"}, .max_poll_records = per_poll}));
    for (ConsumerRecords records; std::ssize(finished_) < count;) {
      EVENTLOG_RETURN_IF_ERROR(Poll(&consumer, &records));
      for (const RecordView& record : records) EVENTLOG_RETURN_IF_ERROR(Run(record));
      EVENTLOG_RETURN_IF_ERROR(consumer.Commit());
    }
    return consumer.Close();
  }

  const std::string directory_;
  const Reader reader_;
  Log log_;
  Topic topic_;
  int stored_ = 0;
  int rejected_ = 0;
  std::set<int> finished_;
};

template <typename Body>
void OnDisk(const std::string& file_system, Body body) {
  OnSmallDisk(
      file_system,
      [&](const std::string& disk) {
        const absl::Status status = body(disk);
        return status.ok() ? "" : status.ToString();
      },
      kDiskMebibytes);
}

TEST_CASE("a backlog that has filled the disk drains, and appends resume",
          "[limits][promise:full-disk-drains]") {
  const std::string file_system = GENERATE(as<std::string>{}, "tmpfs", "ext4");
  const Reader reader = GENERATE(Reader::kQueue, Reader::kGroup);
  const bool is_guest = GENERATE(false, true);
  CAPTURE(file_system, reader, is_guest);
  OnDisk(file_system, [&](const std::string& disk) -> absl::Status {
    Backlog backlog(disk, reader);
    LogOptions options = backlog.Options();
    options.shared = is_guest;
    Log owner;
    if (is_guest) {
      EVENTLOG_ASSIGN_OR_RETURN(owner, Log::Open(options));
    }
    EVENTLOG_RETURN_IF_ERROR(backlog.Open(options, Durability::kDisk));
    EVENTLOG_RETURN_IF_ERROR(backlog.FillDisk(12'000));
    if (backlog.stored() < 300) return absl::InternalError("records got too little of the disk");
    EVENTLOG_RETURN_IF_ERROR(backlog.Drain(backlog.stored(), /*per_poll=*/4));
    EVENTLOG_RETURN_IF_ERROR(backlog.CheckDeadLetters());
    return backlog.AwaitAppend();
  });
}

// Fails the jobs of partition 0, and finishes the others.
absl::Status RunWithFailures(Log* log, int jobs) {
  EVENTLOG_ASSIGN_OR_RETURN(
      ShareConsumer worker,
      log->NewShareConsumer({.group = "readers", .topics = {"work"}, .delivery_count_limit = 1}));
  for (ConsumerRecords polled; jobs > 0; jobs -= static_cast<int>(polled.size())) {
    EVENTLOG_RETURN_IF_ERROR(worker.Poll(absl::Seconds(30), &polled));
    if (polled.empty()) return absl::DataLossError("jobs are missing");
    for (const RecordView& job : polled) {
      EVENTLOG_RETURN_IF_ERROR(job.partition() == 0 ? worker.Release(job) : worker.Accept(job));
    }
  }
  return absl::OkStatus();
}

TEST_CASE("dead letters that find no space stop no other job, and can be discarded",
          "[limits][promise:full-disk-drains]") {
  OnDisk("tmpfs", [&](const std::string& disk) -> absl::Status {
    Backlog backlog(disk, Reader::kQueue);
    LogOptions options = backlog.Options();
    options.background_thread = false;  // so that retention frees nothing
    EVENTLOG_RETURN_IF_ERROR(backlog.Open(options, Durability::kDisk));
    EVENTLOG_RETURN_IF_ERROR(backlog.Append(/*value_bytes=*/12'000, /*most=*/400));
    Ballast ballast(disk + "/ballast");
    ballast.Fill();
    EVENTLOG_RETURN_IF_ERROR(RunWithFailures(&backlog.log(), backlog.stored()));
    const DeadJobs dead(&backlog.log(), {.group = "readers"});
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t discarded, dead.Purge());
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t left, dead.Count());
    if (discarded > 0 && discarded < 200 && left == 0) return absl::OkStatus();
    return absl::InternalError(fmt::format("{} are discarded, and {} are left", discarded, left));
  });
}

// The progress records are several times as large as the reserve.
TEST_CASE("a backlog drains across restarts while another program takes every freed block",
          "[limits][promise:full-disk-drains]") {
  const std::string file_system = GENERATE(as<std::string>{}, "tmpfs", "ext4");
  const Reader reader = GENERATE(Reader::kQueue, Reader::kGroup);
  CAPTURE(file_system, reader);
  OnDisk(file_system, [&](const std::string& disk) -> absl::Status {
    constexpr int kRecords = 15'000;
    Ballast ballast(disk + "/ballast");
    FaultFileSystem files(FileSystem::Posix());
    Backlog backlog(disk, reader);
    LogOptions options = backlog.Options();
    options.file_system = &files;
    options.background_thread = false;
    EVENTLOG_RETURN_IF_ERROR(backlog.Open(options, Durability::kProcess));
    EVENTLOG_RETURN_IF_ERROR(backlog.Append(/*value_bytes=*/8, kRecords));
    const auto take_before_the_log = [&](const FaultFileSystem::Call& call) {
      if (call.name == "Allocate" && absl::EndsWith(call.path, "/reserve")) ballast.Fill();
      return absl::OkStatus();
    };
    files.Intercept(take_before_the_log);
    for (const int finished : {kRecords / 3, 2 * kRecords / 3, kRecords}) {
      ballast.Fill();
      EVENTLOG_RETURN_IF_ERROR(backlog.Drain(finished, /*per_poll=*/1));
      if (finished == kRecords / 3) {  // as if the process were killed
        files.Intercept([](const auto&) { return absl::InternalError("dead"); });
        backlog.log().Close().IgnoreError();
        files.Intercept(take_before_the_log);
      } else {
        EVENTLOG_RETURN_IF_ERROR(backlog.log().Close());
      }
      ballast.Fill();
      EVENTLOG_RETURN_IF_ERROR(backlog.Open(options, Durability::kProcess));
    }
    EVENTLOG_RETURN_IF_ERROR(backlog.CheckDeadLetters());
    files.Heal();
    ballast.Remove();
    return backlog.Append(/*value_bytes=*/100'000, kRecords + 1);
  });
}

absl::Status CommitEverywhere(Log* log, int32_t partitions, int64_t offset) {
  std::vector<TopicPartitionOffset> offsets;
  for (int32_t i = 0; i < partitions; ++i) offsets.push_back({"wide", i, offset});
  for (int group = 0; group < 100; ++group) {
    EVENTLOG_RETURN_IF_ERROR(log->AlterOffsets(fmt::format("{:0>60}", group), offsets));
  }
  return absl::OkStatus();
}

TEST_CASE("a log with a large state commits, closes and opens on a full disk",
          "[limits][promise:full-disk-drains]") {
  OnDisk("tmpfs", [](const std::string& disk) -> absl::Status {
    constexpr int32_t kPartitions = 100;
    const LogOptions options = {.directory = disk + "/log", .background_thread = false};
    EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(options));
    EVENTLOG_ASSIGN_OR_RETURN(const Topic wide, log.OpenTopic("wide", {.partitions = kPartitions}));
    EVENTLOG_RETURN_IF_ERROR(CommitEverywhere(&log, kPartitions, 0));
    for (int32_t i = 0; i < kPartitions; ++i) {
      EVENTLOG_RETURN_IF_ERROR(wide.Append({.value = "v", .partition = i}));
    }
    Ballast ballast(disk + "/ballast");
    for (const int64_t offset : {1, 0, 1}) {
      ballast.Fill();
      EVENTLOG_RETURN_IF_ERROR(CommitEverywhere(&log, kPartitions, offset));
      EVENTLOG_RETURN_IF_ERROR(log.Close());
      ballast.Fill();
      EVENTLOG_ASSIGN_OR_RETURN(log, Log::Open(options));
      EVENTLOG_ASSIGN_OR_RETURN(const auto kept, log.CommittedOffsets(fmt::format("{:0>60}", 99)));
      if (kept.back().offset != offset) return absl::DataLossError("a commit is lost");
    }
    return absl::OkStatus();
  });
}

// Fills a new volume in a way that depends on `round`, and deletes the records or their topic.
absl::Status FillAndDelete(const std::string& disk, int round) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = disk + "/log"}));
  const int32_t partitions = 1 + round % 7;
  const Durability durability = round % 5 == 4 ? Durability::kProcess : Durability::kDisk;
  EVENTLOG_ASSIGN_OR_RETURN(
      const Topic topic, log.OpenTopic("t", {.partitions = partitions, .durability = durability}));
  const std::string value(static_cast<std::size_t>(1000 + 37 * round), 'v');
  for (const std::size_t count : {50U, 1U}) {
    std::vector<ProducerRecord> records(count, {.value = value});
    absl::Status appended;
    for (int32_t turn = 0; appended.ok(); ++turn) {
      for (ProducerRecord& record : records) record.partition = turn % partitions;
      appended = topic.AppendAll(records);
    }
    if (ReasonOf(appended) != ErrorReason::kDiskFull) return appended;
  }
  Ballast(disk + "/ballast").Fill();
  if (round % 3 == 2) EVENTLOG_RETURN_IF_ERROR(log.DeleteTopic("t"));
  for (int32_t i = 0; i < partitions && round % 3 != 2; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, topic.GetWatermarks(i));
    EVENTLOG_RETURN_IF_ERROR(topic.DeleteRecords(i, marks.high_watermark));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Topic next, log.OpenTopic("next"));
  return next.Append({.value = std::string(500'000, 'v')}).status();
}

void FillAndDeleteOnVolumes(int volumes) {
  for (int round = 0; round < volumes; ++round) {
    CAPTURE(round);
    OnDisk(round % 2 == 0 ? "tmpfs" : "ext4",
           [round](const std::string& disk) { return FillAndDelete(disk, round); });
  }
}

TEST_CASE("the first deletion succeeds on a disk that the log has filled",
          "[limits][promise:last-page]") {
  FillAndDeleteOnVolumes(6);
}

TEST_CASE("the first deletion succeeds on each of 100 full disks", "[.][limits]") {
  FillAndDeleteOnVolumes(100);
}

}  // namespace
}  // namespace eventlog::test
