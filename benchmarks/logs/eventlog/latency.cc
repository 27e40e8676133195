#include <algorithm>
#include <cinttypes>
#include <cstdio>

#include "load.h"
#include "operations.h"

namespace eventlog::logs {
namespace {

constexpr int kWarmUpRecords = 20'000;
constexpr std::chrono::milliseconds kCatchUpTime(200);
constexpr std::chrono::microseconds kSendInterval(200);

void PrintReady() {
  std::puts("ready");
  std::fflush(stdout);
}

void WaitForEmptyLine() { Require(std::getchar() == '\n', "expected an empty line on stdin"); }

}  // namespace

void Send(const Job& job, const Topic& topic) {
  std::string value = IncompressibleValue(job.value_bytes);
  SetNumber(0, &value);  // marks the warm-up
  PrintReady();
  WaitForEmptyLine();
  for (int i = 0; i < kWarmUpRecords; ++i) Must(topic.Append({.value = value}));
  std::this_thread::sleep_for(kCatchUpTime);
  for (int64_t i = 0; i < job.max_records; ++i) {
    std::this_thread::sleep_for(kSendInterval);
    SetNumber(NowNs(), &value);
    Must(topic.Append({.value = value}));
  }
  WaitForEmptyLine();  // closing the log now would make the receiver measure a failover
}

void Receive(const Job& job, Log& log, absl::Duration spin) {
  Consumer consumer = Must(log.NewConsumer({.topics = {kTopic}, .tuning = {.spin = spin}}));
  const auto count = static_cast<std::size_t>(job.max_records);
  std::vector<int64_t> latencies_ns;
  latencies_ns.reserve(count);
  ConsumerRecords records;
  PrintReady();
  while (latencies_ns.size() < count) {
    Must(consumer.Poll(absl::Seconds(1), &records));
    for (const RecordView& record : records) {
      const int64_t sent_ns = NumberOf(record.value());
      if (sent_ns != 0) latencies_ns.push_back(NowNs() - sent_ns);
    }
  }
  std::sort(latencies_ns.begin(), latencies_ns.end());
  std::printf("= %zu %" PRId64 " %" PRId64 "\n", latencies_ns.size(), latencies_ns[count / 2],
              latencies_ns[count * 99 / 100]);
}

}  // namespace eventlog::logs
