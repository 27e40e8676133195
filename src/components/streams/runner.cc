#include "streams/runner.h"

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"
#include "streams/staging_topic.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using internal::MakeError;
using internal::MutexLock;
using internal::OwnCopy;
using internal::Worker;

constexpr absl::Duration kInitialBackoff = absl::Milliseconds(100);
constexpr absl::Duration kMaxBackoff = absl::Minutes(1);
// How often an application on a follower replica checks whether the replica has become the leader.
constexpr absl::Duration kFollowInterval = absl::Milliseconds(100);
// Longest time that an iteration waits for records. Between waits, the application checks that its
// replica is still the leader, and checks for new topics and partitions.
constexpr absl::Duration kMaxPollWait = absl::Seconds(1);

}  // namespace

Runner::Runner(const Log& log, std::shared_ptr<const Topology> program,
               const StreamsOptions& options)
    : log_(log.NewHandle()),
      program_(std::move(program)),
      topology_(*program_),
      options_(options),
      clock_(log.options().clock),
      worker_(clock_) {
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
  {
    MutexLock iteration(&iteration_mutex_);
    const absl::Status begun = Prepare();
    // On a follower replica, missing topics are not an error, because they may not have been
    // replicated yet.
    const bool may_appear_later = ReasonOf(begun) == ErrorReason::kUnknownTopic && Follows();
    if (!may_appear_later && ReasonOf(begun) != ErrorReason::kNotLeader)
      EVENTLOG_RETURN_IF_ERROR(begun);
    RecordResult(begun);
  }
  if (!has_thread()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(workers_.Start(options_.num_stream_threads - 1));
  return worker_.Start("eventlog-stream", [this] {
    MutexLock iteration(&iteration_mutex_);
    return RecordResult(RunIteration(kMaxPollWait));
  });
}

absl::Status Runner::RunIteration(absl::Duration wait) {
  EVENTLOG_RETURN_IF_ERROR(Prepare());
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_done, manager_->Pass());
  EVENTLOG_RETURN_IF_ERROR(Serve());
  if (has_done || manager_ == nullptr) {
    is_wakeup_armed_ = false;
    return absl::OkStatus();
  }
  return Await(wait);
}

absl::Status Runner::Prepare() {
  const absl::Status writable = log_.CheckWritable();
  const bool follows = ReasonOf(writable) == ErrorReason::kNotLeader;
  if (!follows) EVENTLOG_RETURN_IF_ERROR(writable);
  if (ReasonOf(wakeup_consumer_.CheckMembership()) == ErrorReason::kGroupActive) {
    EVENTLOG_RETURN_IF_ERROR(Rejoin());
  }
  // Discard the in-memory state in two cases. If this replica is no longer the leader, the next
  // leader reprocesses the records whose results were not written. If another replica has been the
  // leader and committed offsets since the last iteration, the state is outdated.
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

absl::Status Runner::Rejoin() {
  manager_.reset();
  EVENTLOG_RETURN_IF_ERROR(wakeup_consumer_.Assign({}));
  absl::Status joined = wakeup_consumer_.Rejoin();
  is_replaced_ = ReasonOf(joined) == ErrorReason::kGroupActive;
  if (!is_replaced_) return joined;
  return MakeError(ErrorReason::kGroupActive,
                   fmt::format("another instance of the streams application {} has started during "
                               "a failover",
                               options_.application_id));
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
    // since the last iteration, so one more iteration must process them first.
    return wakeup_consumer_.Seek(OffsetSpec::Latest());
  }
  is_wakeup_armed_ = false;
  wait = std::min({wait, options_.idle_time, manager_->NextPunctuation() - clock_->Now()});
  ConsumerRecords new_records;
  const absl::Status status = wakeup_consumer_.Poll(wait, &new_records);
  return ReasonOf(status) == ErrorReason::kWokenUp ? absl::OkStatus() : status;
}

absl::Status Runner::Serve() {
  const bool is_asked = worker_.BeginServing();
  if (is_asked) manager_->BeginCatchUp();
  if (const absl::Duration now = clock_->Monotonic(); is_asked || now >= next_topic_check_) {
    next_topic_check_ = now + kMaxPollWait / 2;
    if (IsOutdated(manager_->plan(), log_, topology_, options_)) {
      // The next iteration creates a new manager, which completes any pending CatchUp call.
      manager_.reset();
      return absl::OkStatus();
    }
  }
  if (!worker_.is_serving()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_caught_up, manager_->HasCaughtUp());
  if (!has_caught_up) return absl::OkStatus();
  // Update the description first, because the caller of CatchUp may read it immediately.
  RecordResult(absl::OkStatus());
  worker_.FinishServing();
  return absl::OkStatus();
}

absl::Duration Runner::RecordResult(const absl::Status& iteration) {
  if (manager_ != nullptr) {
    std::vector<StreamsDescription::Task> tasks;
    for (const auto& task : manager_->tasks()) tasks.push_back(task->Describe());
    MutexLock lock(&mutex_);
    tasks_ = std::move(tasks);
  }
  if (iteration.ok()) {
    Enter(State::kRunning, iteration);
    backoff_ = absl::ZeroDuration();
    return options_.commit_interval;
  }
  const ErrorReason reason = ReasonOf(iteration);
  if (Follows()) {
    Enter(State::kFollowing, iteration);
    if (reason != ErrorReason::kNotLeader) manager_.reset();
    return kFollowInterval;
  }
  if (is_replaced_ || ReasonOf(log_.CheckWritable()) == ErrorReason::kClosed ||
      (manager_ != nullptr && manager_->is_stuck())) {
    Enter(State::kStopped, iteration);
    return absl::ZeroDuration();
  }
  Enter(State::kRetrying, iteration);
  // After any error other than a full disk, it is unknown whether the last write was stored.
  // Discard the tasks, so that they restart from the committed state.
  if (reason != ErrorReason::kDiskFull) {
    manager_.reset();
    worker_.AbandonServing();
  }
  backoff_ = std::clamp(backoff_ * 2, kInitialBackoff, kMaxBackoff);
  return backoff_;
}

void Runner::Enter(State state, const absl::Status& error) {
  MutexLock lock(&mutex_);
  state_ = state;
  error_ = OwnCopy(error);
  if (state == State::kStopped) worker_.End();
}

absl::Status Runner::EndedError() {
  MutexLock lock(&mutex_);
  if (state_ == State::kStopped && !error_.ok()) return OwnCopy(error_);
  return MakeError(ErrorReason::kClosed, "the streams application is closed");
}

absl::Status Runner::CatchUp(absl::Duration timeout) {
  if (Forked()) return log_.CheckWritable();
  const absl::Duration end = clock_->Monotonic() + timeout;
  if (!has_thread()) return CatchUpHere(end);
  const int64_t request = worker_.Ask();
  wakeup_consumer_.Wakeup();
  switch (worker_.Await(request, end)) {
    case Worker::Outcome::kCaughtUp:
      return absl::OkStatus();
    case Worker::Outcome::kEnded:
      return EndedError();
    case Worker::Outcome::kTimedOut:
      break;
  }
  MutexLock lock(&mutex_);
  return MakeError(ErrorReason::kTimedOut,
                   fmt::format("timed out waiting for the streams application to catch up{}{}",
                               error_.ok() ? "" : ": ", internal::ToStd(error_.message())));
}

absl::Status Runner::CatchUpHere(absl::Duration end) {
  MutexLock iteration(&iteration_mutex_);
  if (worker_.has_ended()) return EndedError();
  const int64_t request = worker_.Ask();
  while (true) {
    const absl::Status status = RunIteration(absl::ZeroDuration());
    RecordResult(status);
    EVENTLOG_RETURN_IF_ERROR(status);
    if (worker_.HasServed(request)) return absl::OkStatus();
    if (clock_->Monotonic() < end) continue;
    return MakeError(ErrorReason::kTimedOut,
                     "timed out waiting for the streams application to catch up");
  }
}

StreamsDescription Runner::Describe() {
  StreamsDescription now;
  std::vector<std::vector<std::string>> topics;
  if (Forked()) return now;
  {
    MutexLock lock(&mutex_);
    now = {state_, OwnCopy(error_), tasks_};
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
          std::max<int64_t>(ends.last_stable_offset - std::max(position, ends.log_start_offset), 0);
    }
    // The staging topic does not name the task, and all tasks wait until its results are published.
    if (is_publishing) task.lag = std::max<int64_t>(task.lag, 1);
  }
  return now;
}

absl::Status Runner::Close() {
  if (Forked()) return log_.CheckWritable();
  MutexLock close(&close_mutex_);
  worker_.End();
  worker_.Join([this] { wakeup_consumer_.Wakeup(); });
  MutexLock iteration(&iteration_mutex_);
  manager_.reset();
  static_cast<void>(wakeup_consumer_.Close());
  MutexLock lock(&mutex_);
  const absl::Status error = state_ == State::kStopped ? OwnCopy(error_) : absl::OkStatus();
  state_ = State::kStopped;
  error_ = OwnCopy(error);
  return error;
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
