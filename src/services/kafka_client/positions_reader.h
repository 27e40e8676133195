// Reads the topic in which a mirror stores its positions.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kafka_client/client.h"
#include "kafka_client/positions.h"

namespace eventlog::inline v1::kafka_client {

class PositionsReader {
 public:
  // `topic` must have one partition. Setting `*is_ending` from another thread interrupts Read.
  static absl::StatusOr<PositionsReader> Open(const KafkaClientOptions& options,
                                              const std::string& topic,
                                              const std::atomic<bool>* is_ending);

  // Reads to the end of the topic, and at least past offset `last`. A newly elected partition
  // leader may report an end offset that is too low, so the caller passes the offset of a record
  // that is known to exist.
  absl::Status Read(int64_t last, Positions* positions);
  // The offset after the last record that was read.
  int64_t end() const { return end_; }

 private:
  Client client_;
  const std::atomic<bool>* is_ending_ = nullptr;
  int64_t end_ = 0;
};

}  // namespace eventlog::inline v1::kafka_client
