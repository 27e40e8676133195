// A sample of the campaign in support/lab/produce_history.h.
#include "support/catch.h"
#include "support/lab/produce_history.h"

TEST_CASE("idempotent producers store each record once across crashes and rejected writes",
          "[kafka][once]") {
  const int seed = GENERATE(range(1, 21));
  INFO(seed);
  CHECK(eventlog::test::RunProduceHistory(static_cast<uint64_t>(seed), /*crashes=*/8) == "");
}
