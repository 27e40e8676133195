// Implements LogServer: serves the log while this process is its writer.
#include <algorithm>
#include <atomic>
#include <utility>

#include "base/must_leak.h"
#include "base/own_log.h"
#include "base/validation_errors.h"
#include "client/handle_access.h"
#include "engine/offsets/reservation_expiry.h"
#include "eventlog/internal/leadership.h"
#include "eventlog/lineage.h"
#include "eventlog/remote.h"
#include "group/reservations.h"
#include "io/secret_file.h"
#include "remote/server/session_table.h"

namespace eventlog::inline v1 {
namespace remote {

class Server {
 public:
  Server(const Log& log, const LogServerOptions& options, std::string password)
      : log_(log.NewHandle()),
        engine_(internal::HandleAccess::State(log_).get()),
        transport_(options.transport),
        address_(options.address),
        table_(std::make_shared<SessionTable>(SessionTable::Parts{
            &environment_, &pool_, &wake_, [this] { return CurrentTerm() == term_.load(); },
            std::move(password)})) {}
  ~Server() {
    is_closing_.store(true);
    wake_.Set();
    thread_.joinable() ? thread_.Join() : Run();
    pool_.Stop();
  }

  const Log& log() const { return log_; }
  absl::Status Start() {
    EVENTLOG_RETURN_IF_ERROR(pool_.Start());
    absl::Status followed = FollowRole();
    if (!followed.ok() && !absl::IsUnavailable(followed)) return followed;
    return thread_.Start("eventlog-server", [this] { Run(); });
  }

 private:
  static constexpr int64_t kNoTerm = -1;

  // Changes whenever another process may have written the log.
  int64_t CurrentTerm() const {
    return log_.is_owner() ? internal::LeaderTerm(log_).value_or(kNoTerm) : kNoTerm;
  }

  void Run() {
    // The log notifies its sleepers when it closes, but not of every change of its role.
    const internal::WaitRegistration closing(&wake_, {engine_->notifier()->sleepers()});
    for (;;) {
      FollowRole().IgnoreError();  // the next iteration retries
      if (is_closing_.load() && !has_mark_ && !is_listening_) return;
      pool_.Reap();
      const bool polls =
          (term_.load() == kNoTerm || internal::IsReplicated(log_)) && !engine_->gate()->is_shut();
      const absl::Duration check = polls ? absl::Milliseconds(20) : absl::Seconds(1);
      wake_.Wait(Dispatch(std::min(table_->Step(), MonotonicNow() + check)) - MonotonicNow());
    }
  }

  // Returns when to call it again, at the latest at `due`.
  absl::Duration Dispatch(absl::Duration due) {
    internal::MutexLock lock(&dispatcher_.mutex);
    dispatcher_.jobs.Dispatch(MonotonicNow());
    return dispatcher_.planned = std::min(due, dispatcher_.jobs.due());
  }

  absl::Status FollowRole() {
    const bool is_closing = is_closing_.load();
    const int64_t term = is_closing ? kNoTerm : CurrentTerm();
    if (term_.load() != kNoTerm && term_.load() != term) {
      table_->Suspend();
      term_.store(kNoTerm);
    }
    if (term_.load() != kNoTerm || !table_->empty()) return absl::OkStatus();
    if (std::exchange(has_mark_, false)) {
      engine_->offsets()->Leave(internal::kRemoteServerMark);
      internal::ExpireReservationsLater(engine_);
    }
    // A follower listens, so that clients move on at once. A guest leaves the address to its owner.
    const bool listens = !is_closing && !engine_->is_guest() && !engine_->gate()->is_shut();
    if (!listens && std::exchange(is_listening_, false)) transport_->StopServing(address_);
    if (term != kNoTerm) EVENTLOG_RETURN_IF_ERROR(TakeMark());
    if (listens && !is_listening_) {
      EVENTLOG_RETURN_IF_ERROR(transport_->Serve(
          address_, [table = table_](const std::string& request, Transport::Answer answer) {
            table->Handle(request, std::move(answer));
          }));
      is_listening_ = true;
    }
    return term == kNoTerm ? absl::OkStatus() : Serve(term);
  }

  // The mark keeps an owner from stepping down.
  absl::Status TakeMark() {
    const internal::Call call(engine_);
    EVENTLOG_RETURN_IF_ERROR(call.status());
    if (engine_->is_guest()) return absl::UnavailableError("the owner has stepped down");
    has_mark_ = engine_->offsets()->Join(internal::kRemoteServerMark).ok();
    if (!has_mark_) return absl::AlreadyExistsError("this process already serves the log");
    // The IDs of members and holders must differ from those of earlier servers.
    if (engine_->role().sharing() != nullptr) return absl::OkStatus();
    engine_->memberships()->Share(RandomId());
    engine_->shares()->SetLastHolder(static_cast<ShareHolder>(RandomId()));
    return absl::OkStatus();
  }

  absl::Status Serve(int64_t term) {
    EVENTLOG_ASSIGN_OR_RETURN(std::string lineage, LineageOf(log_));
    const LogOptions& options = log_.options();
    term_.store(term);
    table_->Serve({std::move(lineage), log_.cluster_id(), options.memory, options.max_record_bytes,
                   options.max_write_bytes});
    return absl::OkStatus();
  }

  Log log_;
  internal::Engine* const engine_;
  Transport* const transport_;
  const std::string address_;
  internal::Event wake_;
  Dispatcher dispatcher_{engine_, &wake_};
  const SessionEnvironment environment_ = {
      &log_, &dispatcher_,
      [this](SessionId session, HandleId handle) { table_->NoteReady(session, handle); }};
  RequestPool pool_;
  const std::shared_ptr<SessionTable> table_;
  std::atomic<int64_t> term_ = kNoTerm;  // in which the table accepts sessions
  std::atomic<bool> is_closing_ = false;
  bool has_mark_ = false;
  bool is_listening_ = false;
  internal::Thread thread_;
};

}  // namespace remote

absl::StatusOr<LogServer> LogServer::Start(const Log& log, const LogServerOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(options.transport != nullptr, "transport must be set");
  errors.Require(!options.address.empty(), "address must be set");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("LogServerOptions"));
  EVENTLOG_RETURN_IF_ERROR(internal::CheckIsOwnLog(log, "a LogServer"));
  EVENTLOG_RETURN_IF_ERROR(internal::Call(internal::HandleAccess::State(log).get()).status());
  if (log.options().open_mode == OpenMode::kReadOnly) return internal::ReadOnlyError();
  std::string password;
  if (!options.password_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(password, internal::ReadSecret(options.password_file));
  }
  LogServer started;
  started.server_ = std::make_unique<remote::Server>(log, options, std::move(password));
  EVENTLOG_RETURN_IF_ERROR(started.server_->Start());
  return started;
}

LogServer::LogServer() = default;
LogServer::~LogServer() { Close(); }
LogServer::LogServer(LogServer&&) noexcept = default;

LogServer& LogServer::operator=(LogServer&& other) noexcept {
  const LogServer old(std::move(*this));
  server_ = std::move(other.server_);
  return *this;
}

void LogServer::Close() {
  if (server_ != nullptr && internal::MustLeak(server_->log())) internal::Leak(std::move(server_));
  server_.reset();
}

}  // namespace eventlog::inline v1
