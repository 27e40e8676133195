// error: this function must take .* a KeyValueStore& or WindowStore& for each store
#include "eventlog/streams.h"

using eventlog::KeyValueStore;
using eventlog::ProcessorContext;

// The store's values are bool, but the function expects strings.
void Build(eventlog::StreamsBuilder& builder) {
  const auto seen = builder.AddStateStore<std::string, bool>("seen");
  builder.Stream<std::string, std::string>("payments")
      .Process<std::string, std::string>(
          [](ProcessorContext<std::string, std::string>& context, const std::string& id,
             const std::string& payment, KeyValueStore<std::string, std::string>& payments) {
            payments.Put(id, payment);
            return context.Forward(id, payment);
          },
          seen);
}
