#include "multiprocess/owner/guest_server.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "engine/call.h"
#include "journal/journal.h"
#include "multiprocess/owner/admin_requests.h"
#include "multiprocess/owner/commit_batch.h"
#include "multiprocess/owner/descriptor_reserve.h"
#include "multiprocess/protocol/request_traits.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr uint64_t kMaxSessionBytes = uint64_t{64} << 20;
// Maximum size of a guest's receipt page. It suffices even if the largest allowed write consists of
// minimal records that each go to a different partition.
constexpr std::size_t kMaxPageBytes = std::size_t{64} << 20;

// Returns how long to spin for the request after this one. A worker has to wake up from the fsync
// of its last acknowledgement, or to run a job, before it can send it.
int64_t SpinNsAfter(const Request& request) {
  return TraitsOf(request).uses_session ? 4 * kSpinNs : kSpinNs;
}

// Marks the line's request as begun, or returns why it must not be executed. `entered` is the
// status of the caller's Call.
absl::Status BeginRequest(ServedLine* line, const absl::Status& entered) {
  if (!entered.ok() && !std::holds_alternative<ReopenLog>(*line->request())) return entered;
  if (line->page()->Begin()) return absl::OkStatus();
  return absl::CancelledError("the guest cancelled the request before it began");
}

absl::StatusOr<std::shared_ptr<SharedMemory>> MapLineMemory(
    const std::optional<OwnedDescriptor>& descriptor, const LineHello& hello) {
  if (!descriptor.has_value()) return ErrnoError(EMFILE, "receive a descriptor from", "a guest");
  const std::size_t mailboxes = hello.has_mailboxes ? sizeof(Mailboxes) : 0;
  EVENTLOG_ASSIGN_OR_RETURN(
      auto memory,
      SharedMemory::Map(*descriptor, ReceiptPage::BytesFor(1) + mailboxes, kMaxPageBytes));
  if (mailboxes == 0 || memory->bytes().size() % alignof(Mailboxes) == 0) return memory;
  return absl::InvalidArgumentError("the guest's mailboxes are not aligned");
}

}  // namespace

GuestServer::GuestServer(const GuestServerOptions& options, std::unique_ptr<OwnerMemory> memory,
                         Poller poller, EventFd changes_wake, EventFd jobs_wake)
    : engine_(options.engine),
      options_(options),
      memory_(std::move(memory)),
      poller_(std::move(poller)),
      changes_wake_(std::move(changes_wake)),
      jobs_wake_(std::move(jobs_wake)),
      sessions_({.engine = engine_,
                 .changes_wake = &changes_wake_.event,
                 .jobs_wake = &jobs_wake_.event,
                 .after_exit = options.after_exit,
                 .proof = memory_->proof(),
                 .proof_descriptor = memory_->proof_descriptor(),
                 .count = &guests_}) {}

absl::StatusOr<std::unique_ptr<GuestServer>> GuestServer::Open(const GuestServerOptions& options) {
  auto memory = std::make_unique<OwnerMemory>();
  EVENTLOG_RETURN_IF_ERROR(memory->Create());
  EVENTLOG_ASSIGN_OR_RETURN(Poller poller, Poller::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd changes_wake, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd jobs_wake, EventFd::Create());
  if (!poller.Arm({changes_wake.fd()}, kChangesId) || !poller.Arm({jobs_wake.fd()}, kJobsId)) {
    return ErrnoError(ENOMEM, "watch", "an eventfd");
  }
  std::unique_ptr<GuestServer> server(new GuestServer(options, std::move(memory), std::move(poller),
                                                      std::move(changes_wake),
                                                      std::move(jobs_wake)));
  EVENTLOG_ASSIGN_OR_RETURN(server->acceptor_,
                            Acceptor::Open({.place = options.place,
                                            .owner = options.owner,
                                            .wake = &server->changes_wake_.event,
                                            .memory = server->memory_.get(),
                                            .check_interval = options.times.check_interval}));
  return server;
}

void GuestServer::Stop() {
  stops_.store(true);
  changes_wake_.event.Set();
}

void GuestServer::Run(std::function<void()> resume, std::function<void()> check) {
  {
    MutexLock lock(&mutex_);
    const absl::Duration now = Clock::System()->Monotonic();
    sessions_.AwaitReconnects(now + options_.times.for_guests, std::move(resume));
    check_ = std::move(check);
    next_check_ = now + options_.times.check_interval;
  }
  Serve(/*is_standby=*/false);
  // Join the threads without the lock, which they need to finish.
  mutex_.Lock();
  const std::unique_ptr<Thread> standby = std::move(standby_thread_);
  mutex_.Unlock();
  if (standby != nullptr) standby->Join();
  acceptor_->NoteClosing();
  mutex_.Lock();
  RequestThreads running = std::exchange(request_threads_, {});
  mutex_.Unlock();
  running.Join(/*all=*/true);
  MutexLock lock(&mutex_);
  greeted_.clear();
  lines_.Clear();
  commits_ = {};
  sessions_.Clear(successor_.load());
}

void GuestServer::Serve(bool is_standby) {
  Loop loop = {.spinner = MailboxSpinner(&mailbox_room_), .is_standby = is_standby};
  Lines commit;
  for (bool waits = false; Dispatch(waits ? AwaitEvents(&loop) : Poller::Ids(), &loop, &commit);) {
    waits = commit.empty();
    if (waits && loop.immediate.empty()) continue;
    if (!requests_.Enter().ok()) break;
    for (const Line& line : loop.immediate) Execute(line, waits ? &loop.spinner : nullptr);
    loop.immediate.clear();
    if (!waits) Commit(commit, std::ssize(commit) <= max_mailboxes_ ? &loop.spinner : nullptr);
    requests_.Leave();
    if (waits) continue;
    MutexLock lock(&mutex_);
    commits_.End();
    for (const int64_t guest : loop.paused) sessions_.Resume(guest);
    loop.paused.clear();
  }
  if (!is_standby) has_run_.store(true);
  // Wake the other thread.
  poller_.SetStandby(true);
  changes_wake_.event.Set();
}

Poller::Ids GuestServer::AwaitEvents(Loop* loop) {
  // The last request may have caused a notification, which must not wait for a spin.
  if (changes_wake_.event.is_set() || jobs_wake_.event.is_set()) {
    return poller_.Wait(/*blocks=*/false);
  }
  if (!loop->spinner.empty()) {
    const int64_t now_ns = loop->spinner.Spin();
    if (now_ns - loop->polled_ns < kSpinNs) return {};
    loop->polled_ns = now_ns;
  } else if (loop->is_standby) {
    {
      MutexLock lock(&mutex_);
      if (needs_standby_) poller_.SetStandby(true);
    }
    poller_.AwaitStandby();
  }
  return poller_.Wait(/*blocks=*/loop->spinner.empty() && !loop->is_standby);
}

// --- Handling events

bool GuestServer::Dispatch(const Poller::Ids& ready, Loop* loop, Lines* commit) {
  const auto route = [&](const Line& line, bool has_request)
                         ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { Route(line, has_request, loop); };
  MutexLock lock(&mutex_);
  loop->spinner.Collect(/*all=*/false, route);
  for (const uint64_t id : ready) Handle(id, loop);
  *commit = loop->is_standby ? Lines() : commits_.Begin();
  if (!commit->empty()) {
    loop->spinner.Collect(/*all=*/true, route);
    needs_standby_ = true;
    poller_.SetStandby(true);
  }
  for (const Line& line : *commit) {
    if (!TraitsOf(*line->request()).uses_session) continue;
    sessions_.Pause(line->guest());
    loop->paused.push_back(line->guest());
  }
  RunDueTasks();
  // Even if the log is being closed, keep running until the previous owner's guests have
  // reconnected. A guest that misses one owner loses its partition assignments at the next one.
  return !has_run_.load() && (!stops_.load() || sessions_.awaits_reconnects());
}

void GuestServer::Handle(uint64_t id, Loop* loop) {
  if (id == Poller::kTimerId) {
    has_timer_expired_ = true;
  } else if (id == kJobsId) {
    jobs_wake_.event.Clear();
    poller_.Arm({jobs_wake_.fd}, id);
    sessions_.NoteJobs();
  } else if (id == kChangesId) {
    changes_wake_.event.Clear();
    poller_.Arm({changes_wake_.fd}, id);
    sessions_.NoteChange();
    if (acceptor_->TakeShortage()) HandleShortage();
    for (Channel& channel : acceptor_->TakeConnections()) {
      channel.set_max_bytes(kMaxSessionBytes);
      const uint64_t added = next_id_++;
      greeted_.try_emplace(added, std::move(channel), &poller_, added);
      ReadHello(added);
    }
  } else if (const Line line = lines_.Find(id)) {
    Route(line, line->Read(), loop);
  } else if (!sessions_.Read(id) && greeted_.contains(id)) {
    ReadHello(id);
  }
}

void GuestServer::ReadHello(uint64_t id) {
  auto entry = greeted_.extract(id);
  PolledChannel& channel = entry.mapped();
  channel.NoteReady();
  channel.Transfer();
  const std::optional<std::string_view> message = channel->Take();
  if (!message.has_value()) {
    if (!channel->has_ended() && channel.Arm()) greeted_.insert(std::move(entry));
    return;
  }
  FirstMessage first;
  if (!Decode(*message, &first)) return;
  if (auto* const hello = std::get_if<Hello>(&first)) {
    return AddSession(std::move(channel), std::move(*hello));
  }
  AddLine(std::move(channel), std::get<LineHello>(first));
}

void GuestServer::AddSession(PolledChannel channel, Hello hello) {
  channel->RejectDescriptors();
  const auto reserve = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return FreeDescriptors(kReserveForConnections + std::max(kReservedLines - lines_.size(), 0));
  };
  absl::Status admitted = reserve();
  while (!admitted.ok() && lines_.size() > kReservedLines && lines_.CloseIdleLine()) {
    admitted = reserve();
  }
  if (!admitted.ok()) return channel->Send(Welcome{.refusal = admitted});
  sessions_.Add(std::move(channel), std::move(hello));
}

absl::Status GuestServer::FreeDescriptors(int count) {
  for (;;) {
    absl::Status free = CheckFreeDescriptors(count);
    if (free.ok()) return free;
    if (!engine_->storage().files()->EvictOne() && !engine_->journal()->CloseOtherFile())
      return free;
  }
}

// Files that the log has opened since the lines were admitted may have used up the reserve. Keep
// one line, because a process that has no descriptors at all could not replace it.
void GuestServer::HandleShortage() {
  while (!FreeDescriptors(kReserveForConnections).ok() && lines_.size() > 1) {
    if (!lines_.CloseLine()) return;
  }
}

void GuestServer::AddLine(PolledChannel channel, const LineHello& hello) {
  const auto memory = MapLineMemory(channel->TakeDescriptor(), hello);
  channel->RejectDescriptors();
  if (!memory.ok()) return channel->Send(Response{memory.status()});
  const absl::Status admitted =
      lines_.MakeRoom(hello.guest, sessions_.size(), FreeDescriptors(kReserveForConnections));
  if (!admitted.ok()) {
    return channel->Send(Response{.status = admitted, .is_queued = true});
  }
  // If the thread cannot be started, one thread serves alone, and the next line retries.
  if (!stops_.load() && !has_run_.load() && standby_thread_ == nullptr) {
    standby_thread_ = std::make_unique<Thread>();
    if (!standby_thread_->Start("eventlog-owner", [this] { Serve(/*is_standby=*/true); }).ok())
      standby_thread_.reset();
  }
  lines_.Add(std::make_shared<ServedLine>(std::move(channel), hello, *memory, engine_->options()));
}

void GuestServer::Route(const Line& line, bool has_request, Loop* loop) {
  if (!has_request) return lines_.DropIfEnded(*line);
  const Request& request = *line->request();
  const auto* const append = std::get_if<AppendRecords>(&request);
  const bool needs_no_sync = append != nullptr && CommitBatch::NeedsNoSync(*append, *engine_);
  if (TraitsOf(request).execution == Execution::kGroupCommit && !needs_no_sync) {
    commits_.Push(line);
  } else {
    loop->immediate.push_back(line);
  }
}

void GuestServer::RunDueTasks() {
  const bool has_expired = std::exchange(has_timer_expired_, false);
  if (has_expired || sessions_.due() == -absl::InfiniteDuration()) {
    const absl::Duration now = Clock::System()->Monotonic();
    while (sessions_.due() <= now) sessions_.Step(Clock::System()->Monotonic());
    if (next_check_ <= now) {
      next_check_ = now + options_.times.check_interval;
      request_threads_.Join(/*all=*/false);
      check_();
    }
  }
  const absl::Duration due = std::min({sessions_.due(), commits_.due(), next_check_});
  if (std::exchange(timer_, due) == due && !has_expired) return;
  poller_.SetTimer(due - Clock::System()->Monotonic());
}

// --- Executing requests

void GuestServer::Execute(const Line& line, MailboxSpinner* spinner) {
  const Request& request = *line->request();
  if (std::holds_alternative<AppendRecords>(request)) return ExecuteAppend(line, spinner);
  if (std::holds_alternative<TakeJobs>(request)) return ExecuteTake(line, spinner);
  if (TraitsOf(request).execution == Execution::kImmediate) return ExecuteAdmin(line, spinner);
  if (std::holds_alternative<TakeOver>(request)) return ExecuteTakeOver(line);
  RunOnOwnThread([this, line] { ExecuteAdmin(line, nullptr); });
}

void GuestServer::ExecuteAppend(const Line& line, MailboxSpinner* spinner) {
  const Call call(engine_);
  const auto respond = [&](const Response& response) {
    MutexLock lock(&mutex_);
    Respond(line, response, spinner);
  };
  if (absl::Status begun = BeginRequest(line.get(), call.status()); !begun.ok()) {
    return respond({std::move(begun)});
  }
  CommitBatch batch(engine_);
  batch.Add(&std::get<AppendRecords>(*line->request()), *line->page(), std::cref(respond));
  batch.Finish();
}

void GuestServer::ExecuteAdmin(const Line& line, MailboxSpinner* spinner) {
  const absl::Status begun = BeginRequest(line.get(), Call(engine_).status());
  const Response response =
      begun.ok() ? RunAdminRequest(*line->request(), *line->page(), engine_) : Response{begun};
  MutexLock lock(&mutex_);
  Respond(line, response, spinner);
}

void GuestServer::ExecuteTake(const Line& line, MailboxSpinner* spinner) {
  LocalShareConsumer* worker = nullptr;
  {
    // Begin and pause together. The guest's report that it has abandoned this request could
    // otherwise be applied before the jobs are acquired.
    const Call call(engine_);
    MutexLock lock(&mutex_);
    const absl::Status begun = BeginRequest(line.get(), call.status());
    const ServedGuest* const guest = sessions_.Find(line->guest());
    if (begun.ok() && guest != nullptr) {
      worker = guest->FindWorker(std::get<TakeJobs>(*line->request()).consumer);
    }
    if (worker == nullptr) return Respond(line, {begun}, spinner);
    sessions_.Pause(line->guest());
  }
  PollJobs(line, worker, DeadLetters::kDefer, spinner);
}

// Its thread stays outside requests_, because it waits until all others have left.
void GuestServer::ExecuteTakeOver(const Line& line) {
  const auto take_over = [this, line] {
    absl::Status status = BeginRequest(line.get(), absl::OkStatus());
    const bool steps_down = status.ok() && line->guest() != options_.process;
    if (steps_down) status = options_.prepare_step_down(&requests_);
    if (steps_down && status.ok()) {
      successor_.store(line->guest());
      requests_.Shut(ClosedError("the log"), absl::ZeroDuration());
      requests_.Resume();
      return Stop();
    }
    MutexLock lock(&mutex_);
    Respond(line, {status}, nullptr);
  };
  MutexLock lock(&mutex_);
  request_threads_.Join(/*all=*/false);
  const absl::Status started = request_threads_.Start("eventlog-admin", take_over);
  if (!started.ok()) Respond(line, {started}, nullptr);
}

void GuestServer::PollJobs(const Line& line, LocalShareConsumer* worker, DeadLetters dead_letters,
                           MailboxSpinner* spinner) {
  ConsumerRecords records;
  absl::Status polled = worker->PollOnce(&records, dead_letters);
  if (dead_letters == DeadLetters::kDefer && absl::IsUnavailable(polled)) {
    return RunOnOwnThread(
        [this, line, worker] { PollJobs(line, worker, DeadLetters::kWrite, nullptr); });
  }
  MutexLock lock(&mutex_);
  const Response response =
      sessions_.Find(line->guest())
          ->DeliverJobs(std::get<TakeJobs>(*line->request()), std::move(polled), records);
  records.Clear();  // they refer to the worker, which the guest's next report may destroy
  Respond(line, response, spinner);
  sessions_.Resume(line->guest());
  RunDueTasks();
}

void GuestServer::RunOnOwnThread(const std::function<void()>& work) {
  const auto inside = [this, work] {
    if (!requests_.Enter().ok()) return;  // the guest repeats the request to the next owner
    work();
    requests_.Leave();
  };
  {
    MutexLock lock(&mutex_);
    request_threads_.Join(/*all=*/false);
    if (request_threads_.Start("eventlog-admin", inside).ok()) return;
  }
  work();
}

// Sends the responses together, after disabling the standby thread. The guests' next requests would
// otherwise wake that thread, only to wait for the lock.
void GuestServer::Commit(const Lines& lines, MailboxSpinner* spinner) {
  std::vector<std::pair<const Line*, Response>> responses;
  responses.reserve(lines.size());
  const auto add_response = [&](const Line& line, const Response& response) {
    responses.emplace_back(&line, response);
    if (responses.size() < lines.size()) return;
    MutexLock lock(&mutex_);
    needs_standby_ = false;
    poller_.SetStandby(false);
    commits_.NoteResponses(std::ssize(responses));
    for (const auto& [to, each] : responses) Respond(*to, each, spinner);
  };
  const Call call(engine_);
  CommitBatch batch(engine_);
  for (const Line& line : lines) {
    const auto respond = [&add_response, &line](const Response& each) { add_response(line, each); };
    if (absl::Status begun = BeginRequest(line.get(), call.status()); !begun.ok()) {
      respond({std::move(begun)});
    } else if (auto* const append = std::get_if<AppendRecords>(line->request())) {
      batch.Add(append, *line->page(), respond);
    } else {
      batch.Add(std::get<WriteElements>(*line->request()), *line->page(), respond);
    }
  }
  batch.Finish();
}

void GuestServer::Respond(const Line& line, const Response& response, MailboxSpinner* spinner) {
  if (spinner != nullptr) spinner->Add(line, SpinNsAfter(*line->request()));
  line->Respond(response);
  lines_.DropIfEnded(*line);
}

}  // namespace eventlog::inline v1::internal::multiprocess
