// The mirror links librdkafka. Nothing is sent, because the name is missing.
#include "eventlog/eventlog.h"
#include "eventlog/kafka_mirror.h"

int main() {
  auto log = eventlog::Log::Open({.memory = true});
  const auto mirror = eventlog::KafkaMirror::Start(
      *log, {.kafka = {.bootstrap_servers = "kafka.example:9092"}, .topics = {"*"}});
  return eventlog::ReasonOf(mirror.status()) == eventlog::ErrorReason::kInvalidOption ? 0 : 1;
}
