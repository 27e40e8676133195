#include "kafka/protocol/crc32c.h"

#include <array>
#include <cstring>
#include <string>

#if defined(__x86_64__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <asm/hwcap.h>
#include <sys/auxv.h>
#endif

namespace eventlog::inline v1::kafka {
namespace {

// Slicing-by-8 tables: the CRC contribution of a byte that is followed by 0 to 7 other bytes.
using Tables = std::array<std::array<uint32_t, 256>, 8>;

constexpr Tables MakeTables() {
  Tables tables = {};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78U : 0);
      table[byte] = crc;
    }
  }
  return tables;
}

uint64_t WordAt(const char* at) {
  uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}

uint32_t ByTables(std::string_view bytes, uint32_t crc) {
  static constexpr Tables kTables = MakeTables();
  for (; bytes.size() >= sizeof(uint64_t); bytes.remove_prefix(sizeof(uint64_t))) {
    const uint64_t word = WordAt(bytes.data()) ^ crc;
    crc = kTables[7][word & 0xff] ^ kTables[6][word >> 8 & 0xff] ^ kTables[5][word >> 16 & 0xff] ^
          kTables[4][word >> 24 & 0xff] ^ kTables[3][word >> 32 & 0xff] ^
          kTables[2][word >> 40 & 0xff] ^ kTables[1][word >> 48 & 0xff] ^ kTables[0][word >> 56];
  }
  for (const char byte : bytes) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<unsigned char>(byte)) & 0xff];
  }
  return crc;
}

// The CPU's CRC-32C instruction, which processes eight bytes.
#if defined(__x86_64__)
#define EVENTLOG_HAS_CRC32C
#define EVENTLOG_WITH_CRC32C __attribute__((target("sse4.2")))

bool HasInstruction() { return __builtin_cpu_supports("sse4.2") != 0; }

EVENTLOG_WITH_CRC32C inline uint64_t Add(uint64_t crc, const char* at) {
  return _mm_crc32_u64(crc, WordAt(at));
}
#elif defined(__aarch64__)
#define EVENTLOG_HAS_CRC32C
#define EVENTLOG_WITH_CRC32C

bool HasInstruction() { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }

inline uint64_t Add(uint64_t crc, const char* at) {
  asm(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(WordAt(at)));
  return crc;
}
#endif

#if defined(EVENTLOG_HAS_CRC32C)
// The CRC instruction has a latency of three cycles but is pipelined, so we checksum three adjacent
// blocks ("lanes") of this size in parallel.
constexpr std::size_t kLaneBytes = 1 << 10;

// Computes the CRC that results from appending kLaneBytes zero bytes, which is needed to combine
// the CRCs of adjacent blocks. The operation is linear, so it uses one lookup table for each byte
// of the CRC.
class LaneShift {
 public:
  LaneShift() {
    const std::string zeros(kLaneBytes, '\0');
    for (std::size_t bit = 0; bit < 32; ++bit) {
      const uint32_t part = ByTables(zeros, uint32_t{1} << bit);
      for (std::size_t value = 0; value < 256; ++value) {
        if ((value >> bit % 8 & 1) != 0) tables_[bit / 8][value] ^= part;
      }
    }
  }
  uint32_t operator()(uint64_t crc) const {
    return tables_[0][crc & 0xff] ^ tables_[1][crc >> 8 & 0xff] ^ tables_[2][crc >> 16 & 0xff] ^
           tables_[3][crc >> 24 & 0xff];
  }

 private:
  std::array<std::array<uint32_t, 256>, 4> tables_ = {};
};

EVENTLOG_WITH_CRC32C uint32_t ByWords(std::string_view bytes, uint32_t crc) {
  static const LaneShift shift;
  uint64_t wide = crc;
  for (; bytes.size() >= 3 * kLaneBytes; bytes.remove_prefix(3 * kLaneBytes)) {
    uint64_t second = 0;
    uint64_t third = 0;
    const char* const end = bytes.data() + kLaneBytes;
    for (const char* at = bytes.data(); at != end; at += sizeof(uint64_t)) {
      wide = Add(wide, at);
      second = Add(second, at + kLaneBytes);
      third = Add(third, at + 2 * kLaneBytes);
    }
    wide = shift(shift(wide) ^ second) ^ third;
  }
  for (; bytes.size() >= sizeof(uint64_t); bytes.remove_prefix(sizeof(uint64_t))) {
    wide = Add(wide, bytes.data());
  }
  return ByTables(bytes, static_cast<uint32_t>(wide));
}
#endif

}  // namespace

uint32_t Crc32c(std::string_view bytes, uint32_t before) {
#if defined(EVENTLOG_HAS_CRC32C)
  static const bool has_instruction = HasInstruction();
  if (has_instruction) return ~ByWords(bytes, ~before);
#endif
  return ~ByTables(bytes, ~before);
}

}  // namespace eventlog::inline v1::kafka
