// Replays the corpora of the fuzz targets.
#include <cstring>
#include <map>
#include <memory>
#include <string>

#include "support/catch.h"
#include "system/fuzz/corpus.h"
#include "system/fuzz/target.h"

namespace eventlog::test {
namespace {

// Copies the input to a buffer of exactly its size, so that AddressSanitizer detects any overread.
Outcome Replay(FuzzTarget target, const std::string& input) {
  const std::unique_ptr<char[]> exactly(new char[input.size()]);
  std::memcpy(exactly.get(), input.data(), input.size());
  return target({exactly.get(), input.size()});
}

TEST_CASE("every fuzz target passes all inputs of its corpus", "[fuzz][promise:hostile-bytes]") {
  std::map<std::string, Corpus> corpora = Corpora();
  for (const auto& [name, target] : FuzzTargets()) {
    INFO(name);
    const Corpus corpus = corpora[name];
    corpora.erase(name);
    int decoded = 0;
    int refused = 0;
    for (const auto& [input, bytes] : corpus) {
      INFO(input);  // shown when the target aborts
      ++(Replay(target, bytes) == Outcome::kDecoded ? decoded : refused);
    }
    CHECK(corpus.size() >= 5);
    CHECK(decoded > 0);  // a target that rejects every input tests nothing
    CHECK(refused > 0);
  }
  CHECK(corpora.empty());  // no corpus remains without a target
}

}  // namespace
}  // namespace eventlog::test
