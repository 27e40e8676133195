// error: this function must take .* keep state in a store
#include "eventlog/streams.h"

// The lambda would run on several threads, and its counter would be lost on restart.
void Build(eventlog::StreamsBuilder& builder) {
  builder.Stream<std::string, std::string>("lines")
      .MapValues(
          [line = 0](const std::string& text) mutable { return std::to_string(++line) + text; })
      .To("numbered");
}
