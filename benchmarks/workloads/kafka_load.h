// A Kafka client that does almost no work, for any broker. It sends prebuilt requests, and reads
// only the error codes and batch headers in the responses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "baselines/frames.h"

namespace eventlog::bench {

inline constexpr int64_t kSmallBatch = 150;   // 16 KB, the Java producer's default
inline constexpr int64_t kLargeBatch = 9000;  // 1 MB, what librdkafka sends under load
inline constexpr int kInFlightRequests = 3;   // in-flight requests per producer
inline constexpr int32_t kFetchBytes = 1 << 20;

// The request has a batch for each of the partitions from `first` on.
std::string ProduceFrame(const std::string& topic, int64_t records, int32_t first = 0,
                         int32_t partitions = 1);
std::string FetchFrame(const std::string& topic, int64_t offset, int32_t max_bytes = kFetchBytes);

// Creates topics with one partition, and returns whether the broker has created all of them.
bool CreateTopics(const FrameSocket& socket, const std::vector<std::string>& names);

// Sends the frame `count` times, and returns the size of a response.
std::size_t SendAll(const FrameSocket& socket, const std::string& frame, int64_t count,
                    int64_t in_flight);
// Like SendAll, for a ProduceFrame. Exits if the broker rejects a batch.
std::size_t ProduceAll(const FrameSocket& socket, const std::string& frame, int64_t count);
// Sends a ProduceFrame once, and returns whether the broker has accepted it.
bool TryProduce(const FrameSocket& socket, const std::string& frame);

// Fetches the first `records` records of partition 0, and returns the number of responses.
int64_t FetchAll(const FrameSocket& socket, const std::string& topic, int64_t records,
                 int32_t max_bytes = kFetchBytes);

}  // namespace eventlog::bench
