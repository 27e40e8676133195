// error: no matching
#include "eventlog/streams.h"

void Build(eventlog::StreamsBuilder& builder) {
  const auto customers = builder.Table<int64_t, std::string>("customers", "customers");
  builder.Stream<std::string, std::string>("orders")
      .Join(customers, [](const std::string& a, const std::string& b) { return a + b; })
      .To("out");
}
