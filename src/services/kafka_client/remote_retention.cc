#include "kafka_client/remote_retention.h"

#include <cstdint>
#include <iterator>
#include <map>
#include <vector>

#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_state.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "partition/segment_maintenance.h"
#include "segment/segment.h"

namespace eventlog::inline v1::kafka_client {
namespace {

// A record counts as imported only if its timestamp precedes its append by more than this. Smaller
// differences are attributed to delays or clock skew.
constexpr absl::Duration kLate = absl::Hours(1);

// The creation time of each segment of a partition, by base offset. It is a lower bound for the
// append time of the segment's records.
using Begins = std::map<int64_t, absl::Time>;

absl::StatusOr<std::vector<Begins>> BeginsOf(Log& log, const std::string& name) {
  internal::Engine* const engine = internal::HandleAccess::State(log).get();
  const internal::ReadingCall call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine->topics().Find(name));
  std::vector<Begins> partitions;
  for (const auto& partition : topic->partitions()) {
    const internal::RetentionView view = partition->maintenance().retention_view();
    Begins& begins = partitions.emplace_back();
    // Without a segment, the records are only seconds old, so use the current time.
    if (view.segments.empty()) begins[0] = log.options().clock->Now();
    for (const auto& segment : view.segments) {
      const auto begun_ms = segment->CreatedMs();
      if (begun_ms.ok()) begins[segment->base_offset()] = absl::FromUnixMillis(*begun_ms);
    }
  }
  return partitions;
}

}  // namespace

absl::StatusOr<std::string> FindRemoteDeletion(Log& log, const std::string& topic,
                                               absl::Duration remote_retention) {
  if (remote_retention == absl::InfiniteDuration()) return "";
  const absl::Time expired = log.options().clock->Now() - remote_retention;
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Begins> partitions, BeginsOf(log, topic));
  const auto was_imported = [&](const RecordView& record) {
    const auto partition = static_cast<std::size_t>(record.partition());
    if (partition >= partitions.size()) return false;  // a newly added partition
    const Begins& begins = partitions[partition];
    const auto next = begins.upper_bound(record.offset());
    return next != begins.begin() && record.timestamp() < std::prev(next)->second - kLate;
  };
  // Stop at the first record whose timestamp has not expired. Kafka deletes the oldest segments
  // first, so it does not yet delete records at higher offsets.
  EVENTLOG_ASSIGN_OR_RETURN(auto reader,
                            log.NewConsumer({.topics = {topic},
                                             .until = OffsetSpec::ForTimestamp(expired),
                                             .auto_offset_reset = AutoOffsetReset::kEarliest,
                                             .max_poll_records = 1,
                                             .filter = was_imported}));
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(reader.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      return fmt::format(
          "topic {} has old timestamps, and Kafka applies retention.ms to record timestamps, so "
          "the cluster would delete records that the log keeps, such as {}-{} offset {} from {}; "
          "increase the topic's retention.ms in the cluster before it is copied",
          topic, topic, record.partition(), record.offset(),
          absl::FormatTime("%Y-%m-%d", record.timestamp(), absl::UTCTimeZone()));
    }
  } while (!records.caught_up());
  return "";
}

}  // namespace eventlog::inline v1::kafka_client
