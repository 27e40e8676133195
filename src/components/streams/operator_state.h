// The bytes of what operators keep in stores, and send each other through topics. Decoders return
// InvalidArgument for bytes that cannot be.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"
#include "eventlog/streams/internal/held_results.h"
#include "eventlog/streams/serde.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// A value that may be missing: no bytes, or a 1 and those of the value.
std::string EncodeNullable(std::optional<std::string_view> value);
std::optional<std::string> DecodeNullable(std::string_view bytes);

// As MembersSerde writes them: the five members of Held, then the key and value of each header.
struct HeldItem {
  Held held = {};
  Headers headers = {};
};
std::string EncodeHeld(const Held& held, HeadersView headers);
absl::StatusOr<HeldItem> DecodeHeld(std::string_view bytes);

// The values that wait in a join with one key and time, as Kafka's ListSerde writes them: a 1,
// their number, and each with its size and the byte of its side.
std::string EncodeUnjoined(bool is_left, const std::vector<std::string_view>& values);
absl::StatusOr<std::vector<std::string_view>> DecodeUnjoined(std::string_view bytes);

// --- a join by a foreign key, see foreign_key_join.cc

// From the left table to the partition of a foreign key.
struct Subscription {
  enum Action : int32_t {
    kSet = 0,      // the row has this value
    kMoveIn = 1,   // and it referred to another key before
    kMoveOut = 2,  // it refers to another key now
    kDelete = 3,
  };
  int32_t action = kSet;
  int64_t version = 0;
  std::string key = {};
  std::string value = {};
  std::string foreign_key = {};  // nullable
};

// From there to the partition of the row.
struct Answer {
  int32_t action = Subscription::kSet;
  int64_t version = 0;
  std::string key = {};
  std::string result = {};  // nullable
};

// What that partition knows of the row.
struct RowVersion {
  int64_t version = 0;  // the highest
  bool has_result = false;
  std::string moves = {};  // the versions of those of which one half has come, 8 bytes each
};

}  // namespace streams_internal

template <>
struct Serde<streams_internal::Subscription>
    : MembersSerde<&streams_internal::Subscription::action,
                   &streams_internal::Subscription::version, &streams_internal::Subscription::key,
                   &streams_internal::Subscription::value,
                   &streams_internal::Subscription::foreign_key> {};
template <>
struct Serde<streams_internal::Answer>
    : MembersSerde<&streams_internal::Answer::action, &streams_internal::Answer::version,
                   &streams_internal::Answer::key, &streams_internal::Answer::result> {};
template <>
struct Serde<streams_internal::RowVersion> : MembersSerde<&streams_internal::RowVersion::version,
                                                          &streams_internal::RowVersion::has_result,
                                                          &streams_internal::RowVersion::moves> {};

}  // namespace eventlog::inline v1
