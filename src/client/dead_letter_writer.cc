#include "client/dead_letter_writer.h"

#include <vector>

#include "base/error.h"
#include "client/fetcher.h"
#include "client/record_pins.h"
#include "engine/topic_state.h"
#include "eventlog/dead_letter.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::Status WriteDeadLetter(Engine* engine, const HeldRecord& held, const RecordView& record,
                             std::string_view to, std::string_view why, Receipt* receipt) {
  if (held.queue == nullptr) return engine->queues()->Accept(held);  // fails with kNotHeld
  int32_t deliveries = 0;
  {
    MutexLock lock(&held.queue->mutex);
    deliveries = held.queue->records.Held(held.offset, held.holder).value_or(0);
  }
  const DeadLetter dead_letter(record, held.queue->key.group, deliveries, why);
  return engine->queues()->Reject(held, to, dead_letter.record(), receipt);
}

absl::Status WriteDeadLetter(Engine* engine, const HeldRecord& held, std::string_view to,
                             std::string_view why, Receipt* receipt) {
  constexpr int64_t kReadBytes = 256 << 10;
  if (*held.topic->name() == to) return engine->queues()->Accept(held);
  std::vector<RecordView> views;
  RecordPins pins;
  PartitionFetcher lookup(held.topic, held.queue->key.partition);
  lookup.SetPosition(held.offset);
  lookup.SetUntil(held.offset + 1);
  const absl::Status read = lookup.Fetch({1, kReadBytes, nullptr}, &views, &pins).status();
  if (ReasonOf(read) != ErrorReason::kBelowLogStart) EVENTLOG_RETURN_IF_ERROR(read);
  if (views.empty()) return engine->queues()->Accept(held);
  return WriteDeadLetter(engine, held, views.front(), to, why, receipt);
}

}  // namespace eventlog::inline v1::internal
