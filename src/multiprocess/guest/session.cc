#include "multiprocess/guest/session.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/no_cancellation.h"
#include "base/text.h"
#include "multiprocess/guest/owner_connection.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

// Each notification slows the owner's appends and makes this process reread the log's files. The
// interval until the next one therefore grows with the number of records that the last one brought.
constexpr absl::Duration kIntervalPerRecord = absl::Microseconds(10);
constexpr absl::Duration kMaxInterval = absl::Microseconds(500);
// Interval at which the guest tells the owner when its group members last polled.
constexpr absl::Duration kBetweenPolls = absl::Seconds(1);

int64_t PublishedRecords(const Engine& engine) {
  const Tailer* const tailer = engine.role().tailer();
  return tailer == nullptr ? 0 : tailer->published_records();
}

absl::Status MalformedMessage(const Channel& channel) {
  return absl::InternalError("the owner of the log, " + NameOfPeer(channel) +
                             ", sent a malformed message");
}

}  // namespace

Session::Session(std::unique_ptr<Channel> channel, Engine* engine, OwnerLink* link,
                 ConsumerRegistry* consumers, uint64_t generation)
    : channel_(std::move(channel)),
      engine_(engine),
      link_(link),
      consumers_(consumers),
      generation_(generation) {}

Session::~Session() {
  link_->SetOwner({});
  consumers_->EndSession();
  if (welcome_.has_value()) consumers_->jobs()->AwaitTakes();
}

std::string Session::peer() const { return NameOfPeer(*channel_); }

Awaited Session::ToPoll() const {
  Awaited events = channel_->ToPoll();
  events.events |= Awaited::kRead;
  return events;
}

absl::Duration Session::UntilDue() const {
  if (!welcome_.has_value() || channel_->is_sending()) return absl::InfiniteDuration();
  const absl::Duration next = !is_listening_              ? next_listening_
                              : consumers_->has_members() ? next_polls_
                                                          : absl::InfiniteDuration();
  return next - Clock::System()->Monotonic();
}

absl::Status Session::Step() {
  channel_->Flush();
  if (welcome_.has_value()) SendReport();
  channel_->Receive();
  while (const auto message = channel_->Take()) {
    has_heard_ = true;
    EVENTLOG_RETURN_IF_ERROR(owner_ == 0             ? TakeGreeting(*message)
                             : !welcome_.has_value() ? TakeWelcome(*message)
                                                     : TakeNotification(*message));
  }
  return channel_->has_ended() ? absl::UnavailableError("the owner has exited") : absl::OkStatus();
}

absl::Status Session::TakeGreeting(std::string_view message) {
  EVENTLOG_ASSIGN_OR_RETURN(owner_, ReadGreeting(message, *channel_));
  if (owner_ == 0) return MalformedMessage(*channel_);
  if (const std::optional<OwnedDescriptor> descriptor = channel_->TakeDescriptor()) {
    const auto memory = SharedMemory::Map(*descriptor, sizeof(ChangeTable), sizeof(ChangeTable));
    if (memory.ok()) changes_ = ChangeTableIn(*memory);
  }
  // The directory may now contain a different log. Do not register the consumers with its owner.
  const absl::Status looked = engine_->RefreshTopics();
  if (ReasonOf(looked) == ErrorReason::kDirectoryNotFound) return looked;
  channel_->Send(FirstMessage(consumers_->NewHello(generation_)));
  return absl::OkStatus();
}

absl::Status Session::TakeWelcome(std::string_view message) {
  Welcome welcome;
  if (!Decode(message, &welcome)) return MalformedMessage(*channel_);
  if (!welcome.refusal.ok()) {
    return Annotate(welcome.refusal, "the owner of the log, " + peer());
  }
  const std::optional<OwnedDescriptor> descriptor = channel_->TakeDescriptor();
  channel_->RejectDescriptors();
  if (!descriptor.has_value()) return ErrnoError(EMFILE, "receive a descriptor from", "the owner");
  EVENTLOG_ASSIGN_OR_RETURN(proof_,
                            SharedMemory::Map(*descriptor, sizeof(SyncProof), sizeof(SyncProof)));
  welcome_ = welcome;
  if (welcome.keeps_partitions) {
    generation_ = ProofIn(*proof_).generation();
  } else {
    consumers_->NoteMissedFailover();
  }
  return absl::OkStatus();
}

absl::Status Session::TakeNotification(std::string_view message) {
  Notification notification;
  if (!Decode(message, &notification)) return MalformedMessage(*channel_);
  successor_ = notification.successor;
  if (successor_ != 0) return absl::OkStatus();
  is_listening_ = false;
  // Ignore other refresh errors here: read calls encounter and report them themselves.
  const int64_t before = PublishedRecords(*engine_);
  absl::Status looked = consumers_->has_readers() ? engine_->Refresh() : engine_->RefreshTopics();
  if (ReasonOf(looked) == ErrorReason::kDirectoryNotFound) return looked;
  // If there were none, the consumers find their records without notifications.
  const int64_t records = PublishedRecords(*engine_) - before;
  if (records > 0) {
    next_listening_ -= kMaxInterval - std::min(records * kIntervalPerRecord, kMaxInterval);
  }
  const bool has_change =
      std::any_of(notification.consumers.begin(), notification.consumers.end(),
                  [](const ConsumerUpdate& consumer) { return consumer.change.has_value(); });
  if (has_change) looked = LoadCommits(notification.offsets_end);
  consumers_->Apply(notification, looked);
  generation_ = ProofIn(*proof_).generation();
  if (link_->SetHealth(notification.health) && !notification.health.ok()) {
    engine_->notifier()->ReportSoon({.kind = LogEvent::Kind::kPoisoned,
                                     .message = std::string(ToStd(notification.health.message()))});
  }
  return absl::OkStatus();
}

// Loads the offset commits up to `offsets_end`, so that a member that is assigned a partition
// resumes at the previous member's commit.
absl::Status Session::LoadCommits(int64_t offsets_end) {
  constexpr int kMaxRefreshes = 100;
  absl::Status looked;
  for (int looks = 0; engine_->offsets()->upto() < offsets_end; ++looks) {
    if (looks == kMaxRefreshes) {
      return looked.ok() ? absl::UnavailableError(
                               "cannot load the latest committed offsets from the log's files")
                         : looked;
    }
    UncancellableSleep(absl::Microseconds(200) * looks);
    looked = engine_->Refresh();
  }
  return absl::OkStatus();
}

// Sends the pending changes to the owner. If the previous report is not fully sent yet, does
// nothing, and the changes accumulate for the next report.
void Session::SendReport() {
  if (channel_->is_sending()) return;
  const absl::Duration now = Clock::System()->Monotonic();
  const bool with_polls = now >= next_polls_;
  if (with_polls) next_polls_ = now + kBetweenPolls;
  const std::optional<Report> report = consumers_->TakeReport(with_polls);
  if (!report.has_value() && (is_listening_ || now < next_listening_)) return;
  channel_->Send(report.value_or(Report()));
  is_listening_ = true;
  next_listening_ = now + kMaxInterval;
}

}  // namespace eventlog::inline v1::internal::multiprocess
