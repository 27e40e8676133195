// The workload of one process in the failover campaign.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

#include "eventlog/eventlog.h"
#include "support/lab/pool_process.h"

namespace eventlog::test {

// Each process numbers the records of each series from 1. Their key is "<process> <series>".
// kNewTopics numbers the topics that a process has created, each with one record.
enum Series : std::size_t {
  kOneFast,
  kOneSafe,
  kManyFast,
  kAtomic,
  kSent,
  kVersioned,
  kIndexed,
  kNewTopics,
  kSeries
};

// What the processes have observed, in memory that they share.
struct FailoverFacts {
  // The highest acknowledged number, by process and series.
  std::array<std::array<std::atomic<int64_t>, kSeries>, kMaxPoolProcesses> acknowledged;
  std::array<std::atomic<std::size_t>, kSeries> last_writer;
};

struct FailoverTask {
  std::string directory;
  uint64_t seed = 0;
  std::size_t process = 0;
  PoolSlot* slot = nullptr;
  FailoverFacts* facts = nullptr;
};

LogOptions FailoverLogOptions(const std::string& directory, uint64_t seed);
ShareConsumerOptions FailoverQueueOptions();

std::string KeyOfSeries(std::size_t process, std::size_t series);
// Returns the topic that contains the records of a series other than kNewTopics.
const char* TopicOfSeries(std::size_t series);
std::string NameOfRecord(const RecordView& record);

// Checks that the topic with this number in the series kNewTopics exists, and has exactly one
// record.
absl::Status VerifyCreatedTopic(Log* log, std::size_t process, int64_t number);

// Runs one process of the pool. An error is a violation.
absl::Status RunFailoverWorker(const FailoverTask& task);

}  // namespace eventlog::test
