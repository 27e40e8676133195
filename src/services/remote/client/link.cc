#include "remote/client/link.h"

#include <algorithm>

#include "absl/cleanup/cleanup.h"
#include "base/validation_errors.h"
#include "engine/call.h"
#include "engine/offsets/offset_records.h"
#include "eventlog/interruptible.h"
#include "io/secret_file.h"

namespace eventlog::inline v1::remote {

absl::StatusOr<std::shared_ptr<Link>> Link::Open(const RemoteOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(options.transport != nullptr, "transport must be set");
  errors.Require(!options.addresses.empty(), "addresses must not be empty");
  errors.Require(options.session_timeout >= kMinSessionTimeout &&
                     options.session_timeout <= kMaxSessionTimeout,
                 "session_timeout must be 100 ms to 1 h");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("RemoteOptions"));
  std::string password;
  if (!options.password_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(password, internal::ReadSecret(options.password_file));
  }
  const std::shared_ptr<Link> made(new Link(options, std::move(password)), [](Link* unused) {
    if (unused->is_forked() || internal::CallMark::IsInside(&internal::CallMark::kCluster)) return;
    unused->Close(absl::InfiniteDuration()).IgnoreError();
    delete unused;
  });
  EVENTLOG_RETURN_IF_ERROR(made->keeper_.Start());
  EVENTLOG_RETURN_IF_ERROR(made->state_.slots.AwaitSession(options.session_timeout));
  return made;
}

absl::Status Link::Check() {
  return is_forked() ? internal::ForkedError("the log") : gate_.Check();
}

absl::Status Link::Run(CallKind kind, absl::FunctionRef<void(std::string*)> encode,
                       absl::FunctionRef<void(std::string_view)> receive) {
  using Outcome = ClientSession::Outcome;
  if (is_forked()) return Check();
  const internal::CallMark mark(&internal::CallMark::kCluster);
  EVENTLOG_RETURN_IF_ERROR(gate_.Enter());
  const absl::Cleanup leave = [this] { gate_.Leave(); };
  const Releases releases = handles().pending_releases();
  std::string call = BeginCall(releases);
  encode(&call);
  if (call.size() > facts().max_call_bytes()) {
    return internal::TooLarge("the call", call.size(), "max_write_bytes", facts().max_write_bytes);
  }
  const auto gives_up = [kind](const absl::Status& /*last_error*/) {
    return kind != CallKind::kOfHandle && internal::IsInterrupted();
  };
  absl::Duration patience = state_.lease.timeout();
  for (std::shared_ptr<ClientSession> failed;;) {
    const absl::Duration start = MonotonicNow();
    EVENTLOG_ASSIGN_OR_RETURN(const auto ticket, state_.slots.Acquire(patience, failed.get()));
    const absl::Cleanup release = [&] { state_.slots.Release(ticket); };
    const Outcome outcome = ticket.session->Call(ticket.slot, call, gives_up);
    if (outcome.kind == Outcome::kDone) {
      handles().ConfirmReleases(releases);
      receive(outcome.result);
      return absl::OkStatus();
    }
    if (outcome.kind == Outcome::kRefused) return outcome.refusal;
    if (outcome.kind == Outcome::kInterrupted) return UnknownOutcome("the call was interrupted");
    if (outcome.kind == Outcome::kUnknown && kind == CallKind::kWrite) {
      return UnknownOutcome("lost the session with " + ticket.session->address());
    }
    failed = ticket.session;
    patience = std::max(patience - (MonotonicNow() - start), state_.lease.timeout() / 3);
  }
}

absl::StatusOr<bool> Link::AwaitSession(absl::Duration deadline) {
  // The lower limit keeps a loop of polls without a timeout from spinning.
  const absl::Duration patience =
      std::clamp(deadline - MonotonicNow(), absl::Milliseconds(10), absl::Milliseconds(100));
  const absl::Status awaited = state_.slots.AwaitSession(patience);
  if (ReasonOf(awaited) == ErrorReason::kTimedOut) return false;
  EVENTLOG_RETURN_IF_ERROR(awaited);
  return true;
}

void Link::SendReleases(bool waits) {
  if (waits && state_.slots.AwaitSession(absl::ZeroDuration()).ok() && Call<calls::Settle>().ok())
    return;
  keeper_.Wake();
}

absl::Status Link::Close(absl::Duration timeout) {
  if (is_forked()) return Check();
  const absl::Status closed = internal::ClosedError("the log");
  gate_.Shut(closed, absl::ZeroDuration());
  state_.slots.Refuse(closed);
  handles().Close();
  if (!gate_.Shut(closed, timeout)) {
    return internal::MakeError(ErrorReason::kTimedOut,
                               "cannot close the log: timed out waiting for calls in progress");
  }
  internal::MutexLock lock(&close_mutex_);
  keeper_.Stop();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::remote
