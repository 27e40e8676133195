#include "shared/guest_server.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/call.h"
#include "engine/offset_records.h"
#include "format/file_names.h"
#include "shared/errands.h"

namespace eventlog::inline v1::internal::shared {
namespace {

constexpr uint64_t kMaxSessionBytes = uint64_t{64} << 20;
// Room for a part for each of the smallest records of the largest write.
constexpr std::size_t kMaxPageBytes = std::size_t{64} << 20;

// A request has more than its records, such as the name of the topic for each element of a write.
uint64_t MaxRequestBytes(const LogOptions& options) {
  return 2 * static_cast<uint64_t>(options.max_write_bytes) + (uint64_t{16} << 20);
}

}  // namespace

GuestServer::GuestServer(Engine* engine, const Times& times, EventFd wake)
    : engine_(engine), times_(times), wake_fd_(wake.fd()), wake_(std::move(wake)) {}

absl::StatusOr<std::unique_ptr<GuestServer>> GuestServer::Open(Engine* engine,
                                                               const SocketPlace* place,
                                                               int64_t owner, const Times& times) {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd wake, EventFd::Create());
  std::unique_ptr<GuestServer> server(new GuestServer(engine, times, std::move(wake)));
  EVENTLOG_ASSIGN_OR_RETURN(server->proof_,
                            SharedMemory::Create(sizeof(SyncProof), &server->proof_descriptor_));
  EVENTLOG_ASSIGN_OR_RETURN(server->door_, Door::Open(place, owner, &server->wake_));
  return server;
}

void GuestServer::Stop() {
  stops_.store(true);
  wake_.Set();
}

void GuestServer::Run(absl::FunctionRef<void()> resume) {
  constexpr absl::Duration kBetweenLooks = absl::Milliseconds(10);  // a guest may end meanwhile
  Clock* const clock = Clock::System();
  const absl::Duration patience_end = clock->Monotonic() + times_.for_guests;
  awaited_.emplace(JournalDirectory(engine_->options().directory));
  // Even an owner that closes lets them come back first, because the next one takes their claims
  // only if they have missed no owner.
  while (!stops_.load() || awaited_.has_value()) {
    if (awaited_.has_value() &&
        (clock->Monotonic() >= patience_end || !awaited_->HasOthersThan(come_back_))) {
      awaited_.reset();
      resume();
      may_have_news_ = true;
      continue;
    }
    TellNews();
    Poll(awaited_.has_value() ? kBetweenLooks : news_due_ - clock->Monotonic());
    AwaitReturning();
    DropEnded();
    ServeRequests();
    EndErrands();
  }
  door_->Stop();
  for (Visitor& visitor : visitors_) {
    if (!visitor.errand.joinable()) continue;
    visitor.errand.Join();
    Respond(visitor.answer, &visitor);
  }
  visitors_.clear();
  guests_.store(0);
}

// --- Reading

void GuestServer::Poll(absl::Duration timeout) {
  events_.assign(1, {wake_fd_, POLLIN, 0});
  for (const Visitor& visitor : visitors_) {
    const bool is_heard = !visitor.request.has_value() && !visitor.has_ended;
    events_.push_back(is_heard ? visitor.channel.ToPoll() : pollfd{-1, 0, 0});
  }
  WaitForAny(absl::MakeSpan(events_), timeout);
  auto event = events_.begin();
  for (Visitor& visitor : visitors_) {
    if ((++event)->revents != 0) Read(&visitor);
  }
  if (events_.front().revents == 0) return;
  wake_.Clear();
  may_have_news_ = true;
  for (Channel& channel : door_->TakeVisitors()) {
    visitors_.emplace_back(std::move(channel)).channel.set_max_bytes(kMaxSessionBytes);
  }
}

// A guest that does not take what it is sent is not heard either, so no buffer grows without end.
void GuestServer::Read(Visitor* visitor) {
  Channel* const channel = &visitor->channel;
  channel->Flush();
  if (channel->is_sending()) return;
  channel->Receive();
  while (!visitor->has_ended && !visitor->request.has_value()) {
    const std::optional<std::string_view> message = channel->Take();
    if (!message.has_value()) {
      visitor->has_ended = channel->has_ended();
      return;
    }
    if (visitor->page.has_value()) {
      TakeRequest(*message, visitor);
    } else if (visitor->session == nullptr) {
      TakeFirst(*message, visitor);
    } else if (Report report; Decode(*message, &report)) {
      visitor->session->Take(std::move(report));
      may_have_news_ = true;
    } else {
      visitor->has_ended = true;
    }
  }
}

void GuestServer::TakeFirst(std::string_view message, Visitor* visitor) {
  const std::optional<OwnedDescriptor> descriptor = visitor->channel.TakeDescriptor();
  FirstMessage first;
  visitor->has_ended = !Decode(message, &first);
  if (visitor->has_ended) return;
  if (auto* const hello = std::get_if<Hello>(&first)) return TakeHello(std::move(*hello), visitor);
  const auto memory = descriptor.has_value()
                          ? SharedMemory::Map(*descriptor, ReceiptPage::BytesFor(1), kMaxPageBytes)
                          : ErrnoError(EMFILE, "take a descriptor from", "a guest");
  visitor->channel.Send(Answer{memory.status()});
  visitor->has_ended = !memory.ok();
  if (visitor->has_ended) return;
  visitor->guest = std::get<LineHello>(first).guest;
  visitor->page.emplace(*memory);
  visitor->channel.set_max_bytes(MaxRequestBytes(engine_->options()));
}

void GuestServer::TakeHello(Hello hello, Visitor* visitor) {
  visitor->has_ended = hello.guest <= 0 || hello.guest > Presence::kMaxNumber;
  if (visitor->has_ended) return;
  visitor->guest = hello.guest;
  if (Visitor* const earlier = std::exchange(sessions_[hello.guest], visitor)) {
    earlier->session.reset();
    earlier->has_ended = true;
  }
  guests_.store(std::ssize(sessions_));
  // Under an owner in between, or after this one has stopped waiting, others may have read on.
  const bool keeps_partitions = awaited_.has_value() && come_back_.insert(hello.guest).second &&
                                hello.generation + 1 == proof()->generation();
  visitor->session =
      std::make_unique<ServedGuest>(engine_, &wake_, std::move(hello), keeps_partitions);
  visitor->channel.Send(Welcome{engine_->log_time().NowMs(), keeps_partitions},
                        proof_descriptor_->get());
}

void GuestServer::TakeRequest(std::string_view message, Visitor* visitor) {
  if (Decode(message, &visitor->request.emplace())) return;
  // If the connection ended instead, the guest would send the same again.
  const uint64_t bytes = visitor->channel.last_bytes();
  Respond({bytes > message.size()
               ? TooLarge("the call", bytes, "the owner's max_write_bytes",
                          engine_->options().max_write_bytes)
               : absl::InvalidArgumentError("the owner of the log does not know this request")},
          visitor);
}

void GuestServer::DropEnded() {
  visitors_.remove_if([this](const Visitor& visitor) {
    if (visitor.has_ended && visitor.session != nullptr) sessions_.erase(visitor.guest);
    return visitor.has_ended && !visitor.errand.joinable();
  });
  guests_.store(std::ssize(sessions_));
}

// --- Serving

void GuestServer::AwaitReturning() {
  const auto is_asking = [](const Visitor& visitor) {
    return visitor.request.has_value() && !visitor.errand.joinable();
  };
  const auto is_missing = [](const Visitor& visitor) {
    return visitor.is_expected && !visitor.request.has_value() && !visitor.has_ended;
  };
  if (std::none_of(visitors_.begin(), visitors_.end(), is_asking)) return;
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + last_sync_ / 2;
  while (std::any_of(visitors_.begin(), visitors_.end(), is_missing) && clock->Monotonic() < end) {
    Poll(end - clock->Monotonic());
  }
  for (Visitor& visitor : visitors_) visitor.is_expected = false;
}

void GuestServer::ServeRequests() {
  std::optional<Call> call;
  Round round(engine_);
  for (Visitor& visitor : visitors_) {
    if (!visitor.request.has_value() || visitor.errand.joinable()) continue;
    if (!call.has_value()) call.emplace(engine_);
    if (call->status().ok()) engine_->LookAtTopics().IgnoreError();  // no error in an owner
    const bool is_reopen = std::holds_alternative<ReopenLog>(*visitor.request);
    if (!call->status().ok() && !is_reopen) {
      Respond({call->status()}, &visitor);
    } else if (!visitor.page->Begin()) {
      Respond({absl::CancelledError("the request was withdrawn")}, &visitor);
    } else {
      Begin(&visitor, &round);
    }
  }
  if (!round.has_waiting()) return;
  for (Visitor& visitor : visitors_) {
    visitor.is_expected = visitor.request.has_value() && !visitor.errand.joinable();
  }
  const absl::Duration begun = Clock::System()->Monotonic();
  round.Finish();
  last_sync_ = Clock::System()->Monotonic() - begun;
}

void GuestServer::Begin(Visitor* visitor, Round* round) {
  Request* const request = &*visitor->request;
  const auto respond = [visitor](const Answer& answer) { Respond(answer, visitor); };
  if (auto* const append = std::get_if<AppendRecords>(request)) {
    round->Add(append, *visitor->page, respond);
  } else if (const auto* const write = std::get_if<WriteElements>(request)) {
    round->Add(*write, *visitor->page, respond);
  } else if (const auto* const take = std::get_if<TakeJobs>(request)) {
    // A guest that has become the owner during its call has no session.
    const auto session = sessions_.find(visitor->guest);
    respond(session == sessions_.end() ? Answer() : session->second->session->TakeJobs(*take));
  } else if (IsSlow(*request)) {
    BeginErrand(visitor);
  } else {
    respond(RunErrand(*request, std::make_shared<Receipt>(*visitor->page).get(), engine_));
  }
}

void GuestServer::BeginErrand(Visitor* visitor) {
  const absl::Status started = visitor->errand.Start([this, visitor] {
    visitor->answer =
        RunErrand(*visitor->request, std::make_shared<Receipt>(*visitor->page).get(), engine_);
    visitor->has_answer.store(true);
    wake_.Set();
  });
  if (!started.ok()) Respond({Annotate(started, "the owner of the log")}, visitor);
}

void GuestServer::EndErrands() {
  for (Visitor& visitor : visitors_) {
    if (!visitor.errand.joinable() || !visitor.has_answer.exchange(false)) continue;
    visitor.errand.Join();
    Respond(std::exchange(visitor.answer, {}), &visitor);
  }
}

void GuestServer::Respond(const Answer& answer, Visitor* visitor) {
  // The log of the guest is not closed. It goes on with the next owner, as after a kill.
  if (ReasonOf(answer.status) == ErrorReason::kClosed) {
    visitor->has_ended = true;
  } else {
    visitor->channel.Send(answer);
  }
  visitor->request.reset();
}

void GuestServer::TellNews() {
  if (!std::exchange(may_have_news_, false) && news_due_ == absl::InfiniteDuration()) return;
  absl::Duration until = absl::InfiniteDuration();
  for (const auto& [guest, visitor] : sessions_) {
    if (const std::optional<News> news = visitor->session->TakeNews()) visitor->channel.Send(*news);
    until = std::min(until, visitor->session->UntilDue());
  }
  news_due_ = Clock::System()->Monotonic() + until;
}

}  // namespace eventlog::inline v1::internal::shared
