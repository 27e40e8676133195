#include "support/lab/failovers.h"

#include <array>
#include <atomic>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/process_pool.h"

namespace eventlog::test {
namespace {

// Each process numbers the records of each series from 1. Their key is "<process> <series>".
enum Series : std::size_t { kOneFast, kOneSafe, kManyFast, kAtomic, kSent, kVersioned, kSeries };
constexpr int64_t kMany = 20;  // records in one step of kManyFast and kSent
using Acknowledged =
    std::array<std::array<std::atomic<int64_t>, kSeries>, ProcessPool::kMaxProcesses>;

const ShareConsumerOptions kWorkers = {.group = "workers",
                                       .topics = {"safe"},
                                       .max_poll_records = 3,
                                       .retry_backoff = absl::Milliseconds(1),
                                       .delivery_count_limit = 1'000};

std::string KeyOfSeries(std::size_t process, std::size_t series) {
  return fmt::format("{} {}", process, series);
}
std::string NameOfRecord(const RecordView& record) {
  return fmt::format("{}/{}", record.partition(), record.offset());
}

// One process of the pool. A consumer group copies "safe" to "copies", and a work queue to "done".
class PoolWorker {
 public:
  PoolWorker(Log* log, std::size_t process, uint64_t seed, Acknowledged* acknowledged)
      : log_(log), process_(process), rng_(seed), acknowledged_((*acknowledged)[process]) {}

  absl::Status Open() {
    const TopicOptions fast = {.partitions = 2, .durability = Durability::kProcess};
    EVENTLOG_ASSIGN_OR_RETURN(fast_, log_->OpenTopic("fast", fast));
    EVENTLOG_ASSIGN_OR_RETURN(safe_, log_->OpenTopic("safe", {.partitions = 4}));
    EVENTLOG_ASSIGN_OR_RETURN(counter_, log_->OpenTopic("counter", {.key_index = true}));
    EVENTLOG_ASSIGN_OR_RETURN(copies_, log_->OpenTopic("copies"));
    EVENTLOG_ASSIGN_OR_RETURN(done_, log_->OpenTopic("done"));
    EVENTLOG_ASSIGN_OR_RETURN(producer_, log_->NewProducer());
    EVENTLOG_ASSIGN_OR_RETURN(worker_, log_->NewShareConsumer(kWorkers));
    return Join();
  }

  absl::Status Step() {
    const auto series = static_cast<Series>(rng_.Below(kSeries + 2));
    if (series >= kSeries) return series == kSeries ? Copy() : DoJobs();
    const int64_t before = acknowledged_[series].load();
    const int64_t count = series == kManyFast || series == kSent ? kMany : 1;
    const std::string key = KeyOfSeries(process_, series);
    std::vector<std::string> values;
    for (int64_t i = 1; i <= count; ++i) values.push_back(std::to_string(before + i));
    std::vector<ProducerRecord> records;
    for (const std::string& value : values) records.push_back({.key = key, .value = value});
    const absl::Status stored = Store(series, records);
    if (ReasonOf(stored) == ErrorReason::kConflict)
      return absl::OkStatus();  // a later step retries
    EVENTLOG_RETURN_IF_ERROR(stored);
    acknowledged_[series].store(before + count);
    return absl::OkStatus();
  }

 private:
  absl::Status Store(Series series, const std::vector<ProducerRecord>& records) {
    if (series == kManyFast) return fast_.AppendAll(records);
    if (series == kVersioned) return AppendToCounter(records[0]);
    if (series == kSent) {
      for (const auto& record : records) EVENTLOG_RETURN_IF_ERROR(producer_.Send(fast_, record));
      return producer_.Flush();
    }
    if (series == kAtomic) {
      const TopicPartitionOffset offset = {"elsewhere", 0, acknowledged_[series].load() + 1};
      WriteBatch batch;
      batch.Append(fast_, records[0]).Append(safe_, records[0]);
      return log_->Write(batch.CommitOffsets({.group = std::to_string(process_)}, {&offset, 1}));
    }
    const Topic& topic = series == kOneFast ? fast_ : safe_;
    EVENTLOG_ASSIGN_OR_RETURN(const RecordMetadata stored, topic.Append(records[0]));
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, topic.GetWatermarks(stored.partition));
    return marks.high_watermark > stored.offset
               ? absl::OkStatus()
               : absl::InternalError(
                     fmt::format("a process does not see its own record of {}", topic.name()));
  }

  // Increments the counter if its version is unchanged. A spurious conflict duplicates the record.
  absl::Status AppendToCounter(const ProducerRecord& record) {
    EVENTLOG_ASSIGN_OR_RETURN(const Record last, counter_.Latest("count"));
    const std::string next = std::to_string(std::stoll(last.value.value_or("0")) + 1);
    WriteBatch batch;
    batch.Append(counter_, {.key = "count", .value = next, .expected_version = last.offset});
    return log_->Write(batch.Append(fast_, record));
  }

  absl::Status Join() {
    copier_ = Consumer();
    EVENTLOG_ASSIGN_OR_RETURN(
        copier_, log_->NewConsumer(
                     {.group = "copiers", .topics = {"safe"}, .assignor = Assignor::kUniform}));
    return absl::OkStatus();
  }

  absl::Status Copy() {
    EVENTLOG_RETURN_IF_ERROR(copier_.Poll(absl::ZeroDuration(), &records_));
    WriteBatch batch;
    for (const RecordView& record : records_)
      batch.Append(copies_, {.value = NameOfRecord(record)});
    batch.CommitOffsets(copier_.GroupMetadata(), records_.NextOffsets());
    const absl::Status written = log_->Write(batch);
    return ReasonOf(written) == ErrorReason::kGroupActive ? Join() : written;
  }

  absl::Status DoJobs() {
    ConsumerRecords jobs;
    EVENTLOG_RETURN_IF_ERROR(worker_.Poll(absl::ZeroDuration(), &jobs));
    WriteBatch batch;
    for (const RecordView& job : jobs)
      batch.Accept(job).Append(done_, {.value = NameOfRecord(job)});
    const absl::Status written = log_->Write(batch);
    return ReasonOf(written) == ErrorReason::kNotHeld ? absl::OkStatus() : written;
  }

  Log* const log_;
  const std::size_t process_;
  Rng rng_;
  std::array<std::atomic<int64_t>, kSeries>& acknowledged_;
  Topic fast_, safe_, counter_, copies_, done_;
  Producer producer_;
  Consumer copier_;
  ShareConsumer worker_;
  ConsumerRecords records_;
};

// Verifies the final log. Any error that it returns is a violation.
class FailoverVerifier {
 public:
  FailoverVerifier(Log log, FailoverStats* stats) : log_(std::move(log)), stats_(stats) {}

  absl::Status Verify(const Acknowledged& acknowledged, std::size_t processes) {
    for (const char* const topic : {"fast", "safe", "counter"}) {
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
      EVENTLOG_RETURN_IF_ERROR(VerifyProcess(process, acknowledged[process]));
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

  absl::Status VerifyProcess(std::size_t process, const Acknowledged::value_type& acknowledged) {
    for (std::size_t series = 0; series < kSeries; ++series) {
      const std::string key = KeyOfSeries(process, series);
      const int64_t stored = last_[series == kOneSafe ? "safe" : "fast"][key];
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
    ShareConsumerOptions options = kWorkers;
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
  // With a small journal, some kills happen during checkpoints.
  const LogOptions small = {.directory = options.directory,
                            .max_write_bytes = 128 << 10,
                            .max_record_bytes = 64 << 10,
                            .tuning = {.journal_bytes = options.seed % 2 == 0 ? 1 << 20 : 8 << 20}};
  SharedMemory<Acknowledged> acknowledged;
  ProcessPool pool(
      small, options.seed, [&](Log* log, std::size_t process) -> absl::StatusOr<ProcessPool::Step> {
        const auto member = std::make_shared<PoolWorker>(
            log, process, options.seed * ProcessPool::kMaxProcesses + process, &*acknowledged);
        EVENTLOG_RETURN_IF_ERROR(member->Open());
        return ProcessPool::Step([member] { return member->Step(); });
      });
  std::string wrong = pool.Run(options.failovers);
  stats->failovers += pool.failovers();
  stats->kills += pool.kills();
  if (!wrong.empty()) return wrong;
  absl::StatusOr<Log> log = Log::Open(small);
  const absl::Status verified =
      log.ok() ? FailoverVerifier(*std::move(log), stats).Verify(*acknowledged, pool.processes())
               : log.status();
  if (!verified.ok()) return verified.ToString();
  std::filesystem::remove_all(options.directory);
  return "";
}

}  // namespace eventlog::test
