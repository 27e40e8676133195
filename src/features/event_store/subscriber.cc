#include "event_store/subscriber.h"

#include <algorithm>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "event_store/event_format.h"
#include "event_store/page_reader.h"
#include "event_store/validation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr absl::Duration kShortestPause = absl::Microseconds(50);
constexpr absl::Duration kLongestPause = absl::Milliseconds(20);

}  // namespace

absl::StatusOr<int64_t> CommittedCheckpoint(Store* store, std::string_view name) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, store->log().CommittedOffsets(name));
  for (const TopicPartitionOffset& committed : offsets) {
    if (committed.topic == store->name() && committed.partition == 0) return committed.offset - 1;
  }
  return kStartPosition;
}

absl::Status Subscriber::Start() {
  EVENTLOG_RETURN_IF_ERROR(CheckOptionalName("the name of the subscription", options_.name));
  EVENTLOG_RETURN_IF_ERROR(CheckQuery(options_.query));
  EVENTLOG_RETURN_IF_ERROR(CheckAtLeast("max_poll_events", options_.max_poll_events, 1));
  selectors_ = SelectorsOf(options_.query);
  selectors_.push_back({kErasureStarted});
  auto consumer = store_->log().NewConsumer({.group = options_.name,
                                             .assignment = {TopicPartition{store_->name(), 0}},
                                             .max_poll_records = 1});
  if (ReasonOf(consumer.status()) == ErrorReason::kGroupActive) {
    return internal::MakeError(
        ErrorReason::kGroupActive,
        fmt::format("a subscription or consumer group named {} is already open",
                    Quoted(options_.name)));
  }
  EVENTLOG_ASSIGN_OR_RETURN(consumer_, std::move(consumer));
  if (!options_.name.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(committed_, CommittedCheckpoint(store_.get(), options_.name));
  }
  checkpoint_ = options_.after.value_or(committed_);
  if (store_->log().options().open_mode == OpenMode::kReadOnly) {
    EVENTLOG_RETURN_IF_ERROR(store_->log().RunMaintenance());
  }
  EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store_->View());
  EVENTLOG_RETURN_IF_ERROR(view.CheckPosition("the checkpoint", checkpoint_));
  return options_.name.empty() ? absl::OkStatus() : Commit();
}

// Without the pause, every append would wake every subscription, and make it commit.
absl::Status Subscriber::Poll(absl::Duration timeout, EventPage* page) {
  const absl::Duration deadline = store_->clock()->Monotonic() + timeout;
  const absl::Duration pause = std::min(idle_pause_, timeout);
  if (pause > kShortestPause && !store_->clock()->IsManual()) internal::UncancellableSleep(pause);
  const absl::Duration start = Clock::System()->Monotonic();
  const int64_t previous = checkpoint_;
  EVENTLOG_RETURN_IF_ERROR(ReadNext(deadline, page));
  const bool is_idle = page->empty() && checkpoint_ > previous &&
                       Clock::System()->Monotonic() - start < kLongestPause;
  idle_pause_ =
      is_idle ? std::clamp(2 * idle_pause_, kShortestPause, kLongestPause) : absl::ZeroDuration();
  UpdateReadiness().IgnoreError();  // the next call reports the cause
  return absl::OkStatus();
}

absl::Status Subscriber::ReadNext(absl::Duration deadline, EventPage* page) {
  PageReader reader(store_.get(), selectors_, page, PageReader::Mode::kPoll);
  for (;;) {
    if (is_woken_.exchange(false)) {
      if (has_ready_fd_) AwaitRecord(checkpoint_ + 1, absl::ZeroDuration()).IgnoreError();
      UpdateReadiness().IgnoreError();
      return internal::MakeError(ErrorReason::kWokenUp, "the subscription was woken up");
    }
    EVENTLOG_RETURN_IF_ERROR(KeepName());
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t end, store_->topic().EndOffset());
    EVENTLOG_RETURN_IF_ERROR(
        reader.Read({.after = checkpoint_, .limit = options_.max_poll_events}));
    if (std::exchange(checkpoint_, page->checkpoint()) != page->checkpoint())
      return absl::OkStatus();
    const absl::Duration left = deadline - store_->clock()->Monotonic();
    if (left <= absl::ZeroDuration()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(AwaitRecord(end, left));
  }
}

absl::StatusOr<int> Subscriber::ReadyFd() {
  has_ready_fd_ = true;
  EVENTLOG_RETURN_IF_ERROR(UpdateReadiness());
  return consumer_.ReadyFd();
}

absl::Status Subscriber::UpdateReadiness() {
  return has_ready_fd_ ? consumer_.Seek(OffsetSpec::At(checkpoint_ + 1)) : absl::OkStatus();
}

absl::Status Subscriber::Seek(int64_t checkpoint) {
  EVENTLOG_ASSIGN_OR_RETURN(const StoreView view, store_->View());
  EVENTLOG_RETURN_IF_ERROR(view.CheckPosition("the checkpoint", checkpoint));
  checkpoint_ = checkpoint;
  is_positioned_ = true;
  is_stale_ = false;
  return UpdateReadiness();
}

absl::Status Subscriber::AwaitRecord(int64_t offset, absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(consumer_.Seek(OffsetSpec::At(offset)));
  ConsumerRecords ignored;
  const absl::Status polled = consumer_.Poll(timeout, &ignored);
  // The caller's next iteration handles both.
  const bool is_interrupted =
      ReasonOf(polled) == ErrorReason::kWokenUp || ReasonOf(polled) == ErrorReason::kGroupActive;
  return is_interrupted ? absl::OkStatus() : polled;
}

absl::Status Subscriber::KeepName() {
  if (options_.name.empty()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(stopped_);
  if (ReasonOf(consumer_.CheckMembership()) == ErrorReason::kGroupActive) {
    const absl::Status joined = is_positioned_ ? absl::OkStatus() : consumer_.Rejoin();
    if (is_positioned_ || ReasonOf(joined) == ErrorReason::kGroupActive) {
      stopped_ = internal::MakeError(
          ErrorReason::kGroupActive,
          fmt::format("subscription {} has lost its name in a failover; {}", Quoted(options_.name),
                      joined.ok() ? "read the stored checkpoint again, and subscribe again"
                                  : "another subscription has taken it"));
      return stopped_;
    }
    EVENTLOG_RETURN_IF_ERROR(joined);
    is_stale_ = true;
  }
  if (!is_stale_) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(committed_, CommittedCheckpoint(store_.get(), options_.name));
  checkpoint_ = committed_;
  is_stale_ = false;
  return absl::OkStatus();
}

void Subscriber::Wakeup() {
  is_woken_.store(true);
  consumer_.Wakeup();
}

absl::StatusOr<TopicPartitionOffset> Subscriber::OffsetToCommit() const {
  if (options_.name.empty()) {
    return internal::MakeError(ErrorReason::kNoGroup,
                               "cannot commit the checkpoint: set SubscriptionOptions::name");
  }
  if (is_stale_) {
    return internal::MakeError(ErrorReason::kGroupActive,
                               "cannot commit the checkpoint: it is out of date; call Poll");
  }
  return TopicPartitionOffset{store_->name(), 0, checkpoint_ + 1};
}

absl::Status Subscriber::Commit() {
  EVENTLOG_ASSIGN_OR_RETURN(const TopicPartitionOffset offset, OffsetToCommit());
  if (checkpoint_ == committed_) return absl::OkStatus();
  // The offset names the topic, and must not reach a new store that has the same name.
  EVENTLOG_RETURN_IF_ERROR(store_->topic().EndOffset());
  EVENTLOG_RETURN_IF_ERROR(consumer_.Commit({&offset, 1}));
  committed_ = checkpoint_;
  return absl::OkStatus();
}

absl::Status Subscriber::CommitIn(WriteBatch* batch) const {
  EVENTLOG_ASSIGN_OR_RETURN(const TopicPartitionOffset offset, OffsetToCommit());
  batch->CommitOffsets(consumer_.GroupMetadata(), {&offset, 1});
  return absl::OkStatus();
}

absl::Status Subscriber::Close() {
  is_closed_ = true;
  return consumer_.Close();
}

}  // namespace eventlog::inline v1::event_store_internal
