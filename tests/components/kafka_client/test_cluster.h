// A cluster for tests: the Apache Kafka at EVENTLOG_KAFKA_ADDRESS if that is set, or else an
// in-process KafkaServer.
#pragma once

#include <cstdlib>
#include <memory>
#include <string>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_client.h"
#include "eventlog/kafka_server.h"
#include "fmt/format.h"

namespace eventlog::test {

class Cluster {
 public:
  Cluster() {
    if (const char* const address = getenv("EVENTLOG_KAFKA_ADDRESS"); address != nullptr) {
      address_ = address;
      return;
    }
    log_ = *Log::Open({.memory = true});
    server_ = *KafkaServer::Start(log_);
    address_ = server_.address();
  }

  KafkaClientOptions Options() const { return {.bootstrap_servers = address_}; }
  Log Open(std::string_view name = "test") const { return *OpenKafka(Options(), name); }
  // Returns a unique name, because an external cluster retains the topics of other tests.
  std::string Unique(std::string_view name) const {
    static int count = 0;
    return fmt::format("{}-{}-{}", name, absl::GetCurrentTimeNanos(), ++count);
  }

 private:
  Log log_;
  KafkaServer server_;
  std::string address_;
};

}  // namespace eventlog::test
