#include "multiprocess/shared_process.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "base/process.h"
#include "base/text.h"
#include "engine/call.h"
#include "engine/offsets/reservation_expiry.h"
#include "engine/offsets/runner_health.h"
#include "eventlog/interruptible.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "io/disk_reserve.h"
#include "multiprocess/guest/owner_connection.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

// A process with a lower limit can serve few guests, so it gives the others a head start in a
// failover. This is the default limit of macOS, the lowest among the supported systems.
constexpr std::size_t kUsualDescriptorLimit = 256;
constexpr absl::Duration kHeadStart = absl::Milliseconds(100);

absl::Duration Now() { return Clock::System()->Monotonic(); }

bool IsGone(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kDirectoryNotFound;
}

}  // namespace

// Does not use LogOptions::random, because a test may give all processes the same seed.
int64_t SharedProcess::NewId() {
  char bytes[sizeof(uint64_t)];
  Random::System()->Fill(absl::MakeSpan(bytes));
  return 1 + static_cast<int64_t>(LoadLe<uint64_t>(bytes) % Presence::kMaxNumber);
}

SharedProcess::SharedProcess(Engine* engine, const Times& times, int64_t id, SocketEndpoint place,
                             EventFd wake)
    : engine_(engine),
      times_(times),
      id_(id),
      place_(std::move(place)),
      wake_fd_(wake.fd()),
      wake_(std::move(wake)),
      mark_lost_task_(engine->scheduler()->Add([engine] { MarkLostRunners(engine); })) {}

SharedProcess::~SharedProcess() { StopThread(); }

absl::Status SharedProcess::Open() {
  EVENTLOG_RETURN_IF_ERROR(FindOwner(/*is_opening=*/true));
  return thread_.Start("eventlog-shared", [this] { Run(); });
}

void SharedProcess::Run() {
  while (engine_->is_guest() ? RunAsGuest() : RunAsOwner()) {
  }
}

bool SharedProcess::RunAsGuest() {
  absl::Status ended;
  while (engine_->is_guest() && ended.ok()) {
    if (session_.has_value()) ended = KeepSession();
    EndSession();
    if (!IsGone(ended)) ended = FindOwner(/*is_opening=*/false);
    yields_ = false;
  }
  session_.reset();
  if (IsGone(ended)) FailAllCalls(ended);
  return ended.ok();
}

bool SharedProcess::RunAsOwner() {
  GuestServer* server = nullptr;
  {
    MutexLock lock(&mutex_);
    server = server_.get();
  }
  const auto resume = [this] {
    engine_->ResumeGroups();
    ExpireReservationsLater(engine_);
    MutexLock lock(&mutex_);
    resumed_.NotifyAll();
  };
  server->Run(resume, [this] { CheckAsOwner(); });
  std::unique_ptr<LogTailer> tailer = step_down_.TakePrepared();
  if (tailer == nullptr) return false;
  generation_ = engine_->generation();
  yields_ = true;
  link_.SetOwner({});
  consumers_.BecomeGuest();
  engine_->StepDown(std::move(tailer), [this] {
    owner_presence_.reset();
    MutexLock lock(&mutex_);
    server_.reset();
  });
  engine_->notifier()->ReportSoon(
      {.kind = LogEvent::Kind::kSteppedDown,
       .message = "this process has become a guest, so that another can serve Kafka clients"});
  return true;
}

// --- Checking the directory

absl::Status SharedProcess::CheckNotMoved() const {
  if (!place_.directory().HasMoved()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kDirectoryNotFound,
      engine_->options().directory + ": the directory of the log was deleted, moved or replaced");
}

// Checks several entries, because the owner may recreate some while the directory is being removed.
absl::Status SharedProcess::CheckNotRemoved() const {
  const std::string& directory = engine_->options().directory;
  for (const auto path_of : {CatalogPath, CheckpointPath, JournalDirectory, SegmentsDirectory}) {
    const std::string path = path_of(directory);
    if (!absl::IsNotFound(place_.directory().Find(path).status())) continue;
    return MakeError(ErrorReason::kDirectoryNotFound,
                     fmt::format("the log was deleted: {} no longer exists", path));
  }
  return absl::OkStatus();
}

absl::Status SharedProcess::CheckAsGuest() {
  EVENTLOG_RETURN_IF_ERROR(CheckNotMoved());
  EVENTLOG_RETURN_IF_ERROR(CheckNotRemoved());
  link_.SetAccess(place_.directory().CheckWritable());
  link_.CloseIdleLines(2 * times_.check_interval);
  engine_->RefreshTopics().IgnoreError();  // calls that need the topics report the error
  return absl::OkStatus();
}

// The owner can continue in a directory that has moved, because it opens files relative to it.
void SharedProcess::CheckAsOwner() {
  link_.CloseIdleLines(times_.check_interval);
  const absl::Status exists = CheckNotRemoved();
  if (!exists.ok() && engine_->gate()->is_open()) FailAllCalls(exists);
}

void SharedProcess::FailAllCalls(const absl::Status& gone) {
  link_.SetFailure(gone);
  engine_->gate()->Shut(gone, absl::ZeroDuration());
  engine_->notifier()->sleepers()->Notify();
  engine_->notifier()->ReportSoon(
      {.kind = LogEvent::Kind::kNoOwner, .message = std::string(gone.message())});
}

// --- Finding the owner

absl::Status SharedProcess::FindOwner(bool is_opening) {
  // Skip the delay that gives other processes priority if this is Open and the log has no socket,
  // because then no other process is waiting to become the owner.
  const bool lets_others = !is_opening || place_.file().ok();
  Search search = {is_opening, Now(), Now() + (lets_others ? times_.for_others : absl::Duration()),
                   Now()};
  if (!is_opening && DescriptorLimit() < kUsualDescriptorLimit) search.next_lock += kHeadStart;
  search.next_refresh = search.begun + absl::Milliseconds(100);
  while (!stops_.load()) {
    absl::Status found = MayTryLock(search) ? TryToOwn(&search) : absl::UnavailableError("");
    if (found.ok()) return found;
    EVENTLOG_RETURN_IF_ERROR(HandleFailedAttempt(found, &search));
    found = TryToJoin(&search);
    if (found.ok()) return found;
    EndSession();
    EVENTLOG_RETURN_IF_ERROR(HandleFailedAttempt(found, &search));
    if (is_opening && !search.locked.ok()) {
      const absl::Duration waited = Now() - search.last_listener;
      const bool has_expired = (waited >= times_.for_listener && waited >= ListenerTimeout()) ||
                               Now() - search.begun >= OpenTimeout();
      if (has_expired || IsInterrupted()) return search.locked;
    }
    if (!is_opening) ProbeOwner(search.locked);
    // Poll the files while there is no owner. A process that opened the log without `shared` may be
    // writing to it, and such a process sends no notifications.
    if (Now() >= search.next_refresh && consumers_.has_readers()) {
      search.next_refresh = Now() + LivenessProbe::kTick;
      engine_->Refresh().IgnoreError();
    }
    Wait(std::clamp((Now() - search.begun) / 10, absl::Microseconds(300), absl::Milliseconds(10)));
  }
  return ClosedError("the log");
}

// The owner that steps down listens until it releases the lock.
bool SharedProcess::MayTryLock(const Search& search) const {
  return Now() >= search.next_lock &&
         (!yields_ || Now() >= search.last_listener + times_.for_guests);
}

absl::Status SharedProcess::HandleFailedAttempt(const absl::Status& failed, Search* search) {
  if (absl::IsUnavailable(failed)) return absl::OkStatus();
  if (IsGone(failed)) return failed;
  if (search->is_opening) {
    const bool may_end = ReasonOf(failed) == ErrorReason::kLocked &&
                         Now() - search->begun < engine_->options().lock_timeout;
    return may_end ? absl::OkStatus() : failed;
  }
  // This process could not become the owner, but another guest may succeed. Wait briefly for that
  // before failing any calls.
  if (search->failing_since == absl::InfiniteDuration()) {
    search->failing_since = Now();
    search->next_lock = std::min(search->next_lock, Now() + times_.for_listener);
  }
  if (Now() - search->failing_since < times_.for_listener) return absl::OkStatus();
  link_.SetFailure(failed);
  engine_->notifier()->sleepers()->Notify();
  if (!std::exchange(has_reported_failure_, true)) {
    engine_->notifier()->ReportSoon(
        {.kind = LogEvent::Kind::kNoOwner, .message = std::string(failed.message())});
  }
  return absl::OkStatus();
}

absl::Duration SharedProcess::ListenerTimeout() const {
  // An owner whose socket was removed listens again at its next check.
  const LogOptions& options = engine_->options();
  if (!options.may_own) return OpenTimeout();
  const bool has_owner = Presence(SegmentsDirectory(options.directory)).HasOthersThan({});
  return std::max(has_owner ? 2 * times_.check_interval : times_.for_listener,
                  options.lock_timeout);
}

absl::Duration SharedProcess::OpenTimeout() const {
  return std::max({times_.give_up, times_.report_unresponsive, engine_->options().lock_timeout});
}

absl::Status SharedProcess::TryToOwn(Search* search) {
  EVENTLOG_RETURN_IF_ERROR(CheckNotMoved());
  if (!search->is_opening) EVENTLOG_RETURN_IF_ERROR(CheckNotRemoved());
  const LogOptions& options = engine_->options();
  if (!options.may_own) {
    search->locked = MakeError(ErrorReason::kTimedOut,
                               options.directory + " has no owner, and may_own is false here");
    return absl::UnavailableError("");
  }
  auto locked =
      LockLogDirectory(options, search->is_opening ? options.open_mode : OpenMode::kExisting);
  // If root opens another user's log, it may only be a guest. As the owner it would create files
  // that this user cannot open.
  const bool is_users = CurrentUser() == kRootUser && absl::IsPermissionDenied(locked.status());
  if (ReasonOf(locked.status()) == ErrorReason::kLocked || is_users) {
    search->locked = locked.status();
    return absl::UnavailableError("");
  }
  const absl::Status owned =
      locked.ok() ? BecomeOwner(*std::move(locked), search->is_opening) : locked.status();
  if (owned.ok() || search->is_opening) return owned;
  search->next_lock = Now() + times_.between_tries;
  return IsGone(owned) ? owned : Annotate(owned, "this process cannot take over the log");
}

absl::StatusOr<std::unique_ptr<GuestServer>> SharedProcess::OpenServer(int64_t owner) {
  const auto prepare_step_down = [this](Gate* requests) {
    EVENTLOG_RETURN_IF_ERROR(CheckNotMoved());  // only the owner can continue there
    return step_down_.Prepare(requests);
  };
  const GuestServerOptions options = {engine_,         &place_,          id_, owner, times_,
                                      mark_lost_task_, prepare_step_down};
  auto server = GuestServer::Open(options);
  if (!IsDiskFull(server.status())) return server;
  // The socket needs an inode, and on XFS some free space. The log's own reserve is not usable
  // before this process is the owner. This one is never refilled, so it records no errors.
  DiskReserve reserve(FileSystem::Posix(),
                      {JournalReservePath(engine_->options().directory), "", ""},
                      /*errors=*/nullptr);
  const DiskReserve::Use use(&reserve);
  reserve.Supply(/*bytes=*/0, [&] {
    server = GuestServer::Open(options);
    return !IsDiskFull(server.status());
  });
  return server;
}

absl::Status SharedProcess::BecomeOwner(LockedDirectory locked, bool is_opening) {
  EVENTLOG_RETURN_IF_ERROR(CheckNotMoved());
  // A guest that was suspended must not mistake this owner for an earlier one in this process.
  const int64_t owner = NewId();
  // On failure, `server` is destroyed before `locked` releases the lock, so it cannot remove the
  // socket of the next owner.
  EVENTLOG_ASSIGN_OR_RETURN(auto server, OpenServer(owner));
  const Announcements announcements = server->announcements();
  const auto claim = [&] {
    consumers_.BecomeOwner(generation_ + 1 == announcements.proof->generation());
  };
  // Waiting calls must not time out while this process runs recovery.
  if (link_.failure().ok()) NoteLife();
  link_.SetRecovering(true);
  const absl::Status recovered = is_opening ? engine_->OpenAsOwner(std::move(locked), announcements)
                                            : engine_->FailOver(&locked, announcements, claim);
  link_.SetRecovering(false);
  EVENTLOG_RETURN_IF_ERROR(recovered);
  owner_presence_.emplace(SegmentsDirectory(engine_->options().directory)).Show(id_);
  {
    MutexLock lock(&mutex_);
    proof_ = server->proof();
    server_ = std::move(server);
    if (stops_.load()) server_->Stop();
  }
  NoteLife();
  link_.SetAccess(absl::OkStatus());
  link_.SetLimits({engine_->options().max_record_bytes, engine_->options().max_write_bytes});
  link_.SetOwner({owner, "this process", /*is_this_process=*/true});  // for the waiting calls
  engine_->notifier()->ReportSoon({.kind = LogEvent::Kind::kOwner,
                                   .message = is_opening ? "this process is the owner of the log"
                                                         : "this process has taken over the log"});
  return absl::OkStatus();
}

absl::Status SharedProcess::TryToJoin(Search* search) {
  auto channel = ConnectToOwner(place_);
  if (absl::IsNotFound(channel.status())) return absl::UnavailableError("");
  EVENTLOG_RETURN_IF_ERROR(channel.status());
  session_.emplace(*std::move(channel), engine_, &link_, &consumers_, generation_);
  const absl::Duration open_timeout =
      std::max(times_.report_unresponsive, engine_->options().lock_timeout);
  while (!session_->welcome().has_value()) {
    if (stops_.load()) return absl::UnavailableError("");
    Wait(LivenessProbe::kTick);
    search->last_listener = Now();
    EVENTLOG_RETURN_IF_ERROR(session_->Step());
    NoteSessionMessages();
    if (!search->is_opening) {
      ProbeOwner(search->locked);
    } else if (silence_.Tick() >= open_timeout || IsInterrupted()) {
      return MakeError(ErrorReason::kLocked,
                       fmt::format("{} is locked by {}, which is not responding",
                                   engine_->options().directory, session_->peer()));
    } else if (!session_->welcome().has_value() && Now() - search->begun >= OpenTimeout()) {
      return MakeError(ErrorReason::kLocked,
                       fmt::format("{} is locked by {}, which is still opening or closing it; "
                                   "lock_timeout extends the wait",
                                   engine_->options().directory, session_->peer()));
    }
  }
  return BecomeGuest(search->is_opening);
}

absl::Status SharedProcess::BecomeGuest(bool is_opening) {
  {
    MutexLock lock(&mutex_);
    proof_ = session_->proof();
  }
  if (is_opening) {
    EVENTLOG_RETURN_IF_ERROR(engine_->OpenAsGuest(synced_, session_->welcome()->log_ms));
  }
  engine_->role().tailer()->UseChangeTable(session_->changes());
  has_reported_failure_ = false;
  NoteLife();
  link_.SetLimits(session_->welcome()->limits);
  link_.SetOwner({session_->owner(), session_->peer()});
  engine_->notifier()->sleepers()->Notify();  // share consumers can request jobs again
  return absl::OkStatus();
}

std::optional<uint64_t> SharedProcess::SyncedByOwner(uint64_t generation) const {
  MutexLock lock(&mutex_);
  return ProofIn(*proof_).SyncedUpto(generation);
}

// --- Monitoring the owner

absl::Status SharedProcess::KeepSession() {
  absl::Duration next_check = Now() + times_.check_interval;
  while (!stops_.load()) {
    EVENTLOG_RETURN_IF_ERROR(session_->Step());
    NoteSessionMessages();
    if (link_.needs_probe()) ProbeOwner(absl::OkStatus());
    if (Now() >= next_check) {
      next_check = Now() + times_.check_interval;
      EVENTLOG_RETURN_IF_ERROR(CheckAsGuest());
    }
    Wait(std::min(session_->UntilDue(),
                  link_.needs_probe() ? LivenessProbe::kTick : next_check - Now()));
  }
  return ClosedError("the log");
}

void SharedProcess::EndSession() {
  if (!session_.has_value()) return;
  generation_ = session_->generation();
  if (session_->successor() != 0) yields_ = session_->successor() != id_;
  if (Tailer* const tailer = engine_->role().tailer()) tailer->UseChangeTable(nullptr);
  session_.reset();
}

void SharedProcess::Wait(absl::Duration timeout) {
  Awaited events[] = {
      {wake_fd_}, session_.has_value() ? session_->ToPoll() : Awaited(), silence_.ToPoll()};
  WaitForAny(events, timeout);
  if (events[0].is_ready) wake_.Clear();
}

void SharedProcess::ProbeOwner(const absl::Status& locked) {
  const absl::Duration silence = silence_.Tick();
  link_.NoteMessage(silence_.TakeGreeter());
  if (silence == absl::ZeroDuration()) return NoteLife();
  const std::string time = absl::FormatDuration(absl::Floor(silence, absl::Milliseconds(100)));
  std::string why = session_.has_value()
                        ? fmt::format("the owner of {}, {}, has not responded for {}",
                                      engine_->options().directory, session_->peer(), time)
                        : fmt::format("no process has responded as the owner for {}: {}", time,
                                      ToStd(locked.message()));
  if (silence >= times_.report_unresponsive && !has_reported_failure_ &&
      !has_reported_silence_.exchange(true)) {
    engine_->notifier()->ReportSoon(
        {.kind = LogEvent::Kind::kOwnerSilent, .duration = silence, .message = why});
  }
  link_.SetSilence(silence, std::move(why));
}

void SharedProcess::NoteSessionMessages() {
  if (!session_->TakeHasHeard()) return;
  link_.NoteMessage(session_->owner());
  NoteLife();
}

void SharedProcess::NoteLife() {
  silence_.NoteLife();
  has_reported_silence_.store(false);
  link_.SetSilence(absl::ZeroDuration(), "");
}

// --- Sharing interface

void SharedProcess::AwaitGuests() {
  // The deadline prevents a deadlock. An observer callback may call this function on the server
  // thread, which then cannot handle the reconnecting guests.
  const absl::Duration end = Now() + 2 * times_.for_guests;
  MutexLock lock(&mutex_);
  while (engine_->shares()->is_held() && !engine_->is_guest() && !stops_.load() && Now() < end) {
    resumed_.WaitFor(&mutex_, end - Now());
  }
}

Sharing::Counts SharedProcess::Count() const {
  const bool has_owner = !has_reported_silence_.load() && link_.failure().ok();
  MutexLock lock(&mutex_);
  return {server_ == nullptr ? 0 : server_->guests(), has_owner};
}

void SharedProcess::Stop(absl::Duration timeout) {
  MutexLock stopping(&stop_mutex_);
  if (stops_.load()) return;
  link_.Hurry();
  // The callbacks of the last records run afterwards, so they find the log closed, as in the owner.
  GuestSends* const sends = engine_->sender()->guest_sends();
  const auto close = [&] {
    while (sends->Close()) sends->Run();
    link_.Close(timeout);
  };
  sends->Close() ? engine_->sender()->RunAlone(close) : close();
  consumers_.NoteClosing();
  engine_->gate()->Shut(ClosedError("the log"), absl::ZeroDuration());  // aborts slow requests
  StopThread();
  // The final checkpoint must not recreate a part of a log that was removed since the last check.
  if (engine_->is_guest()) return;
  if (const absl::Status exists = CheckNotRemoved(); !exists.ok()) link_.SetFailure(exists);
}

void SharedProcess::StopThread() {
  {
    MutexLock lock(&mutex_);
    stops_.store(true);
    if (server_ != nullptr) server_->Stop();
    resumed_.NotifyAll();
  }
  wake_.Set();
  if (thread_.joinable()) thread_.Join();
  session_.reset();
  consumers_.Leave();
}

void SharedProcess::Leave() {
  owner_presence_.reset();
  MutexLock lock(&mutex_);
  server_.reset();
  place_.Close();
}

}  // namespace eventlog::inline v1::internal::multiprocess
