// Reads from consumers in tests that expect no error. Uses public headers only.
#pragma once

#include <string>
#include <vector>

#include "eventlog/consumer.h"
#include "support/must.h"

namespace eventlog::test {

// The result of one poll.
template <typename AnyConsumer>
ConsumerRecords MustPoll(AnyConsumer& consumer, absl::Duration timeout = {}) {
  ConsumerRecords records;
  Must(consumer.Poll(timeout, &records));
  return records;
}

// Calls `use` with each record, until the consumer has caught up.
template <typename Use>
void Drain(Consumer& consumer, Use use) {
  ConsumerRecords records;
  do {
    Must(consumer.Poll({}, &records));
    for (const RecordView& record : records) use(record);
  } while (!records.caught_up());
}

inline std::vector<std::string> DrainValues(Consumer& consumer) {
  std::vector<std::string> values;
  Drain(consumer, [&](const RecordView& record) { values.emplace_back(record.value()); });
  return values;
}

}  // namespace eventlog::test
