// A request to all replicas to erase something, stored as the value of a record of the compacted
// topic "__:erasures". A replica that was away finds the requests there, even after a full copy.
//
//       0  u16  version   1
//       2  u8   kind      0 leftovers, 1 compact, 2 remove
//       3  i32  topic_id
//
// The remaining bytes are offsets, each an i64. The record's key is the first 7 bytes, followed for
// the kind "remove" by the checksum of the value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// No application can have created a topic with this name.
inline constexpr std::string_view kErasuresTopic = "__:erasures";

// Every kind also erases the leftover copies of all deleted records.
struct ErasureRequest {
  enum class Kind : uint8_t {
    kLeftovers = 0,
    kCompact = 1,  // `offsets` has the end of each partition at the time of the request
    kRemove = 2,   // removes the records at the ascending `offsets` from a managed topic
  };
  Kind kind = Kind::kLeftovers;
  int32_t topic_id = 0;
  std::vector<int64_t> offsets = {};
  friend bool operator==(const ErasureRequest&, const ErasureRequest&) = default;
};

std::string EncodeErasureRequest(const ErasureRequest& request);
// A request makes the earlier ones with the same key unnecessary.
std::string ErasureRequestKey(const ErasureRequest& request);
// Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<ErasureRequest> DecodeErasureRequest(std::string_view bytes);

}  // namespace eventlog::inline v1::internal
