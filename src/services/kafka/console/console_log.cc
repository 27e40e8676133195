#include "kafka/console/console_log.h"

#include <algorithm>
#include <utility>

#include "client/handle_access.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "format/transactions.h"
#include "group/holds.h"
#include "kafka/topics/topic_access.h"
#include "partition/sealed_batches.h"

namespace eventlog::inline v1::kafka {
namespace {

GroupDescription QueueWithoutWorkers(const std::string& group, const internal::TopicState& jobs) {
  GroupDescription description = {.name = group};
  for (const auto& partition : jobs.partitions()) {
    const int64_t start = partition->log_start_offset();
    description.partitions.push_back({{*jobs.name(), partition->name().identity.partition, start},
                                      partition->high_watermark() - start});
  }
  return description;
}

void SeparateLost(const auto& topics, ConsoleLog::Group* group) {
  for (auto& [committed, lag] : group->description.partitions) {
    const auto topic = topics.Find(committed.topic);
    if (!topic.ok() || group->is_queue) continue;
    const auto partition = (*topic)->FindPartition(committed.partition);
    if (!partition.ok()) continue;
    const int64_t start = (*partition)->log_start_offset();
    if (committed.offset >= start) continue;
    group->lost[{committed.topic, committed.partition}] = start - committed.offset;
    lag = std::min(lag, (*partition)->high_watermark() - start);
  }
}

}  // namespace

std::string ConsoleLog::Name() const {
  return engine_->options().memory ? "" : engine_->options().directory;
}

std::string ConsoleLog::Id() const { return engine_->log_id().ToBase64(); }

absl::StatusOr<std::vector<ConsoleLog::Topic>> ConsoleLog::Topics() {
  const internal::ReadingCall call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  std::vector<Topic> topics;
  for (const std::string& name : engine_->topics().Names()) {
    const auto state = engine_->topics().Find(name);
    if (!state.ok()) continue;  // the topic was deleted concurrently
    Topic topic = {.name = name, .id = (*state)->id(), .is_event_store = (*state)->is_managed()};
    for (const auto& partition : (*state)->partitions()) {
      topic.partitions.push_back({partition->log_start_offset(), partition->last_stable_offset()});
    }
    topics.push_back(std::move(topic));
  }
  return topics;
}

bool ConsoleLog::MayHaveGaps(const std::string& topic) {
  const internal::Call call(engine_.get());
  if (!call.status().ok()) return false;
  const auto state = engine_->topics().Find(topic);
  if (!state.ok()) return false;
  if (engine_->topics().Find(internal::kTransactionStateTopic).ok()) return true;
  for (const auto& partition : (*state)->partitions()) {
    if (internal::IsRewrittenFrom(*partition, 0)) return true;
  }
  return false;
}

absl::StatusOr<std::vector<ConsoleLog::Group>> ConsoleLog::Groups() {
  const internal::ReadingCall call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  std::vector<Group> groups;
  for (const std::string& name : engine_->groups()->ListAll()) {
    auto description = engine_->groups()->Describe(name);
    if (!description.ok()) continue;  // the group was deleted concurrently
    std::optional<bool> is_active;
    if (engine_->role().writes_files()) {
      is_active = !description->members.empty() || engine_->offsets()->IsActive(name);
    }
    const bool is_queue = !engine_->shares()->CheckHasOffsets(name).ok();
    groups.push_back({*std::move(description), is_active, is_queue});
    SeparateLost(engine_->topics(), &groups.back());
  }
  for (const auto& [name, topic] : internal::DeclaredQueues(*engine_->offsets())) {
    const auto is_it = [&wanted = name](const Group& group) {
      return group.description.name == wanted;
    };
    const auto jobs = engine_->topics().Find(topic);
    if (!jobs.ok() || std::any_of(groups.begin(), groups.end(), is_it)) continue;
    groups.push_back({QueueWithoutWorkers(name, **jobs), /*is_active=*/false, /*is_queue=*/true});
  }
  std::sort(groups.begin(), groups.end(),
            [](const Group& a, const Group& b) { return a.description.name < b.description.name; });
  return groups;
}

absl::StatusOr<int64_t> ConsoleLog::FindTime(const TopicPartition& partition, int64_t time_ms) {
  const internal::ReadingCall call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, engine_->topics().Find(partition.topic));
  EVENTLOG_ASSIGN_OR_RETURN(auto* const found, topic->FindPartition(partition.partition));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, found->OffsetForTimestamp(time_ms));
  return std::min(offset, found->last_stable_offset());
}

absl::Status ConsoleLog::Read(const TopicPartition& partition, int64_t begin, int64_t end,
                              absl::FunctionRef<bool(const text::RecordFields&)> take) {
  EVENTLOG_ASSIGN_OR_RETURN(
      auto from, CommittedRecords::Open(engine_, partition.topic, {partition.partition, begin}));
  ConsumerRecords records;
  for (;;) {
    EVENTLOG_RETURN_IF_ERROR(from.Next(&records));
    if (records.empty()) return absl::OkStatus();
    for (const RecordView& record : records) {
      if (record.offset() >= end || !take(text::FieldsOf(record))) return absl::OkStatus();
    }
  }
}

absl::Status ConsoleLog::Move(const std::string& group,
                              absl::Span<const TopicPartitionOffset> offsets) {
  const internal::Call call(engine_.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  if (!engine_->role().writes_files() && !engine_->is_guest()) {
    return absl::PermissionDeniedError(
        "cannot reset offsets in a read-only log: use the process that has the log open for "
        "writing");
  }
  return engine_->Mutate([&](auto& mutations) { return mutations.AlterOffsets(group, offsets); });
}

absl::StatusOr<JobQueue> ConsoleLog::Jobs(const std::string& group, const std::string& topic) {
  eventlog::Topic handle;
  {
    const internal::ReadingCall call(engine_.get());
    EVENTLOG_RETURN_IF_ERROR(call.status());
    EVENTLOG_ASSIGN_OR_RETURN(auto state, engine_->topics().Find(topic));
    handle = internal::HandleAccess::Make<eventlog::Topic>(
        internal::KeepWith(engine_, std::move(state)));
  }
  return JobQueue::Open(handle, group);
}

Log ConsoleLog::Handle() const { return internal::HandleAccess::MakeBorrowed<Log>(engine_); }

bool ConsoleLog::IsWritable() const {
  return engine_->is_guest() || engine_->role().CheckWritable().ok();
}

}  // namespace eventlog::inline v1::kafka
