// The key of a record that only one share group receives, such as a redriven job. That group sees
// the inner key, and all other readers skip the record. Key lookups and compaction use the whole
// key, so the record supersedes none that others can read.
//
//      mark     the 12 bytes "\xff" "eventlog:1" "\xff"; the digit is the version
//      group    u32 length, and its bytes
//      has_key  u8: 0 for a null inner key, or 1
//      key      to the end
//
// Any other key is an ordinary one.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

inline constexpr std::string_view kAddressMark =
    "\xff"
    "eventlog:1\xff";

struct AddressedKey {
  std::string_view group = {};
  BytesView key = {};
};

std::string EncodeAddressedKey(const AddressedKey& addressed);
// Returns nullopt for an ordinary key. The result points into `key`.
std::optional<AddressedKey> DecodeAddressedKey(std::string_view key);

}  // namespace eventlog::inline v1::internal
