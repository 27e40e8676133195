// The fast path for decoding a record that has headers, and whose varints have at most three bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "format/record.h"

namespace eventlog::inline v1::internal {

// Loads a length (-1: null) and that many bytes. May read a few bytes past `end`.
ABSL_ATTRIBUTE_ALWAYS_INLINE inline bool LoadShortBytes(const char** at, const char* end,
                                                        const char** data, uint32_t* size) {
  uint32_t length = 0;
  if (!LoadShortVarint(at, end, &length)) return false;
  *data = length == 1 ? nullptr : *at;
  *size = length >> 1;
  if (((length & 1) != 0 && length != 1) || end - *at < int64_t{*size}) return false;
  *at += *size;
  return true;
}

// Returns whether [at, end) is exactly `count` headers whose lengths each have one byte, and that
// have no null value. Most headers do, and this needs a third of the instructions of
// LoadShortBytes.
ABSL_ATTRIBUTE_ALWAYS_INLINE inline bool AreTinyHeaders(const char* at, const char* end,
                                                        uint32_t count) {
  constexpr unsigned kLongOrNegative = 0x81;
  std::ptrdiff_t position = at - end;
  unsigned bits = 0;
  uint32_t lengths = 0;
  for (; position < 0; ++lengths) {
    const unsigned length = static_cast<unsigned char>(end[position]);
    bits |= length;
    position += 1 + static_cast<std::ptrdiff_t>(length >> 1);
  }
  return position == 0 && lengths == 2 * count && (bits & kLongOrNegative) == 0;
}

ABSL_ATTRIBUTE_ALWAYS_INLINE inline bool AreShortHeaders(const char* at, const char* end,
                                                         uint32_t count) {
  if (AreTinyHeaders(at, end, count)) return true;
  for (uint32_t left = count; left > 0; --left) {
    const char* data = nullptr;
    uint32_t size = 0;
    if (!LoadShortBytes(&at, end, &data, &size) || data == nullptr ||
        !LoadShortBytes(&at, end, &data, &size)) {
      return false;
    }
  }
  return at == end;
}

// Like DecodePlainRecord, but the record may have headers.
ABSL_ATTRIBUTE_ALWAYS_INLINE inline bool DecodeShortRecord(std::string_view* bytes,
                                                           EncodedRecord* record) {
  constexpr std::ptrdiff_t kSlack = 2 * kMaxShortVarintBytes;  // lets loads skip bounds checks
  const char* at = bytes->data();
  const char* const limit = at + bytes->size();
  uint32_t body = 0;
  if (limit - at < kSlack || !LoadShortVarint(&at, limit, &body) || (body & 1) != 0 ||
      (body >> 1) + 1 < kMinRecordBytes || limit - at < int64_t{body >> 1} + kSlack) {
    return false;
  }
  const char* const end = at + (body >> 1);
  ++at;  // attributes, unused
  uint32_t timestamp_delta = 0;
  uint32_t offset_delta = 0;
  uint32_t count = 0;
  if (!LoadShortVarint(&at, end, &timestamp_delta) || !LoadShortVarint(&at, end, &offset_delta) ||
      !LoadShortBytes(&at, end, &record->key, &record->key_size) ||
      !LoadShortBytes(&at, end, &record->value, &record->value_size)) {
    return false;
  }
  const char* const with_count = at;
  if (!LoadShortVarint(&at, end, &count) || ((offset_delta | count) & 1) != 0) return false;
  if (!AreShortHeaders(at, end, count >> 1)) return false;
  record->timestamp_delta_ms = UnZigZag(timestamp_delta);
  record->offset_delta = static_cast<int32_t>(offset_delta >> 1);
  record->headers_with_count = count == 0 ? nullptr : with_count;
  record->headers_end = end;
  *bytes = {end, limit};
  return true;
}

}  // namespace eventlog::inline v1::internal
