#include <stdlib.h>

#include "eventlog/random.h"

namespace eventlog::inline v1 {
namespace {

class SystemRandom final : public Random {
 public:
  void Fill(absl::Span<char> bytes) override { arc4random_buf(bytes.data(), bytes.size()); }
};

}  // namespace

Random* Random::System() {
  static Random* const random = new SystemRandom;
  return random;
}

}  // namespace eventlog::inline v1
