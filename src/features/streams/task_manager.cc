#include "streams/task_manager.h"

#include <algorithm>
#include <optional>
#include <queue>
#include <set>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "streams/commit_metadata.h"
#include "streams/store_shape.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Target output size of one round of processing (Pass). It is large enough to amortize the cost of
// a log write, and small enough to keep latency low.
constexpr int64_t kMaxPassBytes = int64_t{1} << 20;
// The first round of processing reads only 1/kFirstShare of the target size, because the ratio of
// output to input is not yet known.
constexpr int64_t kFirstShare = 64;

// Points to the next output record of a task, while the outputs of all tasks are merged by
// timestamp.
struct Cursor {
  int64_t order = 0;
  std::size_t task = 0;
  std::size_t output = 0;
};
struct IsLater {
  bool operator()(const Cursor& one, const Cursor& other) const {
    return one.order != other.order ? one.order > other.order : one.task > other.task;
  }
};

// Passes the output records of the tasks to `sink` in timestamp order, and then their changelog
// records.
void MergeRecords(absl::Span<Task* const> tasks, RecordSink sink) {
  std::priority_queue<Cursor, std::vector<Cursor>, IsLater> next;
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    const auto& outputs = tasks[i]->outputs().all();
    if (!outputs.empty()) next.push({outputs.front().order, i, 0});
  }
  while (!next.empty()) {
    Cursor cursor = next.top();
    next.pop();
    const auto& outputs = tasks[cursor.task]->outputs().all();
    // Append this task's output records until another task has one with an earlier timestamp.
    do {
      tasks[cursor.task]->outputs().AppendTo(outputs[cursor.output++], sink);
      if (cursor.output == outputs.size()) break;
      cursor.order = outputs[cursor.output].order;
    } while (next.empty() || !IsLater()(cursor, next.top()));
    if (cursor.output < outputs.size()) next.push(cursor);
  }
  for (const Task* const task : tasks) task->AppendChanges(sink);
}

// Fails if the topology declares a state store with a different kind, key type or value type than
// the one recorded in the metadata of `committed`.
absl::Status CheckShapes(const Topology& topology, const TopicPartitionOffset& committed) {
  const auto shapes = DecodeCommitMetadata(committed.metadata).shapes;
  for (const StoreSpec& store : topology.stores) {
    const auto kept = shapes.find(store.name);
    if (kept == shapes.end() || AreCompatible(kept->second, ShapeOf(store))) continue;
    return internal::MakeError(
        ErrorReason::kConfigMismatch,
        fmt::format("the store \"{}\" contains {} (entry kind, key type, value type), but the "
                    "topology expects {}; rename the store, or call Streams::Reset",
                    store.name, kept->second, ShapeOf(store)));
  }
  return absl::OkStatus();
}

}  // namespace

TaskManager::TaskManager(Log* log, const Topology& topology, const StreamsOptions& options,
                         Workers* workers, internal::Mutex* commit_mutex)
    : log_(log),
      workers_(workers),
      commit_mutex_(commit_mutex),
      program_{topology, options, log, log->options()},
      pass_bytes_(std::min(kMaxPassBytes, log->options().max_write_bytes / 4) / kFirstShare) {}

absl::StatusOr<std::unique_ptr<TaskManager>> TaskManager::Open(Log* log, const Topology& topology,
                                                               const StreamsOptions& options,
                                                               Workers* workers,
                                                               internal::Mutex* commit_mutex) {
  std::unique_ptr<TaskManager> manager(
      new TaskManager(log, topology, options, workers, commit_mutex));
  EVENTLOG_ASSIGN_OR_RETURN(manager->program_.plan, MakePlan(log, topology, options));
  EVENTLOG_RETURN_IF_ERROR(manager->program_.globals.Open(log, topology));
  const Plan& plan = manager->program_.plan;
  for (std::size_t i = 0; i < plan.parts.size(); ++i) {
    const auto level = static_cast<std::size_t>(plan.parts[i].level);
    if (manager->levels_.size() <= level) manager->levels_.resize(level + 1);
    for (int32_t partition = 0; partition < plan.partitions[i]; ++partition) {
      auto task = std::make_unique<Task>(manager->program_, static_cast<int>(i), partition);
      EVENTLOG_RETURN_IF_ERROR(task->Open());
      manager->levels_[level].push_back(task.get());
      manager->tasks_.push_back(std::move(task));
    }
  }
  return manager;
}

// Runs `work` for all tasks in parallel, waits for them, and returns the first error.
absl::Status TaskManager::ForAll(absl::Span<Task* const> tasks,
                                 absl::FunctionRef<absl::Status(Task* task)> work) {
  std::vector<absl::Status> results(tasks.size());
  workers_->Run(tasks.size(), [&](std::size_t i) { results[i] = work(tasks[i]); });
  for (const absl::Status& result : results) {
    if (!result.ok()) return internal::OwnCopy(result);
  }
  return absl::OkStatus();
}

absl::Status TaskManager::Restore() {
  EVENTLOG_ASSIGN_OR_RETURN(committed_, log_->CommittedOffsets(program_.options.application_id));
  OffsetsByPartition committed;
  for (const TopicPartitionOffset& offset : committed_) {
    EVENTLOG_RETURN_IF_ERROR(CheckShapes(program_.topology, offset));
    committed[{offset.topic, offset.partition}] = offset;
  }
  for (const auto& level : levels_) {
    EVENTLOG_RETURN_IF_ERROR(ForAll(level, [](Task* task) { return task->Restore(); }));
  }
  for (const auto& task : tasks_) task->SetPosition(committed);
  return program_.globals.Read();
}

absl::Status TaskManager::Begin(const ConsumerGroupMetadata& group) {
  // Staged results include changelog records, so publish them before the stores are restored.
  group_ = group;
  EVENTLOG_RETURN_IF_ERROR(staging_.Publish(group_));
  EVENTLOG_RETURN_IF_ERROR(Restore());
  for (const auto& task : tasks_) EVENTLOG_RETURN_IF_ERROR(task->inputs().Seek());
  has_begun_ = true;
  return absl::OkStatus();
}

bool TaskManager::IsCurrent() const {
  const auto now = log_->CommittedOffsets(group_.group);
  return now.ok() && std::equal(now->begin(), now->end(), committed_.begin(), committed_.end(),
                                [](const auto& one, const auto& other) {
                                  return one.offset == other.offset && one.topic == other.topic;
                                });
}

absl::StatusOr<bool> TaskManager::Pass() {
  // First write any output that the previous call could not write because the disk was full.
  EVENTLOG_RETURN_IF_ERROR(staging_.Publish(group_));
  for (const auto& level : levels_) EVENTLOG_RETURN_IF_ERROR(Write(level));
  Ahead ahead;
  for (const auto& task : tasks_) {
    EVENTLOG_RETURN_IF_ERROR(task->inputs().ReadAhead(pass_bytes_, &ahead));
  }
  const bool has_more = ahead.full != kAnyTime;
  // Process records only up to the timestamps that were just read. Records with later timestamps
  // may be appended during this call. They must wait for the next call, because some tasks would
  // see them and others would not.
  Limits limits = {.time = std::min(ahead.full, ahead.latest), .may_be_idle = !has_more};
  int64_t written_bytes = 0;  // size of the largest output that any level produced
  bool has_done = false;
  for (std::size_t level = 0; level < levels_.size(); ++level) {
    EVENTLOG_RETURN_IF_ERROR(ReadGlobalTables());
    const absl::Status run = ForAll(levels_[level], [&](Task* task) { return task->Run(limits); });
    int64_t bytes = 0;
    for (const Task* const task : levels_[level]) {
      has_done = has_done || task->is_changed();
      bytes += task->bytes();
    }
    written_bytes = std::max(written_bytes, bytes);
    EVENTLOG_RETURN_IF_ERROR(Write(levels_[level]));
    for (const Task* const task : levels_[level]) {
      is_stuck_ = !task->failure().ok();
      failing_ = task->failing();
      if (is_stuck_) return internal::OwnCopy(task->failure());
    }
    EVENTLOG_RETURN_IF_ERROR(run);
    for (const Task* const task : levels_[level]) {
      const std::optional<int64_t> next = task->inputs().NextTime();
      if (next.has_value()) limits = {.time = std::min(limits.time, *next)};
    }
  }
  if (levels_.empty()) EVENTLOG_RETURN_IF_ERROR(ReadGlobalTables());
  SizeNextPass(written_bytes, has_more);
  return has_done;
}

absl::Status TaskManager::ReadGlobalTables() {
  internal::MutexLock lock(commit_mutex_);
  return program_.globals.Read();
}

void TaskManager::SizeNextPass(int64_t written_bytes, bool has_more) {
  const int64_t most = std::min(kMaxPassBytes, log_->options().max_write_bytes / 4);
  if (written_bytes > most) {
    pass_bytes_ = std::max<int64_t>(pass_bytes_ / 2, 1);
  } else if (has_more && written_bytes < most / 2) {
    pass_bytes_ = std::min(pass_bytes_ * 2, most);
  }
}

absl::Status TaskManager::Write(absl::Span<Task* const> tasks) {
  std::vector<Task*> changed;
  std::copy_if(tasks.begin(), tasks.end(), std::back_inserter(changed),
               [](const Task* task) { return task->is_changed(); });
  if (changed.empty()) return absl::OkStatus();
  if (FillBatch(changed)) {
    EVENTLOG_RETURN_IF_ERROR(log_->Write(batch_));
  } else if (changed.size() == 1) {
    EVENTLOG_RETURN_IF_ERROR(staging_.Commit([&](RecordSink sink) { MergeRecords(changed, sink); },
                                             group_, changed.front()->Offsets()));
  } else {
    const auto halves = absl::MakeConstSpan(changed);
    EVENTLOG_RETURN_IF_ERROR(Write(halves.first(changed.size() / 2)));
    return Write(halves.subspan(changed.size() / 2));
  }
  {
    internal::MutexLock lock(commit_mutex_);
    for (Task* const task : changed) task->Committed();
  }
  EVENTLOG_ASSIGN_OR_RETURN(committed_, log_->CommittedOffsets(group_.group));
  EVENTLOG_RETURN_IF_ERROR(staging_.Publish(group_));
  for (Task* const task : changed) task->DeleteExpired();
  return absl::OkStatus();
}

bool TaskManager::FillBatch(absl::Span<Task* const> tasks) {
  const int64_t most = log_->options().max_write_bytes;
  const auto is_too_large = [most](const Task* task) { return task->bytes() > most; };
  if (std::any_of(tasks.begin(), tasks.end(), is_too_large)) return false;
  batch_.Clear();
  MergeRecords(tasks, [this](const Topic& topic, const ProducerRecord& record) {
    batch_.Append(topic, record);
  });
  for (const Task* const task : tasks) batch_.CommitOffsets(group_, task->Offsets());
  return static_cast<int64_t>(batch_.bytes()) <= most;
}

void TaskManager::BeginCatchUp() {
  awaited_ = 0;
  has_ends_ = false;
}

absl::StatusOr<bool> TaskManager::HasCaughtUp() {
  // If the sub-topologies form a cycle, check all levels once for each topic, because a record can
  // return to the same level at most that many times.
  const auto& parts = program_.plan.parts;
  const bool has_cycle = std::any_of(parts.begin(), parts.end(),
                                     [](const Subtopology& part) { return part.is_in_cycle; });
  const std::size_t rounds = has_cycle ? program_.topology.topics.size() : 1;
  for (; awaited_ < rounds * levels_.size(); ++awaited_) {
    const auto& level = levels_[awaited_ % levels_.size()];
    if (!std::exchange(has_ends_, true)) {
      for (Task* const task : level) EVENTLOG_RETURN_IF_ERROR(task->inputs().MarkEnds());
    }
    if (!std::all_of(level.begin(), level.end(),
                     [](const Task* task) { return task->inputs().HasReachedEnds(); })) {
      return false;
    }
    has_ends_ = false;
  }
  EVENTLOG_RETURN_IF_ERROR(ReadGlobalTables());
  return true;
}

absl::Time TaskManager::NextPunctuation() const {
  absl::Time next = absl::InfiniteFuture();
  for (const auto& task : tasks_) next = std::min(next, task->NextPunctuation());
  return next;
}

std::vector<TopicPartition> TaskManager::Partitions() const {
  std::set<TopicPartition> partitions;
  for (const auto& task : tasks_) {
    for (const auto& source : task->inputs().sources()) partitions.insert(source.partition);
  }
  for (const StoreSpec& store : program_.topology.stores) {
    if (store.global_topic < 0) continue;
    const PlannedTopic& topic = program_.plan.topics[static_cast<std::size_t>(store.global_topic)];
    for (int32_t i = 0; i < topic.partitions; ++i) partitions.insert({topic.name, i});
  }
  return {partitions.begin(), partitions.end()};
}

StoreParts::Parts TaskManager::PartsOfStore(std::size_t store) const {
  if (const auto& global = program_.globals.stores()[store]) return {global};
  StoreParts::Parts parts;
  for (const auto& task : tasks_) {
    if (task->stores()[store] != nullptr) parts.push_back(task->stores()[store]);
  }
  return parts;
}

}  // namespace eventlog::inline v1::streams_internal
