// error: the value of this stream has no Serde, so it cannot be stored
#include "eventlog/streams.h"

struct Order {
  int64_t cents = 0;
};

void Build(eventlog::StreamsBuilder& builder) {
  builder.Stream<std::string, int64_t>("orders")
      .MapValues([](int64_t cents) { return Order{cents}; })
      .To("parsed");
}
