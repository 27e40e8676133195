#include "streams/runner.h"

#include <algorithm>
#include <map>

#include "base/error.h"
#include "eventlog/internal/lag.h"
#include "streams/staging_topic.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using internal::MakeError;
using internal::MutexLock;
using Driver = internal::SupervisorOptions::Driver;

constexpr absl::Duration kInitialBackoff = absl::Milliseconds(100);
// How often the application checks for new topics and partitions.
constexpr absl::Duration kTopicCheckInterval = absl::Milliseconds(500);

}  // namespace

Runner::Runner(const Log& log, std::shared_ptr<const Topology> program,
               const StreamsOptions& options)
    : log_(log.NewHandle()),
      program_(std::move(program)),
      topology_(*program_),
      options_(options),
      clock_(log.options().clock),
      supervisor_(log, this,
                  {.name = options.application_id,
                   .kind = "streams",
                   .noun = "streams application",
                   .thread_name = "eventlog-stream",
                   .clock = clock_,
                   .driver = has_thread() ? Driver::kThread : Driver::kFailingCatchUp,
                   .first_backoff = kInitialBackoff}) {
  for (std::size_t i = 0; i < topology_.stores.size(); ++i) {
    views_.push_back(std::make_shared<StoreParts>(commit_mutex_));
  }
}

Runner::~Runner() = default;

absl::Status Runner::Start() {
  EVENTLOG_ASSIGN_OR_RETURN(wakeup_consumer_,
                            log_.NewConsumer({.group = options_.application_id,
                                              .auto_offset_reset = AutoOffsetReset::kEarliest,
                                              .max_poll_records = 1,
                                              .isolation_level = IsolationLevel::kReadCommitted}));
  absl::Status begun = Prepare();
  // On a follower replica, missing topics may not have been replicated yet.
  if (ReasonOf(begun) == ErrorReason::kUnknownTopic && Follows()) {
    manager_.reset();
    begun = internal::NotLeaderError();
  }
  if (ReasonOf(begun) != ErrorReason::kNotLeader) EVENTLOG_RETURN_IF_ERROR(begun);
  DescribeTasks();
  if (has_thread()) EVENTLOG_RETURN_IF_ERROR(workers_.Start(options_.num_stream_threads - 1));
  return supervisor_.Start(begun);
}

absl::Status Runner::Join(internal::StepResult* /*result*/) {
  if (ReasonOf(wakeup_consumer_.CheckMembership()) != ErrorReason::kGroupActive) {
    return absl::OkStatus();
  }
  manager_.reset();
  EVENTLOG_RETURN_IF_ERROR(wakeup_consumer_.Assign({}));
  return wakeup_consumer_.Rejoin();
}

absl::Status Runner::Step(const internal::StepRequest& request, internal::StepResult* result) {
  must_begin_catch_up_ = must_begin_catch_up_ || request.begins_catch_up;
  absl::Status status = Process(request, &result->has_caught_up);
  DescribeTasks();
  if (status.ok()) {
    result->pause = options_.commit_interval;
    return status;
  }
  result->is_final = manager_ != nullptr && manager_->is_stuck();
  if (result->is_final) result->failing = manager_->failing();
  // After other errors, it is unknown whether the last write was stored. Discard the tasks, so that
  // they restart from the committed state.
  const ErrorReason harmless = Follows() ? ErrorReason::kNotLeader : ErrorReason::kDiskFull;
  const bool has_ended =
      (result->is_final && !Follows()) || ReasonOf(log_.CheckWritable()) == ErrorReason::kClosed;
  if (ReasonOf(status) != harmless && !has_ended) {
    manager_.reset();
    must_begin_catch_up_ = true;
  }
  return status;
}

absl::Status Runner::Process(const internal::StepRequest& request, bool* has_caught_up) {
  EVENTLOG_RETURN_IF_ERROR(Prepare());
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_done, manager_->Pass());
  const bool begins = request.is_catching_up && std::exchange(must_begin_catch_up_, false);
  if (begins) manager_->BeginCatchUp();
  CheckPlan(/*is_urgent=*/begins);
  if (request.is_catching_up && manager_ != nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(*has_caught_up, manager_->HasCaughtUp());
  }
  if (has_done || *has_caught_up || manager_ == nullptr) {
    is_wakeup_armed_ = false;
    return absl::OkStatus();
  }
  return has_thread() ? Await(request.wait) : absl::OkStatus();
}

absl::Status Runner::Prepare() {
  const absl::Status writable = log_.CheckWritable();
  const bool follows = ReasonOf(writable) == ErrorReason::kNotLeader;
  if (!follows) EVENTLOG_RETURN_IF_ERROR(writable);
  // Discard the in-memory state in two cases. If this replica is no longer the leader, the next
  // leader reprocesses the records whose results were not written. If another replica has been the
  // leader and committed offsets since the last step, the state is outdated.
  if (manager_ != nullptr && manager_->has_begun() && (follows || !manager_->IsCurrent())) {
    manager_.reset();
  }
  if (manager_ == nullptr) EVENTLOG_RETURN_IF_ERROR(Open());
  if (manager_->has_begun()) return absl::OkStatus();
  if (!follows) EVENTLOG_RETURN_IF_ERROR(HoldInputs());
  EVENTLOG_RETURN_IF_ERROR(follows ? manager_->Restore()
                                   : manager_->Begin(wakeup_consumer_.GroupMetadata()));
  for (std::size_t i = 0; i < views_.size(); ++i) views_[i]->Replace(manager_->PartsOfStore(i));
  return writable;
}

absl::Status Runner::HoldInputs() {
  HoldOptions hold = {.group = options_.application_id};
  {
    MutexLock lock(&mutex_);
    for (const auto& names : topics_)
      hold.topics.insert(hold.topics.end(), names.begin(), names.end());
  }
  const absl::Status held = log_.HoldRecords(hold);
  return absl::IsUnimplemented(held) ? absl::OkStatus() : held;  // on a Kafka cluster
}

absl::Status Runner::Open() {
  EVENTLOG_ASSIGN_OR_RETURN(
      manager_, TaskManager::Open(&log_, topology_, options_, &workers_, commit_mutex_.get()));
  is_wakeup_armed_ = false;
  EVENTLOG_RETURN_IF_ERROR(wakeup_consumer_.Assign(manager_->Partitions()));
  std::vector<std::vector<std::string>> topics;
  for (const Subtopology& part : manager_->plan().parts) {
    auto& names = topics.emplace_back();
    for (const int topic : part.sources) {
      for (const auto& input : manager_->plan().inputs[static_cast<std::size_t>(topic)]) {
        names.push_back(input.name);
      }
    }
  }
  MutexLock lock(&mutex_);
  topics_ = std::move(topics);
  return absl::OkStatus();
}

absl::Status Runner::Await(absl::Duration wait) {
  if (wait <= absl::ZeroDuration()) return absl::OkStatus();
  if (!std::exchange(is_wakeup_armed_, true)) {
    // Seek to the end of the inputs, but do not wait yet. The seek skips records that were appended
    // since the last step, so one more step must process them first.
    return wakeup_consumer_.Seek(OffsetSpec::Latest());
  }
  is_wakeup_armed_ = false;
  wait = std::min({wait, options_.idle_time, manager_->NextPunctuation() - clock_->Now()});
  ConsumerRecords new_records;
  const absl::Status status = wakeup_consumer_.Poll(wait, &new_records);
  return ReasonOf(status) == ErrorReason::kWokenUp ? absl::OkStatus() : status;
}

void Runner::CheckPlan(bool is_urgent) {
  const absl::Duration now = clock_->Monotonic();
  if (!is_urgent && now < next_topic_check_) return;
  next_topic_check_ = now + kTopicCheckInterval;
  if (IsOutdated(manager_->plan(), log_, topology_, options_)) manager_.reset();
}

void Runner::DescribeTasks() {
  if (manager_ == nullptr) return;
  std::vector<StreamsDescription::Task> tasks;
  for (const auto& task : manager_->tasks()) tasks.push_back(task->Describe());
  MutexLock lock(&mutex_);
  tasks_ = std::move(tasks);
}

StreamsDescription Runner::Describe() {
  if (supervisor_.Forked()) return {};
  internal::RunStatus status = supervisor_.Describe();
  StreamsDescription now = {static_cast<StreamsDescription::State>(status.state),
                            std::move(status.error)};
  std::vector<std::vector<std::string>> topics;
  {
    MutexLock lock(&mutex_);
    now.tasks = tasks_;
    topics = topics_;
  }
  std::map<TopicPartition, int64_t> committed;
  const auto offsets = log_.CommittedOffsets(options_.application_id);
  if (!offsets.ok()) return now;
  for (const auto& offset : *offsets) committed[{offset.topic, offset.partition}] = offset.offset;
  // Check after reading the offsets, because one write commits them and makes the results pending.
  const bool is_publishing = HasPendingResults(&log_, options_.application_id);
  std::map<std::string, TopicDescription> known;
  for (StreamsDescription::Task& task : now.tasks) {
    for (const std::string& topic : topics[static_cast<std::size_t>(task.part)]) {
      const auto [at, is_new] = known.try_emplace(topic);
      if (is_new) at->second = log_.DescribeTopic(topic).value_or(TopicDescription());
      const auto partition = static_cast<std::size_t>(task.partition);
      if (partition >= at->second.partitions.size()) continue;
      const Watermarks& ends = at->second.partitions[partition].watermarks;
      const auto from = committed.find({topic, task.partition});
      const int64_t position = from == committed.end() ? 0 : from->second;
      task.lag +=
          internal::LagBetween(log_, {topic, task.partition},
                               std::max(position, ends.log_start_offset), ends.last_stable_offset);
    }
    // The staging topic does not name the task, and all tasks wait until its results are published.
    if (is_publishing) task.lag = std::max<int64_t>(task.lag, 1);
  }
  return now;
}

absl::Status Runner::Leave() {
  manager_.reset();
  wakeup_consumer_.Close().IgnoreError();
  return absl::OkStatus();
}

absl::Status Runner::Close() {
  EVENTLOG_RETURN_IF_ERROR(supervisor_.Close());
  return supervisor_.Current().error;
}

absl::StatusOr<std::shared_ptr<const StoreView>> Runner::View(const Topology* topology,
                                                              int store) const {
  if (topology != program_.get()) {
    return MakeError(ErrorReason::kInvalidOption,
                     "cannot query the table: it was created by a different StreamsBuilder than "
                     "this application");
  }
  if (store < 0) {
    return MakeError(ErrorReason::kInvalidOption,
                     "the table has no state store and cannot be queried; materialize it with "
                     "ToStream().ToTable(\"a name\")");
  }
  return std::shared_ptr<const StoreView>(views_[static_cast<std::size_t>(store)]);
}

}  // namespace eventlog::inline v1::streams_internal
