#include "engine/maintenance/compactor.h"

#include <algorithm>

#include "engine/call.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/offsets/group_offsets.h"
#include "engine/topics/topic_state.h"
#include "format/file_names.h"
#include "group/holds.h"
#include "io/durable_file.h"
#include "partition/compaction.h"
#include "partition/record_removal.h"
#include "partition/segment_maintenance.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kStepBytes = 1 << 20;        // takes about a millisecond
constexpr int64_t kBytesPerSecond = 64 << 20;  // read rate of background compaction
// That rate increases by this multiple of the rate at which compacted topics grow. A compaction
// reads new records twice, and also the older records.
constexpr int64_t kCreditPerByte = 4;
// Delay before retrying after an error, such as a full disk.
constexpr int64_t kRetryAfterMs = 60'000;

// Deletes the replaced segments and the drafts that an earlier process could not delete, and that
// may contain erased records. No rewrite of the partition may be in progress.
absl::Status RemoveStrayFiles(FileSystem* file_system, const Partition& partition) {
  const std::string& directory = partition.name().directory;
  const auto names = file_system->List(directory);
  if (!names.ok()) return absl::IsNotFound(names.status()) ? absl::OkStatus() : names.status();
  std::vector<std::string> paths;
  for (const SegmentName& replaced : FindSegments(*names).replaced) {
    paths.push_back(SegmentPath(directory, replaced));
  }
  for (const std::string& name : *names) {
    if (!name.ends_with(kTemporarySuffix)) continue;
    const auto draft = ParseSegmentName(name.substr(0, name.size() - kTemporarySuffix.size()));
    if (draft.has_value() && draft->is_replacement()) paths.push_back(directory + "/" + name);
  }
  for (const std::string& path : paths) EVENTLOG_RETURN_IF_ERROR(RemoveIfExists(file_system, path));
  return paths.empty() ? absl::OkStatus() : file_system->SyncDirectory(directory);
}

// A holder receives every record, also one that a newer record of its key supersedes.
int64_t FirstHeldOffset(const Holds& holds, const OpenTopics& topics, const PartitionName& name) {
  int64_t first = kMaxOffset;
  const auto topic = topics.Find(name.topic, name.topic_id);
  if (!topic.ok()) return first;
  const TopicConfig config = (*topic)->config();
  if (!HoldsTombstones(config)) return first;
  const HeldTopic held = {name.topic, name.topic_id, &config};
  for (const Holder& holder : holds.Of(held)) {
    first = std::min(first, holds.NextOf(holder.group, held, name.identity.partition));
  }
  return first;
}

}  // namespace

Compactor::~Compactor() = default;

Compactor::Compactor(const CompactorEnvironment& environment)
    : environment_(environment),
      task_(environment_.scheduler->Add([this] { DoStep(); })),
      thinner_({environment.topics, environment.time, environment.storage,
                environment.tombstones.shares}) {}

void Compactor::Start(const std::shared_ptr<Partition>& partition, std::optional<int64_t> end,
                      int64_t replacing_end) {
  End();  // first, because it may be rewriting the same partition
  const PartitionName& name = partition->name();
  readers_ = std::make_shared<TombstoneReaders>(
      environment_.tombstones,
      environment_.topics->Find(name.topic, name.topic_id).value_or(nullptr),
      name.identity.partition, replacing_end);
  running_ = std::make_unique<Compaction>(partition, environment_.storage->files(),
                                          environment_.time, end, readers_.get(), replacing_end);
}

void Compactor::End() {
  running_.reset();
  readers_.reset();
  thinner_.Stop();
}

void Compactor::RollOverdueSegments() {
  bool has_rolled = false;
  for (const auto& partition : environment_.topics->Partitions()) {
    if (IsRollOverdue(*partition, environment_.time->NowMs()) &&
        partition->maintenance().BeginSegment().ok()) {
      has_rolled = true;
    }
  }
  // Compaction may rewrite only segments that precede the segment named in the checkpoint, so make
  // a new checkpoint after a roll.
  needs_checkpoint_ = (needs_checkpoint_ || has_rolled) && !environment_.checkpointer->Make().ok();
}

void Compactor::StartIfDue() {
  const int64_t now_ms = environment_.time->NowMs();
  const Holds holds(environment_.tombstones.groups->store(), environment_.tombstones.shares);
  for (const auto& partition : environment_.topics->Partitions()) {
    if (!partition->config().is_compacted) continue;
    const CompactionReport last = partition->maintenance().compaction_report();
    if (!last.error.ok() && now_ms - last.ended_ms < kRetryAfterMs) continue;
    const int64_t end = FirstHeldOffset(holds, *environment_.topics, partition->name());
    const absl::StatusOr<bool> due = IsCompactionDue(*partition, end, now_ms);
    if (!due.ok() || !*due) continue;
    const int64_t lag_ms = partition->config().min_compaction_lag_ms;
    if (environment_.time->WithGaps(lag_ms) > lag_ms) continue;  // the records may be younger
    return Start(partition, end);
  }
  thinner_.StartIfDue(*environment_.tombstones.groups->store());
}

absl::Duration Compactor::DelayAfterStep() {
  const int64_t rolled = environment_.partition_events->compactable_bytes.exchange(0);
  credit_bytes_ = credit_bytes_ < 0 ? 0 : credit_bytes_ + kCreditPerByte * rolled;
  if (credit_bytes_ < kStepBytes) return absl::Seconds(1) * kStepBytes / kBytesPerSecond;
  credit_bytes_ -= kStepBytes;
  return absl::ZeroDuration();
}

// Runs one compaction step, and schedules the next.
void Compactor::DoStep() {
  if (const std::shared_ptr<TombstoneReaders> readers = StepInBackground()) readers->TellReaders();
}

std::shared_ptr<TombstoneReaders> Compactor::StepInBackground() {
  if (environment_.health->poisoned()) return nullptr;
  FairMutexLock lock(&mutex_);
  if (is_called_) return nullptr;
  if (running_ == nullptr && !thinner_.is_running()) StartIfDue();
  if (thinner_.is_running()) {
    thinner_.Step(kStepBytes);
    environment_.scheduler->Schedule(task_, DelayAfterStep());
    return nullptr;
  }
  if (running_ == nullptr) {
    credit_bytes_ = -1;
    return nullptr;
  }
  // Errors are recorded in the partition's compaction report.
  const absl::StatusOr<bool> done = running_->Step(kStepBytes);
  if (!done.ok() || *done) {
    const Partition& partition = running_->partition();
    const bool has_deadline = partition.config().max_compaction_lag_ms != kUnlimited;
    if (has_deadline && partition.maintenance().compaction_report().records_removed > 0)
      environment_.eraser->Schedule();
    End();
  }
  environment_.scheduler->Schedule(task_, DelayAfterStep());
  return readers_;
}

void Compactor::Stop() {
  FairMutexLock lock(&mutex_);
  End();
}

void Compactor::RunBetweenSteps(absl::FunctionRef<void()> work) {
  FairMutexLock lock(&mutex_);
  work();
}

// The rewritten segments count as compacted, so a limit could make a topic miss its deadline.
int64_t Compactor::ReplacingEnd(const Partition& partition, int64_t requested_end) const {
  const PartitionConfig config = partition.config();
  if (requested_end == kMaxOffset || config.max_compaction_lag_ms != kUnlimited) return kMaxOffset;
  if (config.min_compaction_lag_ms > 0) return requested_end;
  const Holds holds(environment_.tombstones.groups->store(), environment_.tombstones.shares);
  return std::max(requested_end, FirstHeldOffset(holds, *environment_.topics, partition.name()));
}

absl::StatusOr<CompactionReport> Compactor::Compact(const std::shared_ptr<Partition>& partition,
                                                    int64_t requested_end) {
  MutexLock one_call(&call_mutex_);
  EVENTLOG_RETURN_IF_ERROR(partition->maintenance().BeginSegment());
  // Compaction may rewrite only segments that precede the segment named in the checkpoint, so make
  // a new checkpoint after the roll.
  EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->Make());
  std::shared_ptr<TombstoneReaders> readers;
  {
    FairMutexLock lock(&mutex_);
    Start(partition, /*end=*/std::nullopt, ReplacingEnd(*partition, requested_end));
    readers = readers_;
    is_called_ = true;
  }
  absl::StatusOr<bool> done = false;
  while (done.ok() && !*done) {
    readers->TellReaders();
    FairMutexLock lock(&mutex_);
    const bool stopped =
        running_ == nullptr || environment_.health->poisoned() || environment_.gate->is_shut();
    done = stopped ? true : running_->Step(kStepBytes);
    if (done.ok() && !*done) continue;
    End();
    is_called_ = false;
  }
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  EVENTLOG_RETURN_IF_ERROR(done.status());
  if (environment_.gate->is_shut())
    return ClosedError("the log");  // abort, so that Close need not wait
  // This also removes leftover files of segments that compaction has replaced.
  EVENTLOG_RETURN_IF_ERROR(partition->maintenance().RemoveBelowLogStart());
  FairMutexLock lock(&mutex_);
  End();  // the background thread may have begun another draft
  EVENTLOG_RETURN_IF_ERROR(
      RemoveStrayFiles(environment_.storage->files()->file_system(), *partition));
  return partition->maintenance().compaction_report();
}

absl::Status Compactor::RemoveRecords(const TopicState& topic, absl::Span<const int64_t> offsets) {
  MutexLock one_call(&call_mutex_);
  Partition* const managed = topic.partition(0).get();
  if (const auto rolled = managed->maintenance().ReplaceableSegments();
      !offsets.empty() && (rolled.empty() || rolled.back()->next_offset() <= offsets.back())) {
    EVENTLOG_RETURN_IF_ERROR(managed->maintenance().BeginSegment());
  }
  // This also proves to read-only logs that the earlier writes are durable. They must be able to
  // see those before they can see a rewritten segment.
  if (!offsets.empty()) EVENTLOG_RETURN_IF_ERROR(environment_.checkpointer->Make());
  for (RecordRemoval removal(managed, environment_.storage->files(), offsets); !removal.done();) {
    FairMutexLock lock(&mutex_);
    EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
    if (environment_.gate->is_shut()) return ClosedError("the log");
    EVENTLOG_RETURN_IF_ERROR(topic.CheckNotDeleted());
    EVENTLOG_RETURN_IF_ERROR(removal.Step(kStepBytes));
  }
  EVENTLOG_RETURN_IF_ERROR(
      managed->maintenance().RemoveBelowLogStart());  // retries failed deletions
  return RemoveStrayFiles(environment_.storage->files()->file_system(), *managed);
}

}  // namespace eventlog::inline v1::internal
