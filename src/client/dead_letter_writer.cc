#include "client/dead_letter_writer.h"

#include <vector>

#include "base/error.h"
#include "client/fetcher.h"
#include "client/record_pins.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::Status WriteDeadLetter(Queues* queues, const HeldRecord& held, std::string_view to,
                             const Rejection& why, Receipt* receipt) {
  constexpr int64_t kReadBytes = 256 << 10;
  if (*held.topic->name() == to) return queues->Accept(held);
  std::vector<RecordView> views;
  RecordPins pins;
  PartitionFetcher lookup(held.topic, held.queue->key.partition);
  lookup.SetShareGroup(&held.queue->key.group);
  lookup.SetPosition(held.offset);
  lookup.SetUntil(held.offset + 1);
  const absl::Status read = lookup.Fetch({1, kReadBytes, nullptr}, &views, &pins).status();
  if (ReasonOf(read) != ErrorReason::kBelowLogStart) EVENTLOG_RETURN_IF_ERROR(read);
  if (views.empty()) return queues->Accept(held);
  return queues->Reject(held, views.front(), to, why, receipt);
}

}  // namespace eventlog::inline v1::internal
