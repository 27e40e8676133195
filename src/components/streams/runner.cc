#include "streams/runner.h"

#include <algorithm>
#include <map>

#include "base/error.h"
#include "base/text.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using internal::MakeError;
using internal::MutexLock;
using internal::OwnCopy;
using internal::Worker;

constexpr absl::Duration kFirstPause = absl::Milliseconds(100);
constexpr absl::Duration kLongestPause = absl::Minutes(1);
// How often a program looks whether its log leads now.
constexpr absl::Duration kFollowInterval = absl::Milliseconds(100);
// How long a turn waits for records. In between the program looks whether its log still leads, and
// whether there are new topics or partitions.
constexpr absl::Duration kLongestWait = absl::Seconds(1);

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
  EVENTLOG_ASSIGN_OR_RETURN(bell_,
                            log_.NewConsumer({.group = options_.application_id,
                                              .max_poll_records = 1,
                                              .isolation_level = IsolationLevel::kReadCommitted}));
  {
    MutexLock turn(&turn_mutex_);
    const absl::Status begun = Prepare();
    // A log that follows may not have its topics yet.
    const bool may_come = ReasonOf(begun) == ErrorReason::kUnknownTopic && Follows();
    if (!may_come && ReasonOf(begun) != ErrorReason::kNotLeader) EVENTLOG_RETURN_IF_ERROR(begun);
    Note(begun);
  }
  if (!has_thread()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(workers_.Start(options_.num_stream_threads - 1));
  return worker_.Start([this] {
    MutexLock turn(&turn_mutex_);
    return Note(TakeTurn(kLongestWait));
  });
}

absl::Status Runner::TakeTurn(absl::Duration wait) {
  EVENTLOG_RETURN_IF_ERROR(Prepare());
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_done, manager_->Pass());
  EVENTLOG_RETURN_IF_ERROR(Serve());
  if (has_done || manager_ == nullptr) {
    has_set_bell_ = false;
    return absl::OkStatus();
  }
  return Await(wait);
}

absl::Status Runner::Prepare() {
  const absl::Status writable = log_.CheckWritable();
  const bool follows = ReasonOf(writable) == ErrorReason::kNotLeader;
  if (!follows) EVENTLOG_RETURN_IF_ERROR(writable);
  // When the log ceases to lead, the next leader does again what was not written. It may have led
  // and gone since the last turn.
  if (manager_ != nullptr && manager_->has_begun() && (follows || !manager_->IsCurrent())) {
    manager_.reset();
  }
  if (manager_ == nullptr) EVENTLOG_RETURN_IF_ERROR(Open());
  if (manager_->has_begun()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(follows ? manager_->Restore() : manager_->Begin(bell_.GroupMetadata()));
  for (std::size_t i = 0; i < views_.size(); ++i) views_[i]->Replace(manager_->PartsOfStore(i));
  return writable;
}

absl::Status Runner::Open() {
  EVENTLOG_ASSIGN_OR_RETURN(
      manager_, TaskManager::Open(&log_, topology_, options_, &workers_, commit_mutex_.get()));
  has_set_bell_ = false;
  EVENTLOG_RETURN_IF_ERROR(bell_.Assign(manager_->Partitions()));
  std::vector<std::vector<std::string>> topics;
  for (const Part& part : manager_->plan().parts) {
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
  if (!std::exchange(has_set_bell_, true)) {
    // Something may have come before it: the next turn looks once more.
    return bell_.Seek(OffsetSpec::Latest());
  }
  has_set_bell_ = false;
  wait = std::min({wait, options_.idle_time, manager_->NextPunctuation() - clock_->Now()});
  ConsumerRecords news;
  const absl::Status status = bell_.Poll(wait, &news);
  return ReasonOf(status) == ErrorReason::kWokenUp ? absl::OkStatus() : status;
}

absl::Status Runner::Serve() {
  const bool is_asked = worker_.BeginServing();
  if (is_asked) manager_->BeginCatchUp();
  if (const absl::Duration now = clock_->Monotonic(); is_asked || now >= next_look_) {
    next_look_ = now + kLongestWait / 2;
    if (IsOutdated(manager_->plan(), log_, topology_, options_)) {
      manager_.reset();  // the next one serves the request
      return absl::OkStatus();
    }
  }
  if (!worker_.is_serving()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_caught_up, manager_->HasCaughtUp());
  if (has_caught_up) worker_.FinishServing();
  return absl::OkStatus();
}

absl::Duration Runner::Note(const absl::Status& turn) {
  if (manager_ != nullptr) {
    std::vector<StreamsDescription::Task> tasks;
    for (const auto& task : manager_->tasks()) tasks.push_back(task->Describe());
    MutexLock lock(&mutex_);
    tasks_ = std::move(tasks);
  }
  if (turn.ok()) {
    Enter(State::kRunning, turn);
    pause_ = absl::ZeroDuration();
    return options_.commit_interval;
  }
  const ErrorReason reason = ReasonOf(turn);
  if (Follows()) {
    Enter(State::kFollowing, turn);
    if (reason != ErrorReason::kNotLeader) manager_.reset();
    return kFollowInterval;
  }
  if (ReasonOf(log_.CheckWritable()) == ErrorReason::kClosed ||
      (manager_ != nullptr && manager_->is_stuck())) {
    Enter(State::kStopped, turn);
    return absl::ZeroDuration();
  }
  Enter(State::kRetrying, turn);
  // After other errors nobody knows what was written, so all tasks begin again from the log.
  if (reason != ErrorReason::kDiskFull) {
    manager_.reset();
    worker_.AbandonServing();
  }
  pause_ = std::clamp(pause_ * 2, kFirstPause, kLongestPause);
  return pause_;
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
  return MakeError(ErrorReason::kClosed, "the program is closed");
}

absl::Status Runner::CatchUp(absl::Duration timeout) {
  if (Forked()) return log_.CheckWritable();
  const absl::Duration end = clock_->Monotonic() + timeout;
  if (!has_thread()) return CatchUpHere(end);
  const int64_t request = worker_.Ask();
  bell_.Wakeup();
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
                   fmt::format("the program has not caught up{}{}", error_.ok() ? "" : ": ",
                               internal::ToStd(error_.message())));
}

absl::Status Runner::CatchUpHere(absl::Duration end) {
  MutexLock turn(&turn_mutex_);
  if (worker_.has_ended()) return EndedError();
  const int64_t request = worker_.Ask();
  while (true) {
    const absl::Status status = TakeTurn(absl::ZeroDuration());
    Note(status);
    EVENTLOG_RETURN_IF_ERROR(status);
    if (worker_.HasServed(request)) return absl::OkStatus();
    if (clock_->Monotonic() < end) continue;
    return MakeError(ErrorReason::kTimedOut, "the program has not caught up");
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
  }
  return now;
}

absl::Status Runner::Close() {
  if (Forked()) return log_.CheckWritable();
  MutexLock close(&close_mutex_);
  worker_.End();
  worker_.Join([this] { bell_.Wakeup(); });
  MutexLock turn(&turn_mutex_);
  manager_.reset();
  static_cast<void>(bell_.Close());
  MutexLock lock(&mutex_);
  const absl::Status error = state_ == State::kStopped ? OwnCopy(error_) : absl::OkStatus();
  state_ = State::kStopped;
  error_ = OwnCopy(error);
  return error;
}

absl::StatusOr<std::shared_ptr<const StoreView>> Runner::View(const Topology* topology,
                                                              int store) const {
  if (topology != program_.get()) {
    return MakeError(ErrorReason::kInvalidOption, "the table belongs to another program");
  }
  if (store < 0) {
    return MakeError(ErrorReason::kInvalidOption,
                     "the table is computed and not kept: name it with ToStream().ToTable(\"a "
                     "name\")");
  }
  return std::shared_ptr<const StoreView>(views_[static_cast<std::size_t>(store)]);
}

}  // namespace eventlog::inline v1::streams_internal
