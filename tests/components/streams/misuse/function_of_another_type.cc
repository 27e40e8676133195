// error: this function must take .const V&. or .const K&, const V&. of its stream
#include "eventlog/streams.h"

// The stream's values are int64_t, but the predicate takes a string.
void Build(eventlog::StreamsBuilder& builder) {
  builder.Stream<std::string, int64_t>("orders")
      .Filter([](const std::string& order) { return !order.empty(); })
      .To("some");
}
