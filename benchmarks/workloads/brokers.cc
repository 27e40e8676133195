// The CPU time per record of `eventlog serve` and of Apache Kafka, for the same requests. Both run
// for all repetitions, and neither fsyncs the records.
#include <unistd.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "baselines/frames.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "peers/apache_kafka.h"
#include "workloads/benchmarks.h"
#include "workloads/kafka_load.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int64_t kTinyBatch = 10;  // for the warm-up
constexpr int64_t kBatchSizes[] = {kTinyBatch, kSmallBatch, kLargeBatch};

std::string TopicFor(int64_t batch) { return "batches-of-" + std::to_string(batch); }

// What a broker and its client have used, in nanoseconds per record.
struct Cost {
  double server_cpu = 0;
  double client_cpu = 0;
  double elapsed = 0;
};

class Brokers {
 public:
  Brokers(const std::string& parent, int64_t records)
      : scratch_(parent), records_(records), kafka_(scratch_ / "kafka") {
    Log log = Value(Log::Open({.directory = scratch_ / "log"}));
    std::vector<std::string> topics;
    for (const int64_t batch : kBatchSizes) {
      topics.push_back(TopicFor(batch));
      Check(log.OpenTopic(topics.back(), {.durability = Durability::kProcess}).status());
    }
    Check(log.Close());
    port_ = UnusedPorts(1)[0];
    serve_.emplace(std::vector<std::string>{EVENTLOG_BENCH_TOOL, "serve", scratch_ / "log",
                                            "--listen", "127.0.0.1:" + std::to_string(port_)});
    Check(CreateTopics(FrameSocket(kafka_.port()), topics), "Apache Kafka has rejected the topics");
    Await([&] { return IsListening(port_); });
    for (const uint16_t port : {port_, kafka_.port()}) WarmUp(FrameSocket(port));
  }

  Measurement Produce(int64_t batch) const {
    const std::string frame = ProduceFrame(TopicFor(batch), batch);
    return Compare([&](const FrameSocket& socket) { ProduceAll(socket, frame, records_ / batch); });
  }
  // Reads the records of the warm-up, from the page cache.
  Measurement Fetch(int64_t batch) const {
    return Compare([&](const FrameSocket& socket) { FetchAll(socket, TopicFor(batch), records_); });
  }

 private:
  using Load = std::function<void(const FrameSocket& socket)>;

  // The JVM fully optimizes a method only after about 15,000 calls, so most requests are tiny.
  void WarmUp(const FrameSocket& socket) const {
    constexpr int kRounds = 5;
    constexpr int64_t kRequests = 10'000;
    for (const int64_t batch : kBatchSizes) {
      const std::string frame = ProduceFrame(TopicFor(batch), batch);
      Await([&] { return TryProduce(socket, frame); });  // until the partition has a leader
      if (batch == kTinyBatch) continue;
      ProduceAll(socket, frame, records_ / batch);
      FetchAll(socket, TopicFor(batch), records_);
    }
    const std::string topic = TopicFor(kTinyBatch);
    const std::string frame = ProduceFrame(topic, kTinyBatch);
    for (int round = 0; round < kRounds; ++round) {
      ProduceAll(socket, frame, kRequests);
      FetchAll(socket, topic, kRequests * kTinyBatch, static_cast<int32_t>(frame.size()));
    }
  }
  Cost CostOf(uint16_t port, const std::function<double()>& cpu_seconds, const Load& load) const {
    const FrameSocket socket(port);
    const double server_before = cpu_seconds();
    const double client_before = CpuSecondsOf(getpid());
    const double seconds = SecondsOf([&] { load(socket); });
    const double client = CpuSecondsOf(getpid()) - client_before;
    const double scale = 1e9 / static_cast<double>(records_);
    return {scale * (cpu_seconds() - server_before), scale * client, scale * seconds};
  }
  Measurement Compare(const Load& load) const {
    const Cost ours = CostOf(port_, [&] { return CpuSecondsOf(serve_->pid()); }, load);
    const Cost theirs = CostOf(kafka_.port(), [&] { return kafka_.CpuSeconds(); }, load);
    return {
        .ours = ours.server_cpu,
        .theirs = theirs.server_cpu,
        .detail = absl::StrFormat(
            "%.2f M records/s, with %.0f ns in the client; Apache Kafka: %.2f M/s, with %.0f ns",
            1e3 / ours.elapsed, ours.client_cpu, 1e3 / theirs.elapsed, theirs.client_cpu)};
  }

  const Scratch scratch_;
  const int64_t records_;
  const ApacheKafka kafka_;
  uint16_t port_ = 0;
  std::optional<RunningProgram> serve_;
};

}  // namespace

Benchmarks BrokerBenchmarks(const Settings& settings) {
  const auto brokers = std::make_shared<std::optional<Brokers>>();
  const std::string parent = settings.directory;
  const int64_t records = settings.Amount(300 * kLargeBatch, 3);
  using Measure = Measurement (Brokers::*)(int64_t) const;
  const auto row = [&](const char* name, Measure measure, int64_t batch) {
    return Benchmark{
        .name = name,
        .unit = "nanoseconds",
        .versus = "Apache Kafka",
        .measure =
            [=] {
              if (!brokers->has_value()) brokers->emplace(parent, records);
              return (**brokers.*measure)(batch);
            },
        .remark = absl::StrFormat("the server's CPU time per record, in batches of %d", batch),
        .is_slow = true,
        .needs_setup = true};
  };
  return {row("apache_kafka_produce_cpu", &Brokers::Produce, kLargeBatch),
          row("apache_kafka_produce_small_cpu", &Brokers::Produce, kSmallBatch),
          row("apache_kafka_fetch_cpu", &Brokers::Fetch, kLargeBatch),
          row("apache_kafka_fetch_small_cpu", &Brokers::Fetch, kSmallBatch)};
}

}  // namespace eventlog::bench
