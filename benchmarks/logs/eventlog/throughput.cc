#include "load.h"
#include "operations.h"

namespace eventlog::logs {

void AppendRecords(const Job& job, const Topic& topic) {
  MeasureLoad(job, [&](int64_t /*number*/, const std::string& value) {
    Must(topic.Append({.value = value}).status());
  });
}

void Replay(const Job& job, Log& log) {
  Tally tally;
  ConsumerRecords records;
  const int64_t start_ns = NowNs();
  Consumer consumer = Must(log.NewConsumer({.topics = {kTopic}}));
  do {
    Must(consumer.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      const std::string_view value = record.value();
      Require(std::ssize(value) == job.value_bytes, "a record has the wrong size");
      // Every driver touches both ends of the value.
      [[maybe_unused]] const volatile char last_byte = value.back();
      ++tally.count;
      tally.sum += NumberOf(value);
    }
  } while (!records.caught_up());
  PrintThroughput(tally.count, SecondsSince(start_ns), tally);
}

}  // namespace eventlog::logs
