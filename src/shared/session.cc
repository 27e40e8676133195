#include "shared/session.h"

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "shared/door.h"

namespace eventlog::inline v1::internal::shared {
namespace {

// Between two news. The owner's appends pay for each, and this process for a look at the files.
constexpr absl::Duration kRest = absl::Microseconds(500);
// How old the time of a member's last poll may be in the owner.
constexpr absl::Duration kBetweenPolls = absl::Seconds(1);

absl::Status SpeaksWrongly(const Channel& channel) {
  return absl::InternalError("the owner of the log, " + NameOfPeer(channel) +
                             ", has sent bytes that are no message");
}

}  // namespace

Session::Session(std::unique_ptr<Channel> channel, Engine* engine, OwnerLink* link, Seats* seats,
                 uint64_t generation)
    : channel_(std::move(channel)),
      engine_(engine),
      link_(link),
      seats_(seats),
      generation_(generation) {}

Session::~Session() {
  link_->SetOwner(0);
  seats_->EndSession();
}

std::string Session::peer() const { return NameOfPeer(*channel_); }

pollfd Session::ToPoll() const {
  pollfd events = channel_->ToPoll();
  events.events |= POLLIN;
  return events;
}

absl::Duration Session::UntilDue() const {
  if (!welcome_.has_value() || channel_->is_sending()) return absl::InfiniteDuration();
  const absl::Duration next = !is_listening_          ? next_listening_
                              : seats_->has_members() ? next_polls_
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
                                                     : TakeNews(*message));
  }
  return channel_->has_ended() ? absl::UnavailableError("the owner has gone") : absl::OkStatus();
}

absl::Status Session::TakeGreeting(std::string_view message) {
  EVENTLOG_ASSIGN_OR_RETURN(owner_, ReadGreeting(message, *channel_));
  if (owner_ == 0) return SpeaksWrongly(*channel_);
  // The directory may have another log by now, whose owner must not get the consumers.
  const absl::Status looked = engine_->LookAtTopics();
  if (ReasonOf(looked) == ErrorReason::kDirectoryNotFound) return looked;
  channel_->Send(FirstMessage(seats_->NewHello(generation_)));
  return absl::OkStatus();
}

absl::Status Session::TakeWelcome(std::string_view message) {
  Welcome welcome;
  if (!Decode(message, &welcome)) return SpeaksWrongly(*channel_);
  const std::optional<OwnedDescriptor> descriptor = channel_->TakeDescriptor();
  if (!descriptor.has_value()) return ErrnoError(EMFILE, "take a descriptor from", "the owner");
  EVENTLOG_ASSIGN_OR_RETURN(proof_,
                            SharedMemory::Map(*descriptor, sizeof(SyncProof), sizeof(SyncProof)));
  welcome_ = welcome;
  if (welcome.keeps_partitions) generation_ = ProofIn(*proof_).generation();
  return absl::OkStatus();
}

absl::Status Session::TakeNews(std::string_view message) {
  News news;
  if (!Decode(message, &news)) return SpeaksWrongly(*channel_);
  is_listening_ = false;
  // Other errors of a look are told to the calls that read, which meet them themselves.
  absl::Status looked = seats_->has_readers() ? engine_->Look() : engine_->LookAtTopics();
  if (ReasonOf(looked) == ErrorReason::kDirectoryNotFound) return looked;
  const bool has_change = std::any_of(news.seats.begin(), news.seats.end(),
                                      [](const SeatNews& seat) { return seat.change.has_value(); });
  if (has_change) looked = LookAtCommits(news.offsets_end);
  seats_->Apply(news, looked);
  generation_ = ProofIn(*proof_).generation();
  if (link_->SetHealth(news.health) && !news.health.ok()) {
    engine_->ReportSoon(
        {.kind = LogEvent::Kind::kPoisoned, .message = std::string(ToStd(news.health.message()))});
  }
  return absl::OkStatus();
}

// A member that takes a partition begins where the last one has committed.
absl::Status Session::LookAtCommits(int64_t offsets_end) {
  constexpr int kMostLooks = 100;
  absl::Status looked;
  for (int looks = 0; engine_->offsets()->upto() < offsets_end; ++looks) {
    if (looks == kMostLooks) {
      return looked.ok() ? absl::UnavailableError("the committed offsets cannot be read") : looked;
    }
    absl::SleepFor(absl::Microseconds(200) * looks);
    looked = engine_->Look();
  }
  return absl::OkStatus();
}

// While the socket has not taken the last report, the changes gather for the next one.
void Session::SendReport() {
  if (channel_->is_sending()) return;
  const absl::Duration now = Clock::System()->Monotonic();
  const bool with_polls = now >= next_polls_;
  if (with_polls) next_polls_ = now + kBetweenPolls;
  const std::optional<Report> report = seats_->TakeReport(with_polls);
  if (!report.has_value() && (is_listening_ || now < next_listening_)) return;
  channel_->Send(report.value_or(Report()));
  is_listening_ = true;
  next_listening_ = now + kRest;
}

}  // namespace eventlog::inline v1::internal::shared
