#include "support/lab/failover_worker.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/rng.h"

namespace eventlog::test {
namespace {

constexpr int64_t kMany = 20;  // records in one step of kManyFast and kSent
// Enough for the catalog to grow beyond the size at which changes are appended to it.
constexpr int64_t kTopicsPerProcess = 8;

std::string NameOfCreatedTopic(std::size_t process, int64_t number) {
  return fmt::format("created-{}-{}", process, number);
}

absl::Status CheckNotStale(std::string_view call, std::string_view key, int64_t seen,
                           int64_t acknowledged) {
  if (seen >= acknowledged) return absl::OkStatus();
  return absl::DataLossError(fmt::format(
      "a stale read: {} returned number {} of \"{}\", but {} was acknowledged before the call",
      call, seen, key, acknowledged));
}

int64_t NumberIn(const Record& record) { return std::stoll(record.value.value_or("0")); }

// One process of the pool. A consumer group copies "safe" to "copies", and a work queue to "done".
class PoolWorker {
 public:
  PoolWorker(Log* log, const FailoverTask& task)
      : log_(log),
        process_(task.process),
        rng_(task.seed * kMaxPoolProcesses + task.process),
        facts_(task.facts),
        acknowledged_(task.facts->acknowledged[task.process]) {}

  absl::Status Open() {
    const TopicOptions fast = {.partitions = 2, .durability = Durability::kProcess};
    EVENTLOG_ASSIGN_OR_RETURN(fast_, log_->OpenTopic("fast", fast));
    EVENTLOG_ASSIGN_OR_RETURN(safe_, log_->OpenTopic("safe", {.partitions = 4}));
    EVENTLOG_ASSIGN_OR_RETURN(counter_, log_->OpenTopic("counter", {.key_index = true}));
    EVENTLOG_ASSIGN_OR_RETURN(
        indexed_,
        log_->OpenTopic("indexed", {.durability = Durability::kProcess, .key_index = true}));
    EVENTLOG_ASSIGN_OR_RETURN(copies_, log_->OpenTopic("copies"));
    EVENTLOG_ASSIGN_OR_RETURN(done_, log_->OpenTopic("done"));
    EVENTLOG_ASSIGN_OR_RETURN(producer_, log_->NewProducer());
    EVENTLOG_ASSIGN_OR_RETURN(worker_, log_->NewShareConsumer(FailoverQueueOptions()));
    EVENTLOG_ASSIGN_OR_RETURN(reader_, log_->NewConsumer({.topics = {"fast", "safe", "indexed"}}));
    return Join();
  }

  absl::Status Step() {
    static constexpr std::array kOtherSteps = {&PoolWorker::Copy, &PoolWorker::DoJobs,
                                               &PoolWorker::CheckPoll, &PoolWorker::CheckLatest,
                                               &PoolWorker::CheckNewestTopic};
    const uint64_t choice = rng_.Below(kSeries + kOtherSteps.size());
    return choice < kSeries ? Write(static_cast<Series>(choice))
                            : (this->*kOtherSteps[choice - kSeries])();
  }

 private:
  using TopicAndKey = std::pair<std::string, std::string>;

  absl::Status Write(Series series) {
    const int64_t before = acknowledged_[series].load();
    if (series == kNewTopics && before == kTopicsPerProcess) return absl::OkStatus();
    const int64_t count = series == kManyFast || series == kSent ? kMany : 1;
    const std::string key = KeyOfSeries(process_, series);
    std::vector<std::string> values;
    for (int64_t i = 1; i <= count; ++i) values.push_back(std::to_string(before + i));
    std::vector<ProducerRecord> records;
    for (const std::string& value : values) records.push_back({.key = key, .value = value});
    const absl::Status stored = Store(series, records);
    if (series == kVersioned && ReasonOf(stored) == ErrorReason::kConflict) {
      return absl::OkStatus();  // a later step retries
    }
    EVENTLOG_RETURN_IF_ERROR(stored);
    acknowledged_[series].store(before + count);
    facts_->last_writer[series].store(process_);
    return absl::OkStatus();
  }

  absl::Status Store(Series series, const std::vector<ProducerRecord>& records) {
    if (series == kManyFast) return fast_.AppendAll(records);
    if (series == kVersioned) return AppendToCounter(records[0]);
    if (series == kIndexed) return AppendToOwnKey(records[0]);
    if (series == kNewTopics) return CreateTopicWith(records[0]);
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
    const std::string next = std::to_string(NumberIn(last) + 1);
    WriteBatch batch;
    batch.Append(counter_, {.key = "count", .value = next, .expected_version = last.offset});
    return log_->Write(batch.Append(fast_, record));
  }

  // No other process writes this key, so a conflict is a violation.
  absl::Status AppendToOwnKey(ProducerRecord record) {
    record.expected_version = own_version_;
    EVENTLOG_ASSIGN_OR_RETURN(const RecordMetadata stored, indexed_.Append(record));
    own_version_ = stored.offset;
    return absl::OkStatus();
  }

  absl::Status CreateTopicWith(const ProducerRecord& record) {
    const int64_t number = acknowledged_[kNewTopics].load() + 1;
    const Durability durability = number % 2 == 0 ? Durability::kProcess : Durability::kDisk;
    EVENTLOG_ASSIGN_OR_RETURN(
        const Topic topic,
        log_->CreateTopic(NameOfCreatedTopic(process_, number), {.durability = durability}));
    return topic.Append(record).status();
  }

  // Polls to the end. Each series must be in order, and include all that was acknowledged before.
  absl::Status CheckPoll() {
    std::map<TopicAndKey, int64_t> due;
    for (std::size_t process = 0; process < kMaxPoolProcesses; ++process) {
      for (std::size_t series = 0; series < kNewTopics; ++series) {
        const int64_t number = facts_->acknowledged[process][series].load();
        if (number > 0) due[{TopicOfSeries(series), KeyOfSeries(process, series)}] = number;
      }
    }
    do {
      EVENTLOG_RETURN_IF_ERROR(reader_.Poll(absl::ZeroDuration(), &records_));
      for (const RecordView& record : records_) {
        const int64_t next = ++polled_[TopicAndKey(record.topic(), record.key())];
        if (record.value() == std::to_string(next)) continue;
        return absl::DataLossError(fmt::format("Poll returned number {} of \"{}\", expected {}",
                                               record.value(), record.key(), next));
      }
    } while (!records_.caught_up());
    for (const auto& [name, number] : due) {
      EVENTLOG_RETURN_IF_ERROR(CheckNotStale("Poll", name.second, polled_[name], number));
    }
    return absl::OkStatus();
  }

  // Looks up a key of a `process` topic, and the counter, which is in a `disk` topic.
  absl::Status CheckLatest() {
    const std::size_t writer = facts_->last_writer[kIndexed].load();
    const int64_t number = facts_->acknowledged[writer][kIndexed].load();
    const std::string key = KeyOfSeries(writer, kIndexed);
    EVENTLOG_ASSIGN_OR_RETURN(const Record latest, indexed_.Latest(key));
    EVENTLOG_RETURN_IF_ERROR(CheckNotStale("Latest", key, NumberIn(latest), number));
    int64_t increments = 0;
    for (const auto& of_process : facts_->acknowledged) increments += of_process[kVersioned].load();
    EVENTLOG_ASSIGN_OR_RETURN(const Record counter, counter_.Latest("count"));
    return CheckNotStale("Latest", "count", NumberIn(counter), increments);
  }

  absl::Status CheckNewestTopic() {
    const std::size_t writer = facts_->last_writer[kNewTopics].load();
    const int64_t number = facts_->acknowledged[writer][kNewTopics].load();
    return number == 0 ? absl::OkStatus() : VerifyCreatedTopic(log_, writer, number);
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
  FailoverFacts* const facts_;
  std::array<std::atomic<int64_t>, kSeries>& acknowledged_;
  Topic fast_, safe_, counter_, indexed_, copies_, done_;
  Producer producer_;
  Consumer copier_, reader_;
  ShareConsumer worker_;
  ConsumerRecords records_;
  std::map<TopicAndKey, int64_t> polled_;  // the last number that `reader_` has returned
  int64_t own_version_ = kNoValue;
};

}  // namespace

LogOptions FailoverLogOptions(const std::string& directory, uint64_t seed) {
  // With a small journal, some kills happen during checkpoints.
  return {.directory = directory,
          .max_write_bytes = 128 << 10,
          .max_record_bytes = 64 << 10,
          .tuning = {.journal_bytes = seed % 2 == 0 ? 1 << 20 : 8 << 20}};
}

ShareConsumerOptions FailoverQueueOptions() {
  return {.group = "workers",
          .topics = {"safe"},
          .max_poll_records = 3,
          .retry_backoff = absl::Milliseconds(1),
          .delivery_count_limit = 1'000};
}

std::string KeyOfSeries(std::size_t process, std::size_t series) {
  return fmt::format("{} {}", process, series);
}

const char* TopicOfSeries(std::size_t series) {
  if (series == kIndexed) return "indexed";
  return series == kOneSafe ? "safe" : "fast";
}

std::string NameOfRecord(const RecordView& record) {
  return fmt::format("{}/{}", record.partition(), record.offset());
}

absl::Status VerifyCreatedTopic(Log* log, std::size_t process, int64_t number) {
  const std::string name = NameOfCreatedTopic(process, number);
  EVENTLOG_RETURN_IF_ERROR(log->DescribeTopic(name));  // OpenTopic would create it
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->OpenTopic(name));
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks marks, topic.GetWatermarks(0));
  if (marks.high_watermark == 1) return absl::OkStatus();
  return absl::DataLossError(
      fmt::format("{} has {} records, but 1 was acknowledged", name, marks.high_watermark));
}

absl::Status RunFailoverWorker(const FailoverTask& task) {
  return RunPoolProcess(FailoverLogOptions(task.directory, task.seed), task.slot,
                        [&task](Log* log) -> absl::StatusOr<PoolStep> {
                          const auto worker = std::make_shared<PoolWorker>(log, task);
                          EVENTLOG_RETURN_IF_ERROR(worker->Open());
                          return PoolStep([worker] { return worker->Step(); });
                        });
}

}  // namespace eventlog::test
