// The server's CPU time per record for Kafka clients, and its group commit.
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "baselines/frames.h"
#include "eventlog/kafka_server.h"
#include "eventlog/metrics.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/kafka_load.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

uint16_t PortOf(const KafkaServer& server) {
  const std::string address = server.address();
  return static_cast<uint16_t>(std::stoi(address.substr(address.find(':') + 1)));
}

ServingChild ServeLog(const std::string& directory) {
  return ServingChild([&](const ServingChild::Wait& wait) {
    OpenedTopic opened(directory, Durability::kProcess);
    const KafkaServer server = Value(KafkaServer::Start(opened.log));
    wait(PortOf(server));
  });
}

// Returns the server's CPU time while `work` uses it, in nanoseconds per record.
template <typename Work>
double CpuFor(const ServingChild& server, int64_t records, const Work& work) {
  const FrameSocket socket(server.port());
  const double before = server.CpuSeconds();
  work(socket);
  return (server.CpuSeconds() - before) * 1e9 / static_cast<double>(records);
}

double CpuToMove(std::size_t answer_bytes, const std::string& frame, int64_t count,
                 int64_t in_flight, int64_t records) {
  const ServingChild server(
      [&](const ServingChild::Wait& wait) { ServeBytes(answer_bytes, wait); });
  return CpuFor(server, records,
                [&](const FrameSocket& socket) { SendAll(socket, frame, count, in_flight); });
}

Measurement Produce(const std::string& parent, int64_t batch, int64_t batches) {
  const Scratch scratch(parent);
  const std::string frame = ProduceFrame(kTopic, batch);
  std::size_t answer_bytes = 0;
  const double ours = CpuFor(ServeLog(scratch / "log"), batch * batches, [&](const auto& socket) {
    answer_bytes = ProduceAll(socket, frame, batches);
  });
  return {ours, CpuToMove(answer_bytes, frame, batches, kInFlightRequests, batch * batches)};
}

Measurement Fetch(const std::string& parent, int64_t batch, int64_t batches) {
  const Scratch scratch(parent);
  const std::string frame = ProduceFrame(kTopic, batch);
  const ServingChild server = ServeLog(scratch / "log");
  ProduceAll(FrameSocket(server.port()), frame, batches);
  int64_t answers = 0;
  const double ours = CpuFor(server, batch * batches, [&](const FrameSocket& socket) {
    answers = FetchAll(socket, kTopic, batch * batches);
  });
  const auto answer_bytes = static_cast<std::size_t>(std::ssize(frame) * batches / answers);
  return {ours, CpuToMove(answer_bytes, FetchFrame(kTopic, 0), answers, 1, batch * batches)};
}

double FsyncsOf(const Log& log) {
  constexpr std::string_view kName = "\neventlog_sync_duration_seconds_count";
  const std::string text = PrometheusText(log);
  return std::stod(text.substr(text.find(' ', text.find(kName))));
}

struct Produced {
  double records_per_second = 0;
  double batches_per_fsync = 0;
};

// Sixteen clients produce batches of ten records to 32 partitions, with five requests in flight
// each. A request has a batch for `width` partitions.
Produced ProduceConcurrently(const std::string& parent, Durability durability, int32_t width,
                             int64_t batches) {
  constexpr int32_t kPartitions = 32;
  constexpr int kClients = 16;
  constexpr int64_t kInFlight = 5;
  constexpr int64_t kRecords = 10;
  const Scratch scratch(parent);
  OpenedTopic opened({.directory = scratch.path()},
                     {.partitions = kPartitions, .durability = durability});
  const KafkaServer server = Value(KafkaServer::Start(opened.log));
  std::vector<std::string> frames;
  for (int32_t first = 0; first < kPartitions; first += width) {
    frames.push_back(ProduceFrame(kTopic, kRecords, first, width));
  }
  const int64_t requests = batches / width / kClients;
  const auto produce = [&](int64_t client) {
    const FrameSocket socket(PortOf(server));
    std::string answer;
    for (int64_t i = 0; i < requests + kInFlight; ++i) {
      if (i >= kInFlight) Check(socket.Receive(&answer), "the server closed the connection");
      if (i < requests) socket.Send(frames[static_cast<std::size_t>(client + i) % frames.size()]);
    }
  };
  const auto run = [&] {
    std::vector<std::jthread> clients;
    for (int client = 0; client < kClients; ++client) clients.emplace_back(produce, client);
  };
  run();  // creates the segments and the journal's files
  const double fsyncs = FsyncsOf(opened.log);
  const double seconds = SecondsOf(run);
  const int64_t sent = requests * width * kClients;
  int64_t stored = 0;
  for (int32_t i = 0; i < kPartitions; ++i) {
    stored += Value(opened.topic.GetWatermarks(i)).high_watermark;
  }
  Check(stored == 2 * sent * kRecords, "the server has rejected batches");
  return {static_cast<double>(sent * kRecords) / seconds,
          static_cast<double>(sent) / (FsyncsOf(opened.log) - fsyncs)};
}

Benchmarks GroupCommits(const std::string& parent, const std::string& name, int32_t width,
                        int64_t batches) {
  const auto produce = [=](Durability durability) {
    return ProduceConcurrently(parent, durability, width, batches);
  };
  const std::string remark =
      "16 clients, 32 partitions; partitions per request: " + std::to_string(width);
  return {{.name = name + "_disk_vs_process",
           .unit = "records/s",
           .versus = "a `process` topic",
           .bar = AtLeast(0.5, 0.8),
           .measure =
               [=] {
                 return Measurement{produce(Durability::kDisk).records_per_second,
                                    produce(Durability::kProcess).records_per_second};
               },
           .remark = remark},
          {.name = name + "_batches_per_fsync",
           .unit = "batches",
           .bar = AtLeast(8, 32),
           .measure = [=] { return Measurement{produce(Durability::kDisk).batches_per_fsync}; },
           .remark = remark}};
}

double SecondsToCreateTopics(const std::string& parent) {
  const Scratch scratch(parent);
  const ServingChild server = ServeLog(scratch / "log");
  const FrameSocket socket(server.port());
  return SecondsOf([&] {
    for (int first = 0; first < 4000; first += 500) {
      std::vector<std::string> names;
      for (int i = first; i < first + 500; ++i) names.push_back("topic-" + std::to_string(i));
      Check(CreateTopics(socket, names), "the topics were not created");
    }
  });
}

}  // namespace

Benchmarks KafkaBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t records = settings.Amount(3'000'000);
  using Measure = Measurement (*)(const std::string&, int64_t, int64_t);
  const auto row = [=](const char* name, Measure measure, int64_t batch, const char* remark) {
    return Benchmark{.name = name,
                     .unit = "nanoseconds",
                     .versus = "a server that only receives and sends as many bytes",
                     .measure = [=] { return measure(parent, batch, records / batch); },
                     .remark = remark};
  };
  Benchmarks all = {
      row("kafka_produce_cpu_vs_tcp", Produce, kLargeBatch,
          "processor time of the server for a record, in batches of 9,000"),
      row("kafka_produce_small_cpu_vs_tcp", Produce, kSmallBatch, "the same in batches of 150"),
      row("kafka_fetch_cpu_vs_tcp", Fetch, kLargeBatch, "a megabyte in an answer"),
      row("kafka_fetch_small_cpu_vs_tcp", Fetch, kSmallBatch, "the same in batches of 150"),
      {.name = "kafka_create_4000_topics_ms",
       .unit = "milliseconds",
       .bar = AtMost(4000, 1000),
       .measure = [=] { return Measurement{1e3 * SecondsToCreateTopics(parent)}; },
       .remark = "500 in a request"},
  };
  for (const auto& [name, width] : {std::pair("kafka_wide", 32), std::pair("kafka_narrow", 1)}) {
    for (Benchmark& benchmark : GroupCommits(parent, name, width, records / 20)) {
      all.push_back(std::move(benchmark));
    }
  }
  return all;
}

}  // namespace eventlog::bench
