// CRC-32C, which protects Kafka's batches on the wire.
#pragma once

#include <cstdint>
#include <string_view>

namespace eventlog::inline v1::kafka {

// Returns the checksum of `bytes`. Pass the checksum of preceding data as `before` to extend it.
uint32_t Crc32c(std::string_view bytes, uint32_t before = 0);

}  // namespace eventlog::inline v1::kafka
