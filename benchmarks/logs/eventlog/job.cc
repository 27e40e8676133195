#include "job.h"

#include <cinttypes>
#include <cstdio>
#include <cstdlib>

namespace eventlog::logs {

Job ParseJob(int argc, char** argv) {
  Require(argc == 9, "expected: SYSTEM OPERATION DIRECTORY BYTES THREADS DURABLE RECORDS SECONDS");
  return {.operation = argv[2],
          .directory = argv[3],
          .value_bytes = std::stoll(argv[4]),
          .threads = std::stoll(argv[5]),
          .durable = std::string_view(argv[6]) == "1",
          .max_records = std::stoll(argv[7]),
          .max_seconds = std::stod(argv[8])};
}

void PrintThroughput(int64_t timed_records, double seconds, Tally all) {
  std::printf("= %" PRId64 " %.9f %" PRId64 " %" PRId64 "\n", timed_records, seconds, all.count,
              all.sum);
}

void Fail(std::string_view message) {
  std::fprintf(stderr, "%s\n", std::string(message).c_str());
  std::_Exit(1);  // other threads may still use what `exit` would destroy
}

}  // namespace eventlog::logs
