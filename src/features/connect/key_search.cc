#include "connect/key_search.h"

#include "eventlog/consumer.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<bool> HasKeySince(Log& log, const TopicPartition& partition, int64_t offset,
                                 const std::function<bool(Record&)>& transform,
                                 const Record& wanted) {
  constexpr int64_t kFetchBytes = 16 << 10;  // the first record usually matches
  const auto matches = [&](const RecordView& view) {
    Record record = view.ToOwned();
    return (!transform || transform(record)) && record.key == wanted.key &&
           record.topic == wanted.topic && record.partition == wanted.partition;
  };
  absl::StatusOr<Consumer> reader = log.NewConsumer({.assignment = {partition},
                                                     .from = OffsetSpec::At(offset),
                                                     .until = OffsetSpec::Latest(),
                                                     .max_poll_records = 1,
                                                     .filter = matches,
                                                     .tuning = {.fetch_bytes = kFetchBytes}});
  if (ReasonOf(reader.status()) == ErrorReason::kBeyondHighWatermark) return false;
  if (absl::IsNotFound(reader.status())) return false;  // a dead letter has outlived its topic
  EVENTLOG_RETURN_IF_ERROR(reader.status());
  ConsumerRecords found;
  do {
    EVENTLOG_RETURN_IF_ERROR(reader->Poll(absl::ZeroDuration(), &found));
  } while (found.empty() && !found.caught_up());
  return !found.empty();
}

}  // namespace eventlog::inline v1::internal
