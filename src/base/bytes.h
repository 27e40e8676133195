// Encoding of little-endian integers and varints. Every read is bounds-checked, so malformed input
// cannot move a cursor past the end.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

namespace eventlog::inline v1::internal {

// Reads a little-endian integer. This is a plain copy, because the platform is little-endian
// (bytes.cc asserts it).
template <typename T>
T LoadLe(const char* from) {
  static_assert(std::is_integral_v<T>);
  T value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

template <typename T>
void StoreLe(char* to, T value) {
  static_assert(std::is_integral_v<T>);
  std::memcpy(to, &value, sizeof value);
}

template <typename T>
void AppendLe(std::string* to, T value) {
  static_assert(std::is_integral_v<T>);
  to->append(reinterpret_cast<const char*>(&value), sizeof value);
}

// Returns the smallest multiple of `unit` that is at least `value`.
template <typename T>
constexpr T RoundUp(T value, std::type_identity_t<T> unit) {
  return (value + unit - 1) / unit * unit;
}

// Protocol Buffers' zigzag varints, as Kafka's records use them.
inline constexpr std::size_t kMaxVarintBytes = 10;
inline uint64_t ZigZag(int64_t value) {
  return (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
}
inline int64_t UnZigZag(uint64_t value) {
  return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
}
// Returns the size of `value` as a signed varint.
inline std::size_t VarintBytes(int64_t value) {
  const uint64_t bits = ZigZag(value);
  if (bits < 0x80) return 1;
  return (static_cast<std::size_t>(std::bit_width(bits)) + 6) / 7;
}
// Writes an already zigzag-encoded value as a varint. Returns a pointer past the last byte written.
inline char* StoreZigZag(char* to, uint64_t bits) {
  while (bits >= 0x80) {
    *to++ = static_cast<char>(bits | 0x80);
    bits >>= 7;
  }
  *to++ = static_cast<char>(bits);
  return to;
}
// Writes `value` as a signed varint and returns a pointer past it. `to` must have room for
// kMaxVarintBytes.
inline char* StoreVarint(char* to, int64_t value) { return StoreZigZag(to, ZigZag(value)); }
// Like StoreVarint, for a size. The size must be below 2^63.
inline char* StoreVarintSize(char* to, std::size_t size) {
  return StoreZigZag(to, uint64_t{size} << 1);
}

// LoadShortVarint reads the varint at *at into *zigzag, without zigzag-decoding it, and advances
// *at. At least two bytes must remain before `end`. It returns false if the varint is longer than
// kMaxShortVarintBytes, is not in its shortest form, or extends past `end`; *at is then
// unspecified.
inline constexpr std::size_t kMaxShortVarintBytes = 3;
inline bool LoadShortVarint(const char** at, const char* end, uint32_t* zigzag) {
  const auto byte = [at](int i) -> uint32_t { return static_cast<unsigned char>((*at)[i]); };
  const uint32_t first = byte(0);
  if (first < 0x80) [[likely]] {
    *zigzag = first;
    *at += 1;
    return true;
  }
  const uint32_t second = byte(1);
  if (second - 1 < 0x7f) [[likely]] {
    *zigzag = first - 0x80 + (second << 7);
    *at += 2;
    return true;
  }
  if (second == 0 || end - *at < 3) return false;
  const uint32_t third = byte(2);
  *zigzag = first - 0x80 + ((second - 0x80) << 7) + (third << 14);
  *at += 3;
  return third - 1 < 0x7f;
}

// Reads untrusted bytes sequentially. After a failed read, ok() is false, and every later read also
// fails and returns zero or an empty string. A decoder therefore checks ok() only at the end, and
// before it uses a decoded number as an allocation size or loop count.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  bool ok() const { return ok_; }
  std::size_t remaining() const { return static_cast<std::size_t>(end_ - at_); }
  const char* position() const { return at_; }

  template <typename T>
  T Read() {
    if (remaining() < sizeof(T)) return Fail(), T{};
    T value = LoadLe<T>(at_);
    at_ += sizeof(T);
    return value;
  }
  // Reads a signed varint. Fails if the encoding is longer than necessary, or if the value has more
  // than 64 bits.
  int64_t ReadVarint() {
    // Nearly all varints of a record take one or two bytes.
    if (at_ == end_) return ReadLongVarint();
    const unsigned first = static_cast<unsigned char>(at_[0]);
    if (first < 0x80) return ++at_, UnZigZag(first);
    if (remaining() == 1) return ReadLongVarint();
    const unsigned second = static_cast<unsigned char>(at_[1]);
    if (second == 0 || second >= 0x80) return ReadLongVarint();
    at_ += 2;
    return UnZigZag((first & 0x7f) | second << 7);
  }
  // Like ReadVarint, but fails if the value does not fit into int32_t.
  int32_t ReadVarint32() {
    const int64_t value = ReadVarint();
    if (value != static_cast<int32_t>(value)) return Fail(), 0;
    return static_cast<int32_t>(value);
  }
  std::string_view ReadBytes(std::size_t size) {
    if (remaining() < size) return Fail(), std::string_view{};
    std::string_view bytes(at_, size);
    at_ += size;
    return bytes;
  }
  // Reads a string that AppendString wrote: its length as u32, then its bytes.
  std::string_view ReadString() { return ReadBytes(Read<uint32_t>()); }

 private:
  int64_t ReadLongVarint();
  void Fail() {
    ok_ = false;
    at_ = end_;
  }

  const char* at_;
  const char* end_;
  bool ok_ = true;
};

// Appends the length as u32 and the bytes. `text` must be shorter than 4 GiB.
void AppendString(std::string* to, std::string_view text);

}  // namespace eventlog::inline v1::internal
