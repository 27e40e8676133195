// Decides which unsynced operations survive a power loss.
#pragma once

#include <cstdint>
#include <vector>

#include "support/lab/rng.h"

namespace eventlog::test {

// Randomly picks one of the patterns in which devices lose data. Operations are identified by
// sequence numbers that increase across the whole disk. Not thread-safe.
class Survivors {
 public:
  // `sequences` lists all operations that could be lost.
  Survivors(Rng* rng, const std::vector<int64_t>& sequences);
  // Earlier operations survive and later ones are lost. The given operation may do either.
  static Survivors Until(Rng* rng, int64_t sequence);
  static Survivors All(Rng* rng) { return {rng, Pattern::kEach, 0, 256}; }
  static Survivors None(Rng* rng) { return {rng, Pattern::kEach, 0, 0}; }

  // Returns whether the operation survives. If both outcomes are possible, each call decides anew,
  // so the sectors of one write can differ.
  bool Keeps(int64_t sequence) const;

 private:
  enum class Pattern { kEach, kAllButOne, kOnlyOne, kUntil };

  Survivors(Rng* rng, Pattern pattern, int64_t one, uint64_t chance)
      : rng_(rng), pattern_(pattern), one_(one), chance_(chance) {}

  Rng* rng_;
  Pattern pattern_ = Pattern::kEach;
  int64_t one_ = 0;
  uint64_t chance_ = 128;  // survival probability, out of 256
};

}  // namespace eventlog::test
