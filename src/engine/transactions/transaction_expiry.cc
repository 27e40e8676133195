#include "engine/transactions/transaction_expiry.h"

#include <algorithm>

#include "engine/append/appender.h"
#include "engine/offsets/group_offsets.h"
#include "engine/role.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/topic_state.h"
#include "engine/transactions/transaction_log.h"
#include "partition/encoded_batch.h"

namespace eventlog::inline v1::internal {
namespace {

// Writes directly, because no producer is connected. The next server learns the epochs of fenced
// producers from the stored state and the markers.
class UnservedTransactionLog final : public TransactionLog {
 public:
  explicit UnservedTransactionLog(const TransactionExpiryEnvironment& environment)
      : TransactionLog(environment.topics), environment_(environment) {}

 private:
  absl::Status Put(absl::Span<const OffsetCommits> commits, std::string_view name,
                   std::string_view value) override {
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.topics->Find(kTransactionStateTopic));
    return environment_.groups->CommitWith(commits, *topic, {.key = name, .value = value});
  }
  int64_t EndOf(const std::shared_ptr<TopicState>& topic, int32_t partition) override {
    return topic->partition(partition)->high_watermark();
  }
  absl::Status AppendMarker(const std::shared_ptr<TopicState>& topic, int32_t partition,
                            const WriterIdentity& writer, bool commits) override {
    const LogMoment now = environment_.time->Now();
    const EncodedBatch marker = MarkerBatch(writer, commits, kCoordinatorEpoch, now.wall_ms);
    return environment_.appender->AppendEncoded(*topic, partition, marker, now).status();
  }

  const TransactionExpiryEnvironment& environment_;
};

}  // namespace

TransactionExpiry::TransactionExpiry(const TransactionExpiryEnvironment& environment)
    : environment_(environment), task_(environment.scheduler->Add([this] { Run(); })) {}

void TransactionExpiry::Suspend() {
  MutexLock lock(&mutex_);
  ++coordinators_;
}

void TransactionExpiry::Resume() {
  {
    MutexLock lock(&mutex_);
    --coordinators_;
  }
  if (HasOpenTransactions()) Schedule();
}

bool TransactionExpiry::HasOpenTransactions() const {
  const auto partitions = environment_.topics->Partitions();
  return std::any_of(partitions.begin(), partitions.end(), [](const auto& partition) {
    return partition->transactions().first_open() != PartitionTransactions::kNoneOpen;
  });
}

void TransactionExpiry::Run() {
  constexpr absl::Duration kRetryInterval = absl::Seconds(5);
  if (environment_.role->get() != Role::kWriter) return;
  if (environment_.storage->kind() == LogKind::kReplicated) return;  // it has no transactions
  MutexLock lock(&mutex_);
  if (coordinators_ > 0 || !HasOpenTransactions()) return;
  environment_.scheduler->Schedule(task_, EndDue().value_or(kRetryInterval));
}

absl::Status TransactionExpiry::EndAll() {
  MutexLock lock(&mutex_);
  return EndDue(/*all=*/true).status();
}

absl::StatusOr<absl::Duration> TransactionExpiry::EndDue(bool all) const {
  UnservedTransactionLog log(environment_);
  const LogMoment now = environment_.time->Now();
  EVENTLOG_ASSIGN_OR_RETURN(TransactionLog::Ids ids, log.Read());
  EVENTLOG_RETURN_IF_ERROR(log.Recover(now, &ids));
  absl::Duration next = absl::InfiniteDuration();
  for (auto& [name, id] : ids) {
    if (id.IsExpired(now) || (all && id.is_open())) {
      id.Fence([this] { return NewProducerId(environment_.options->random); });
      EVENTLOG_RETURN_IF_ERROR(log.StoreOutcome(name, {}, &id));
      EVENTLOG_RETURN_IF_ERROR(log.WriteMissingMarkers(id));
    } else if (id.is_open()) {
      const int64_t left_ms = id.started().log_ms + id.timeout_ms() - now.log_ms;
      next = std::min(next, absl::Milliseconds(left_ms + 1));
    }
  }
  return next;
}

}  // namespace eventlog::inline v1::internal
