#include "support/lab/survivors.h"

#include <iterator>

namespace eventlog::test {

Survivors::Survivors(Rng* rng, const std::vector<int64_t>& sequences) : rng_(rng) {
  if (sequences.empty()) return;
  one_ = sequences[rng->Below(sequences.size())];
  constexpr Pattern kPatterns[] = {Pattern::kEach,      Pattern::kEach,    Pattern::kEach,
                                   Pattern::kAllButOne, Pattern::kOnlyOne, Pattern::kUntil};
  pattern_ = kPatterns[rng->Below(std::size(kPatterns))];
  switch (pattern_) {
    case Pattern::kEach: {
      constexpr uint64_t kChances[] = {0, 8, 64, 128, 192, 248, 256};
      chance_ = kChances[rng->Below(std::size(kChances))];
      break;
    }
    case Pattern::kAllButOne:  // the chosen write loses all or some of its sectors
      chance_ = rng->Chance(128) ? 0 : 128;
      break;
    case Pattern::kOnlyOne:
      chance_ = rng->Chance(128) ? 256 : 128;
      break;
    case Pattern::kUntil:
      break;
  }
}

Survivors Survivors::Until(Rng* rng, int64_t sequence) {
  return {rng, Pattern::kUntil, sequence, 128};
}

bool Survivors::Keeps(int64_t sequence) const {
  if (pattern_ != Pattern::kEach && sequence != one_) {
    return pattern_ == Pattern::kAllButOne || (pattern_ == Pattern::kUntil && sequence < one_);
  }
  return rng_->Chance(chance_);
}

}  // namespace eventlog::test
