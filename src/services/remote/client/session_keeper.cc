#include "remote/client/session_keeper.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/callback_scope.h"

namespace eventlog::inline v1::remote {

std::string BeginCall(const Releases& releases) {
  std::string call;
  internal::WireWriter(&call).Put(releases);
  return call;
}

SessionKeeper::SessionKeeper(ClientState* state, std::string password)
    : state_(state),
      response_time_(std::min(absl::Seconds(2), state->lease.timeout() / 6)),
      open_{RandomId(), 0, state->lease.timeout(), std::move(password)} {}

absl::Status SessionKeeper::Start() {
  return thread_.Start("eventlog-remote", [this] { Run(); });
}

void SessionKeeper::Wake() { caller_.Wake(); }

void SessionKeeper::Stop() {
  is_stopping_.store(true);
  stop_.Set();
  caller_.Wake();
  if (thread_.joinable()) thread_.Join();
}

void SessionKeeper::Run() {
  internal::RetryBackoff backoff(absl::Milliseconds(1),
                                 std::min(absl::Milliseconds(100), response_time_ / 2));
  while (!is_stopping_.load()) {
    if (state_->lease.has_expired()) {
      DropSession();
      state_->handles.LoseAll();
    }
    bool has_response = session_ != nullptr && KeepAlive();
    // Another replica may have become the leader while this one is unreachable.
    if (!has_response && (session_ == nullptr || state_->options.addresses.size() > 1)) {
      has_response = !is_stopping_.load() && Connect();
    }
    if (has_response) {
      last_response_ = MonotonicNow();
      has_reported_silence_ = false;
      backoff.Reset();
    } else {
      stop_.Wait(backoff.Next());
    }
  }
  if (session_ != nullptr) Leave(/*closes=*/true);
}

absl::StatusOr<Response> SessionKeeper::Ask(const std::string& address, const Request& request,
                                            absl::Duration silence, absl::Duration limit,
                                            absl::FunctionRef<bool()> gives_up) {
  const absl::Duration end = MonotonicNow() + limit;
  const auto check = [&](const absl::Status& last_error) {
    if (gives_up()) return absl::CancelledError();
    if (!last_error.ok() || MonotonicNow() < end) return last_error;
    return absl::UnavailableError(address + ": no response");
  };
  return caller_.Send(state_->options.transport, address, request, {silence, limit}, check);
}

void SessionKeeper::NoteFailure(const std::string& address, const absl::Status& error) {
  constexpr absl::Duration kSilenceToReport = absl::Seconds(5);
  std::string why(error.message());
  if (!why.starts_with(address)) why = address + ": " + why;
  is_confirmed_ = false;
  state_->slots.Suspend(why);
  if (MonotonicNow() - last_response_ < kSilenceToReport || state_->options.observer == nullptr ||
      std::exchange(has_reported_silence_, true)) {
    return;
  }
  const internal::CallbackScope scope;
  state_->options.observer({.kind = LogEvent::Kind::kOwnerSilent,
                            .message = "cannot reach the log's server (" + why + ")"});
}

absl::Status SessionKeeper::CheckFacts(const LogFacts& facts) {
  if (state_->facts.lineage.empty()) state_->facts = facts;
  if (facts.lineage == state_->facts.lineage) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kWrongLog, "the server has another log now");
}

bool SessionKeeper::Connect() {
  const std::vector<std::string>& addresses = state_->options.addresses;
  const std::string& address = addresses[next_address_++ % addresses.size()];
  if (session_ != nullptr && session_->address() == address) return false;
  const absl::Duration sent = MonotonicNow();
  const absl::StatusOr<Response> opened = Ask(address, open_, response_time_ / 4, response_time_,
                                              [this] { return is_stopping_.load(); });
  absl::Status refusal;  // an error that waiting does not cure
  if (!opened.ok()) {
    if (absl::IsInvalidArgument(opened.status())) refusal = opened.status();
  } else {
    refusal = opened->facts.has_value() ? CheckFacts(*opened->facts) : opened->refusal;
  }
  if (!refusal.ok() && session_ == nullptr) {
    state_->slots.Refuse(internal::Annotate(refusal, address));
    return false;
  }
  if (!refusal.ok() || !opened.ok() || !opened->facts.has_value()) {
    NoteFailure(address, opened.ok() ? absl::UnavailableError("it is not the log's writer")
                                     : opened.status());
    return false;
  }
  ++open_.attempt;
  DropSession();
  if (state_->lease.has_expired()) {
    state_->handles.LoseAll();
    state_->lease.Restart(sent);
  }
  state_->clock.Set(opened->now);
  return Resume(std::make_shared<ClientSession>(state_->options.transport, address, opened->session,
                                                &state_->lease));
}

bool SessionKeeper::Resume(const std::shared_ptr<ClientSession>& session) {
  std::string call = BeginCall({});
  CallTraits<calls::Resume>::Encode(&call, state_->handles.TakeImage());
  absl::Duration failing_since = absl::InfiniteDuration();
  const ClientSession::Outcome outcome = session->Call(0, call, [&](const absl::Status& error) {
    failing_since = error.ok() ? absl::InfiniteDuration() : std::min(failing_since, MonotonicNow());
    return is_stopping_.load() || MonotonicNow() - failing_since > response_time_;
  });
  if (outcome.kind != outcome.kDone && outcome.kind != outcome.kRefused) return false;
  const auto failures = outcome.kind == outcome.kRefused
                            ? outcome.refusal
                            : DecodeResult<ResultOf<calls::Resume>>(outcome.result);
  if (!failures.ok()) {
    NoteFailure(session->address(), failures.status());
    return false;
  }
  session_ = session;
  is_confirmed_ = true;
  seen_ = 0;
  state_->handles.Fail(*failures);
  state_->slots.Open(session_);
  return true;
}

bool SessionKeeper::KeepAlive() {
  Watch watch = {session_->id(),      ++watches_, false, seen_, state_->handles.pending_releases(),
                 session_->Finished()};
  watch.waits = is_confirmed_ && watch.releases.empty();
  const absl::Duration wait = watch.waits ? state_->lease.timeout() / 3 : absl::ZeroDuration();
  const absl::Duration silence = watch.waits ? wait + response_time_ : response_time_ / 4;
  const absl::Duration sent = MonotonicNow();
  const absl::StatusOr<Response> response =
      Ask(session_->address(), watch, silence, wait + response_time_, [&] {
        return is_stopping_.load() || (watch.waits && !state_->handles.pending_releases().empty());
      });
  if (absl::IsCancelled(response.status())) return true;
  if (!response.ok()) {
    NoteFailure(session_->address(), response.status());
    return false;
  }
  if (response->verdict != Verdict::kDone) {
    NoteFailure(session_->address(), absl::UnavailableError("it has ended the session"));
    if (response->verdict == Verdict::kClosing) Leave(/*closes=*/false);
    DropSession();
    return false;
  }
  state_->lease.Extend(sent);
  state_->clock.Set(response->now);
  state_->handles.ConfirmReleases(watch.releases);
  seen_ = response->notified;
  is_confirmed_ = true;
  state_->slots.Open(session_);
  state_->handles.Signal(response->ready);
  return true;
}

// The running calls first receive their results, unless the server dies.
void SessionKeeper::Leave(bool closes) {
  while (!state_->slots.AwaitIdle(response_time_)) {
    const auto response = AskBriefly(Watch{session_->id(), ++watches_});
    if (!response.ok() || response->verdict != Verdict::kClosing) return;
  }
  AskBriefly(remote::Leave{session_->id(), closes}).IgnoreError();
}

absl::StatusOr<Response> SessionKeeper::AskBriefly(const Request& request) {
  // The first attempts may fail on connections that an earlier server has closed.
  const absl::Duration end = MonotonicNow() + response_time_;
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<Response> response =
        Ask(session_->address(), request, response_time_ / 4, response_time_, [] { return false; });
    if (response.ok() || attempt == 3 || end <= MonotonicNow()) return response;
  }
}

void SessionKeeper::DropSession() {
  if (session_ == nullptr) return;
  if (is_confirmed_) NoteFailure(session_->address(), absl::UnavailableError("no response"));
  std::exchange(session_, nullptr)->End();
  state_->slots.AwaitIdle(absl::InfiniteDuration());
}

}  // namespace eventlog::inline v1::remote
