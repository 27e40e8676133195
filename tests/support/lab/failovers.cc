#include "support/lab/failovers.h"

#include <filesystem>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/failover_worker.h"
#include "support/lab/process_pool.h"

namespace eventlog::test {
namespace {

// Verifies the final log. Any error that it returns is a violation.
class FailoverVerifier {
 public:
  FailoverVerifier(Log log, FailoverStats* stats) : log_(std::move(log)), stats_(stats) {}

  absl::Status Verify(const FailoverFacts& facts, std::size_t processes) {
    for (const char* const topic : {"fast", "safe", "counter", "indexed"}) {
      EVENTLOG_RETURN_IF_ERROR(Read({.topics = {topic}}, [this](const RecordView& record) {
        if (record.topic() == "safe") sources_.insert(NameOfRecord(record));
        const int64_t due = ++last_[std::string(record.topic())][std::string(record.key())];
        return Require(std::to_string(due) == record.value(),
                       fmt::format("{} has value {} for key \"{}\", expected {}", record.topic(),
                                   record.value(), record.key(), due));
      }));
    }
    int64_t counted = 0;
    for (std::size_t process = 0; process < processes; ++process) {
      EVENTLOG_RETURN_IF_ERROR(VerifyProcess(process, facts));
      counted += last_["fast"][KeyOfSeries(process, kVersioned)];
    }
    EVENTLOG_RETURN_IF_ERROR(
        Require(counted == last_["counter"]["count"], "the counter does not match its increments"));
    EVENTLOG_RETURN_IF_ERROR(VerifyCopies());
    return VerifyJobs();
  }

 private:
  static absl::Status Require(bool holds, const std::string& otherwise) {
    return holds ? absl::OkStatus() : absl::DataLossError(otherwise);
  }

  template <typename Take>
  absl::Status Read(ConsumerOptions options, Take take) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log_.NewConsumer(std::move(options)));
    ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      for (const RecordView& record : records) EVENTLOG_RETURN_IF_ERROR(take(record));
      stats_->records_verified += std::ssize(records);
    } while (!records.caught_up());
    return absl::OkStatus();
  }

  absl::Status VerifyProcess(std::size_t process, const FailoverFacts& facts) {
    const auto& acknowledged = facts.acknowledged[process];
    for (int64_t number = 1; number <= acknowledged[kNewTopics].load(); ++number) {
      EVENTLOG_RETURN_IF_ERROR(VerifyCreatedTopic(&log_, process, number));
    }
    for (std::size_t series = 0; series < kNewTopics; ++series) {
      const std::string key = KeyOfSeries(process, series);
      const int64_t stored = last_[TopicOfSeries(series)][key];
      EVENTLOG_RETURN_IF_ERROR(
          Require(stored >= acknowledged[series].load(),
                  fmt::format("\"{}\" has {} records, but {} were acknowledged", key, stored,
                              acknowledged[series].load())));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, log_.CommittedOffsets(std::to_string(process)));
    const int64_t committed = offsets.empty() ? 0 : offsets[0].offset;
    const std::string key = KeyOfSeries(process, kAtomic);
    return Require(last_["fast"][key] == committed && last_["safe"][key] == committed,
                   fmt::format("an atomic write of process {} is only partly stored", process));
  }

  // Each source record must be either in the output topic or still pending, but not both.
  static absl::Status StrikeOut(std::set<std::string>* left, const std::string& source) {
    return Require(left->erase(source) == 1, source + " of topic safe was processed twice");
  }
  absl::StatusOr<std::set<std::string>> SourcesNotIn(const std::string& topic) {
    std::set<std::string> left = sources_;
    EVENTLOG_RETURN_IF_ERROR(Read({.topics = {topic}}, [&](const RecordView& record) {
      return StrikeOut(&left, std::string(record.value()));
    }));
    return left;
  }

  absl::Status VerifyCopies() {
    EVENTLOG_ASSIGN_OR_RETURN(std::set<std::string> left, SourcesNotIn("copies"));
    EVENTLOG_RETURN_IF_ERROR(
        Read({.group = "copiers", .topics = {"safe"}},
             [&](const RecordView& record) { return StrikeOut(&left, NameOfRecord(record)); }));
    return Require(left.empty(), "the group has skipped records");
  }

  absl::Status VerifyJobs() {
    EVENTLOG_ASSIGN_OR_RETURN(std::set<std::string> left, SourcesNotIn("done"));
    ShareConsumerOptions options = FailoverQueueOptions();
    options.max_poll_records = 500;
    EVENTLOG_ASSIGN_OR_RETURN(ShareConsumer worker, log_.NewShareConsumer(std::move(options)));
    ConsumerRecords jobs;
    do {
      EVENTLOG_RETURN_IF_ERROR(worker.Poll(absl::Seconds(left.empty() ? 0 : 5), &jobs));
      WriteBatch batch;
      for (const RecordView& job : jobs) {
        EVENTLOG_RETURN_IF_ERROR(StrikeOut(&left, NameOfRecord(job)));
        batch.Accept(job);
      }
      EVENTLOG_RETURN_IF_ERROR(log_.Write(batch));
    } while (!jobs.empty());
    return Require(left.empty(), "the work queue has lost jobs");
  }

  Log log_;
  FailoverStats* const stats_;
  std::map<std::string, std::map<std::string, int64_t>> last_;  // last number, by topic and key
  std::set<std::string> sources_;                               // the records of "safe"
};

}  // namespace

std::string RunFailovers(const FailoverOptions& options, FailoverStats* stats) {
  SharedMemory<FailoverFacts> facts;
  ProcessPool pool(options.directory, options.seed, [&](PoolSlot* slot, std::size_t process) {
    return RunFailoverWorker({options.directory, options.seed, process, slot, &*facts});
  });
  std::string wrong = pool.Run(options.failovers);
  stats->failovers += pool.failovers();
  stats->kills += pool.kills();
  if (!wrong.empty()) return wrong;
  absl::StatusOr<Log> log = Log::Open(FailoverLogOptions(options.directory, options.seed));
  const absl::Status verified =
      log.ok() ? FailoverVerifier(*std::move(log), stats).Verify(*facts, pool.processes())
               : log.status();
  if (!verified.ok()) return verified.ToString();
  std::filesystem::remove_all(options.directory);
  return "";
}

}  // namespace eventlog::test
