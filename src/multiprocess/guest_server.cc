#include "multiprocess/guest_server.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "engine/call.h"
#include "engine/offset_records.h"
#include "format/file_names.h"
#include "multiprocess/admin_requests.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr uint64_t kMaxSessionBytes = uint64_t{64} << 20;
// Maximum size of a guest's receipt page. It suffices even if the largest allowed write consists of
// minimal records that each go to a different partition.
constexpr std::size_t kMaxPageBytes = std::size_t{64} << 20;

// Returns the size limit for a request message. It exceeds max_write_bytes because a request
// contains more than its records, such as a topic name for each element of a write.
uint64_t MaxRequestBytes(const LogOptions& options) {
  return 2 * static_cast<uint64_t>(options.max_write_bytes) + (uint64_t{16} << 20);
}

}  // namespace

GuestServer::GuestServer(Engine* engine, const Times& times, EventFd wake)
    : engine_(engine), times_(times), wake_fd_(wake.fd()), wake_(std::move(wake)) {}

absl::StatusOr<std::unique_ptr<GuestServer>> GuestServer::Open(Engine* engine,
                                                               const SocketEndpoint* place,
                                                               int64_t owner, const Times& times) {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd wake, EventFd::Create());
  std::unique_ptr<GuestServer> server(new GuestServer(engine, times, std::move(wake)));
  EVENTLOG_ASSIGN_OR_RETURN(server->proof_,
                            SharedMemory::Create(sizeof(SyncProof), &server->proof_descriptor_));
  EVENTLOG_ASSIGN_OR_RETURN(server->acceptor_, Acceptor::Open(place, owner, &server->wake_));
  return server;
}

void GuestServer::Stop() {
  stops_.store(true);
  wake_.Set();
}

void GuestServer::Run(absl::FunctionRef<void()> resume) {
  constexpr absl::Duration kGuestCheckInterval =
      absl::Milliseconds(10);  // to notice guests that exit
  Clock* const clock = Clock::System();
  const absl::Duration wait_deadline = clock->Monotonic() + times_.for_guests;
  awaited_.emplace(JournalDirectory(engine_->options().directory));
  // Even if the log is being closed, keep running until the previous owner's guests have
  // reconnected. A guest that misses one owner loses its partition assignments at the next one.
  while (!stops_.load() || awaited_.has_value()) {
    if (awaited_.has_value() &&
        (clock->Monotonic() >= wait_deadline || !awaited_->HasOthersThan(come_back_))) {
      awaited_.reset();
      resume();
      may_notify_ = true;
      continue;
    }
    SendNotifications();
    Poll(awaited_.has_value() ? kGuestCheckInterval : notification_due_ - clock->Monotonic());
    AwaitReturning();
    DropEnded();
    ServeRequests();
    FinishSlowRequests();
  }
  acceptor_->Stop();
  for (Connection& conn : connections_) {
    if (!conn.slow_thread.joinable()) continue;
    conn.slow_thread.Join();
    Respond(conn.response, &conn);
  }
  connections_.clear();
  guests_.store(0);
}

// --- Reading

void GuestServer::Poll(absl::Duration timeout) {
  events_.assign(1, {wake_fd_, POLLIN, 0});
  for (const Connection& conn : connections_) {
    const bool is_heard = !conn.request.has_value() && !conn.has_ended;
    events_.push_back(is_heard ? conn.channel.ToPoll() : pollfd{-1, 0, 0});
  }
  WaitForAny(absl::MakeSpan(events_), timeout);
  auto event = events_.begin();
  for (Connection& conn : connections_) {
    if ((++event)->revents != 0) Read(&conn);
  }
  if (events_.front().revents == 0) return;
  wake_.Clear();
  may_notify_ = true;
  for (Channel& channel : acceptor_->TakeConnections()) {
    connections_.emplace_back(std::move(channel)).channel.set_max_bytes(kMaxSessionBytes);
  }
}

// Reads and handles the connection's messages. Reads nothing while earlier responses are still
// unsent, so a guest that does not read its responses cannot make the buffers grow without bound.
void GuestServer::Read(Connection* conn) {
  Channel* const channel = &conn->channel;
  channel->Flush();
  if (channel->is_sending()) return;
  channel->Receive();
  while (!conn->has_ended && !conn->request.has_value()) {
    const std::optional<std::string_view> message = channel->Take();
    if (!message.has_value()) {
      conn->has_ended = channel->has_ended();
      return;
    }
    if (conn->page.has_value()) {
      TakeRequest(*message, conn);
    } else if (conn->session == nullptr) {
      TakeFirst(*message, conn);
    } else if (Report report; Decode(*message, &report)) {
      conn->session->Take(std::move(report));
      may_notify_ = true;
    } else {
      conn->has_ended = true;
    }
  }
}

void GuestServer::TakeFirst(std::string_view message, Connection* conn) {
  const std::optional<OwnedDescriptor> descriptor = conn->channel.TakeDescriptor();
  FirstMessage first;
  conn->has_ended = !Decode(message, &first);
  if (conn->has_ended) return;
  if (auto* const hello = std::get_if<Hello>(&first)) return TakeHello(std::move(*hello), conn);
  const auto memory = descriptor.has_value()
                          ? SharedMemory::Map(*descriptor, ReceiptPage::BytesFor(1), kMaxPageBytes)
                          : ErrnoError(EMFILE, "receive a descriptor from", "a guest");
  conn->channel.Send(Response{memory.status()});
  conn->has_ended = !memory.ok();
  if (conn->has_ended) return;
  conn->guest = std::get<LineHello>(first).guest;
  conn->page.emplace(*memory);
  conn->channel.set_max_bytes(MaxRequestBytes(engine_->options()));
}

void GuestServer::TakeHello(Hello hello, Connection* conn) {
  conn->has_ended = hello.guest <= 0 || hello.guest > Presence::kMaxNumber;
  if (conn->has_ended) return;
  conn->guest = hello.guest;
  if (Connection* const earlier = std::exchange(sessions_[hello.guest], conn)) {
    earlier->session.reset();
    earlier->has_ended = true;
  }
  guests_.store(std::ssize(sessions_));
  // The guest's group members keep their partitions only if no other consumer can have been
  // assigned them since. That can have happened if the guest missed an owner, or if this owner has
  // already stopped waiting for guests to reconnect.
  const bool keeps_partitions = awaited_.has_value() && come_back_.insert(hello.guest).second &&
                                hello.generation + 1 == proof()->generation();
  conn->session =
      std::make_unique<ServedGuest>(engine_, &wake_, std::move(hello), keeps_partitions);
  conn->channel.Send(Welcome{engine_->log_time().NowMs(), keeps_partitions},
                     proof_descriptor_->get());
}

void GuestServer::TakeRequest(std::string_view message, Connection* conn) {
  if (Decode(message, &conn->request.emplace())) return;
  // Respond with an error. If the connection were closed instead, the guest would resend the
  // request.
  const uint64_t bytes = conn->channel.last_bytes();
  Respond({bytes > message.size()
               ? TooLarge("the call", bytes, "the owner's max_write_bytes",
                          engine_->options().max_write_bytes)
               : absl::InvalidArgumentError("the owner of the log cannot decode this request")},
          conn);
}

void GuestServer::DropEnded() {
  connections_.remove_if([this](const Connection& conn) {
    if (conn.has_ended && conn.session != nullptr) sessions_.erase(conn.guest);
    return conn.has_ended && !conn.slow_thread.joinable();
  });
  guests_.store(std::ssize(sessions_));
}

// --- Serving

void GuestServer::AwaitReturning() {
  const auto is_asking = [](const Connection& conn) {
    return conn.request.has_value() && !conn.slow_thread.joinable();
  };
  const auto is_missing = [](const Connection& conn) {
    return conn.is_expected && !conn.request.has_value() && !conn.has_ended;
  };
  if (std::none_of(connections_.begin(), connections_.end(), is_asking)) return;
  Clock* const clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + last_sync_ / 2;
  while (std::any_of(connections_.begin(), connections_.end(), is_missing) &&
         clock->Monotonic() < end) {
    Poll(end - clock->Monotonic());
  }
  for (Connection& conn : connections_) conn.is_expected = false;
}

void GuestServer::ServeRequests() {
  std::optional<Call> call;
  CommitBatch commit_batch(engine_);
  for (Connection& conn : connections_) {
    if (!conn.request.has_value() || conn.slow_thread.joinable()) continue;
    if (!call.has_value()) call.emplace(engine_);
    if (call->status().ok()) engine_->RefreshTopics().IgnoreError();  // cannot fail in the owner
    const bool is_reopen = std::holds_alternative<ReopenLog>(*conn.request);
    if (!call->status().ok() && !is_reopen) {
      Respond({call->status()}, &conn);
    } else if (!conn.page->Begin()) {
      Respond({absl::CancelledError("the guest cancelled the request before it began")}, &conn);
    } else {
      Begin(&conn, &commit_batch);
    }
  }
  if (!commit_batch.has_waiting()) return;
  for (Connection& conn : connections_) {
    conn.is_expected = conn.request.has_value() && !conn.slow_thread.joinable();
  }
  const absl::Duration begun = Clock::System()->Monotonic();
  commit_batch.Finish();
  last_sync_ = Clock::System()->Monotonic() - begun;
}

void GuestServer::Begin(Connection* conn, CommitBatch* commit_batch) {
  Request* const request = &*conn->request;
  const auto respond = [conn](const Response& response) { Respond(response, conn); };
  if (auto* const append = std::get_if<AppendRecords>(request)) {
    commit_batch->Add(append, *conn->page, respond);
  } else if (const auto* const write = std::get_if<WriteElements>(request)) {
    commit_batch->Add(*write, *conn->page, respond);
  } else if (const auto* const take = std::get_if<TakeJobs>(request)) {
    // There is no session if the request comes from this process itself, which was a guest when the
    // call began.
    const auto session = sessions_.find(conn->guest);
    respond(session == sessions_.end() ? Response() : session->second->session->TakeJobs(*take));
  } else if (IsSlow(*request)) {
    StartSlowRequest(conn);
  } else {
    respond(RunAdminRequest(*request, std::make_shared<Receipt>(*conn->page).get(), engine_));
  }
}

void GuestServer::StartSlowRequest(Connection* conn) {
  const absl::Status started = conn->slow_thread.Start([this, conn] {
    conn->response =
        RunAdminRequest(*conn->request, std::make_shared<Receipt>(*conn->page).get(), engine_);
    conn->has_response.store(true);
    wake_.Set();
  });
  if (!started.ok()) Respond({Annotate(started, "the owner of the log")}, conn);
}

void GuestServer::FinishSlowRequests() {
  for (Connection& conn : connections_) {
    if (!conn.slow_thread.joinable() || !conn.has_response.exchange(false)) continue;
    conn.slow_thread.Join();
    Respond(std::exchange(conn.response, {}), &conn);
  }
}

void GuestServer::Respond(const Response& response, Connection* conn) {
  // kClosed means that the owner is closing its own Log, which is not an error for the guest.
  // Disconnect instead of responding, so that the guest retries with the next owner as it would
  // after a crash.
  if (ReasonOf(response.status) == ErrorReason::kClosed) {
    conn->has_ended = true;
  } else {
    conn->channel.Send(response);
  }
  conn->request.reset();
}

void GuestServer::SendNotifications() {
  if (!std::exchange(may_notify_, false) && notification_due_ == absl::InfiniteDuration()) return;
  absl::Duration until = absl::InfiniteDuration();
  for (const auto& [guest, conn] : sessions_) {
    if (const std::optional<Notification> notification = conn->session->TakeNotification())
      conn->channel.Send(*notification);
    until = std::min(until, conn->session->UntilDue());
  }
  notification_due_ = Clock::System()->Monotonic() + until;
}

}  // namespace eventlog::inline v1::internal::multiprocess
