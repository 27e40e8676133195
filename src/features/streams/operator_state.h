// Encodings of the data that operators keep in stores and exchange through topics. Decoders return
// InvalidArgument for malformed input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/held_results.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// Encodes an optional value: empty if absent, otherwise the byte 1 followed by the value.
std::string EncodeNullable(std::optional<std::string_view> value);
std::optional<std::string> DecodeNullable(std::string_view bytes);

// A record that an operator has buffered. It is encoded as a sequence of length-prefixed fields, as
// in MembersSerde: the five members of Held, then the key and value of each header.
struct HeldItem {
  Held held = {};
  Headers headers = {};
};
std::string EncodeHeld(const Held& held, HeadersView headers);
absl::StatusOr<HeldItem> DecodeHeld(std::string_view bytes);

// Encodes the values of the stream records with one key and timestamp that have no join partner
// yet. The format is that of Kafka's ListSerde: the byte 1, the number of values, and then each
// value prefixed with its size and a byte for its join side (left or right).
std::string EncodeUnjoined(bool is_left, const std::vector<std::string_view>& values);
absl::StatusOr<std::vector<std::string_view>> DecodeUnjoined(std::string_view bytes);

// --- foreign-key joins; see foreign_key_join.cc

// A change to a left-table row in a foreign-key join. It is sent to the partition of the row's
// foreign key.
struct Subscription {
  enum Action : int32_t {
    kSet = 0,      // the row was inserted or updated
    kMoveIn = 1,   // the row's foreign key has changed to `foreign_key`
    kMoveOut = 2,  // the row's foreign key is no longer `foreign_key`
    kDelete = 3,
  };
  int32_t action = kSet;
  int64_t version = 0;
  std::string key = {};
  std::string value = {};
  std::string foreign_key = {};  // encoded with EncodeNullable
};

// A result of a foreign-key join. It is sent from the partition of the foreign key to the partition
// of the left-table row.
struct JoinResponse {
  int32_t action = Subscription::kSet;
  int64_t version = 0;
  std::string key = {};
  std::string result = {};  // the joined value, encoded with EncodeNullable
};

// The state that the last stage of a foreign-key join keeps for each left-table row, to detect
// outdated results.
struct RowVersion {
  int64_t version = 0;  // highest version number received for the row
  bool has_result = false;
  // A change of the row's foreign key produces two responses. This lists the version numbers, 8
  // bytes each, of the changes for which only one response has been received so far.
  std::string moves = {};
};

}  // namespace streams_internal

template <>
struct Serde<streams_internal::Subscription>
    : MembersSerde<&streams_internal::Subscription::action,
                   &streams_internal::Subscription::version, &streams_internal::Subscription::key,
                   &streams_internal::Subscription::value,
                   &streams_internal::Subscription::foreign_key> {};
template <>
struct Serde<streams_internal::JoinResponse>
    : MembersSerde<&streams_internal::JoinResponse::action,
                   &streams_internal::JoinResponse::version, &streams_internal::JoinResponse::key,
                   &streams_internal::JoinResponse::result> {};
template <>
struct Serde<streams_internal::RowVersion> : MembersSerde<&streams_internal::RowVersion::version,
                                                          &streams_internal::RowVersion::has_result,
                                                          &streams_internal::RowVersion::moves> {};

}  // namespace eventlog::inline v1
