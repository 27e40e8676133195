// A deterministic random number generator. It gives the same sequence with every compiler, and
// seeding it is free.
#pragma once

#include <cstdint>

namespace eventlog::test {

// SplitMix64. Not thread-safe.
class Rng {
 public:
  explicit Rng(uint64_t seed) : state_(seed) {}

  uint64_t Next() {
    uint64_t mixed = state_ += 0x9e3779b97f4a7c15;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
    return mixed ^ (mixed >> 31);
  }
  // Returns 0 to `sides` - 1. `sides` must be above zero.
  uint64_t Below(uint64_t sides) { return Next() % sides; }
  // Returns true with probability `times` / 256.
  bool Chance(uint64_t times) { return Below(256) < times; }

 private:
  uint64_t state_;
};

}  // namespace eventlog::test
