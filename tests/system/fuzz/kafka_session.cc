// Input: a sequence of Kafka requests, each as API (u8), version (u8), body length (u16) and body.
// The server must respond to each or close the connection.
#include <memory>
#include <optional>
#include <string>

#include "client/handle_access.h"
#include "eventlog/log.h"
#include "eventlog/random.h"
#include "eventlog/testing/manual_clock.h"
#include "io/event_fd.h"
#include "kafka/protocol/requests.h"
#include "kafka/request_handler.h"
#include "net/loop.h"
#include "system/fuzz/bytes.h"
#include "system/fuzz/target.h"
#include "test_broker/clients/interceptor.h"
#include "test_broker/cluster/simulated_cluster.h"

namespace eventlog::test {
namespace {

std::string HeaderOf(const kafka::Api& api, int version) {
  std::string header;
  kafka::Encoder encoder(&header, 0, false);
  int16_t key = api.key;
  auto number = static_cast<int16_t>(version);
  int32_t correlation_id = 1;
  std::string client = "fuzzer";
  encoder(key, number, correlation_id, client);
  if (version >= api.flexible_from) header.push_back(0);  // no tagged fields
  return header;
}

// Makes producer IDs deterministic, so that they match those in the seeds and the corpus.
class SeededIds final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override {
    // The server drops the lowest bit.
    const uint64_t id =
        bytes.size() == sizeof id ? 2 * (946'684'800'000'000 + producers_++) : others_++;
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      bytes[i] = static_cast<char>(id >> (i % sizeof id * 8));
    }
  }

 private:
  uint64_t producers_ = 0;
  uint64_t others_ = 0;  // for the IDs of the log and its topics
};

}  // namespace

FUZZ_TARGET(kafka_session) {
  ManualClock clock;
  SeededIds ids;
  Log log = *Log::Open({.memory = true, .clock = &clock, .random = &ids});
  net::Loop loop;
  kafka::SimulatedCluster cluster(2, 2);
  kafka::Brokers brokers(nullptr, &cluster);
  EVENTLOG_ASSERT(brokers.AddListener("").ok());
  brokers.Add(0, 9092);
  brokers.Add(0, 9093);
  kafka::Faults faults;
  kafka::Interceptor* interceptor = nullptr;
  kafka::RequestHandler handler(internal::HandleAccess::State(log), &loop,
                                *internal::EventFd::Create(), kafka::BrokerSettings(),
                                KafkaServerOptions().max_memory_bytes, &brokers,
                                kafka::Interceptor::Hooks(&faults, &interceptor));
  bool has_answers = false;
  while (!input.empty()) {
    const kafka::Api& api = kafka::kApis[Take<uint8_t>(&input) % std::size(kafka::kApis)];
    const int versions = api.max_version - api.min_version + 1;
    const int version = api.min_version + Take<uint8_t>(&input) % versions;
    const std::string_view body = TakeBytes(&input, Take<uint16_t>(&input));
    auto replies = std::make_shared<int>(0);
    handler.Handle(kafka::Exchange({"127.0.0.1", "127.0.0.1", 9092},
                                   net::Pinned(HeaderOf(api, version) + std::string(body)),
                                   [replies, &has_answers](std::optional<net::Answer> answer) {
                                     ++*replies;
                                     has_answers = has_answers || answer.has_value();
                                   }));
    EVENTLOG_ASSERT(*replies <= 1);
  }
  handler.Clear();
  return has_answers ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace eventlog::test
