// A private Apache Kafka broker on the loopback interface, from `./dev setup servers`. It has
// Kafka's default configuration, which does not fsync, and the JVM options of its start scripts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/child.h"

namespace eventlog::bench {

class ApacheKafka {
 public:
  // Creates `directory`, and blocks until the broker accepts connections.
  explicit ApacheKafka(const std::string& directory);

  uint16_t port() const { return port_; }
  // Returns the CPU time that the broker has used so far, without that of the JIT compiler, which a
  // broker that has run for days no longer needs.
  double CpuSeconds() const;

 private:
  uint16_t port_ = 0;
  std::optional<RunningProgram> broker_;
};

}  // namespace eventlog::bench
