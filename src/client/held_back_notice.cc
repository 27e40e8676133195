#include "client/held_back_notice.h"

#include <string>
#include <utility>
#include <vector>

#include "fmt/format.h"

namespace eventlog::inline v1::internal {

void ReportHeldBack(Engine* engine, absl::Span<const Partition* const> held) {
  if (held.empty()) return;
  const PartitionName& name = held.front()->name();
  const std::string others =
      held.size() == 1 ? "" : fmt::format(", and likewise in {} more partitions", held.size() - 1);
  engine->notifier()->events()->Push(
      {.kind = LogEvent::Kind::kHeldBack,
       .topic = name.topic,
       .partition = name.identity.partition,
       .message = fmt::format(
           "{}-{}: an open transaction of a Kafka client holds back the records from offset {} "
           "on{}; they can be read once it ends. After its transaction.timeout.ms, any process "
           "that has the log open for writing aborts it",
           name.topic, name.identity.partition, held.front()->last_stable_offset(), others)});
}

void HeldBackNotice::Reset() {
  MutexLock lock(&mutex_);
  has_reported_ = false;
}

void HeldBackNotice::UpdateHeld(Engine* engine, absl::Span<const Partition* const> held) {
  constexpr absl::Duration kLasting = absl::Seconds(5);
  const absl::Duration now = engine->clock()->Monotonic();
  std::vector<const Partition*> reported;
  MutexLock lock(&mutex_);
  const std::map<Transaction, absl::Duration> before = std::exchange(due_, {});
  for (const Partition* const partition : held) {
    const Transaction transaction = {partition->name().topic_id,
                                     partition->name().identity.partition,
                                     partition->transactions().first_open()};
    const auto known = before.find(transaction);
    absl::Duration& due = due_[transaction];
    due = known != before.end() ? known->second : has_reported_ ? now + kLasting : now;
    if (due > now) {
      engine->notifier()->WakeSleepersIn(due - now);  // makes a waiting reader poll again
      continue;
    }
    due = absl::InfiniteDuration();
    reported.push_back(partition);
  }
  has_reported_ = has_reported_ || !reported.empty();
  is_held_.store(!held.empty(), std::memory_order_relaxed);
  ReportHeldBack(engine, reported);
}

}  // namespace eventlog::inline v1::internal
