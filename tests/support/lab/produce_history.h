// Idempotent Kafka producers with several batches in flight, on a simulated disk. The server's
// writes are rejected at random, and it is killed or loses power at random file system calls. The
// producers retry as clients do. Every record must be stored once, in order, and at the offset that
// the server has acknowledged.
#pragma once

#include <cstdint>
#include <string>

namespace eventlog::test {

// Returns the first violation, or an empty string. Deterministic.
std::string RunProduceHistory(uint64_t seed, int crashes);

}  // namespace eventlog::test
