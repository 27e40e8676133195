// What all handles of a remote log share: executes their calls on the current server.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/call_mark.h"
#include "base/fork_guard.h"
#include "base/gate.h"
#include "remote/client/session_keeper.h"

namespace eventlog::inline v1::remote {

// Thread-safe.
class Link {
 public:
  // Fails like OpenRemote. The result is never destroyed in a forked child.
  static absl::StatusOr<std::shared_ptr<Link>> Open(const RemoteOptions& options);

  ClientHandles& handles() { return state_.handles; }
  Clock* clock() { return &state_.clock; }
  const LogFacts& facts() const { return state_.facts; }
  bool has_lease() const { return !state_.lease.has_expired(); }
  bool is_forked() const { return fork_guard_.Forked(); }
  // Fails with FailedPrecondition (kClosed, kForked).
  absl::Status Check();

  // Runs the call. Its result may also be an error of Check, Slots::Acquire or UnknownOutcome.
  template <auto kCall, typename... Arguments>
  ResultOf<kCall> Call(const Arguments&... arguments) {
    return CallAndRecord<kCall>([](ResultOf<kCall>&) {}, arguments...);
  }
  // Like Call. `record` stores the server's result in handles(), before another session can begin.
  template <auto kCall, typename... Arguments>
  ResultOf<kCall> CallAndRecord(absl::FunctionRef<void(ResultOf<kCall>&)> record,
                                const Arguments&... arguments) {
    std::optional<ResultOf<kCall>> result;
    const absl::Status ran = Run(
        CallTraits<kCall>::kKind,
        [&](std::string* call) { CallTraits<kCall>::Encode(call, arguments...); },
        [&](std::string_view bytes) {
          record(result.emplace(DecodeResult<ResultOf<kCall>>(bytes)));
        });
    if (!ran.ok()) return ran;
    return *std::move(result);
  }
  // For a poll that ends at `deadline`: returns whether a call would be sent at once. Fails only if
  // waiting cannot help.
  absl::StatusOr<bool> AwaitSession(absl::Duration deadline);
  // Delivers the releases of handles(): now if `waits` and there is a session, and otherwise soon.
  void SendReleases(bool waits);
  // Fails like Log::Close.
  absl::Status Close(absl::Duration timeout);

 private:
  Link(const RemoteOptions& options, std::string password)
      : state_(options), keeper_(&state_, std::move(password)) {}
  absl::Status Run(CallKind kind, absl::FunctionRef<void(std::string*)> encode,
                   absl::FunctionRef<void(std::string_view)> receive);

  const internal::ForkGuard fork_guard_;
  internal::Gate gate_;
  ClientState state_;
  internal::Mutex close_mutex_;
  SessionKeeper keeper_;
};

}  // namespace eventlog::inline v1::remote
