// The thread of a remote log: finds the server, resumes the client there, and sends heartbeats.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/thread.h"
#include "eventlog/remote.h"
#include "partition/wait_set.h"
#include "remote/client/client_handles.h"
#include "remote/client/server_clock.h"
#include "remote/client/slots.h"

namespace eventlog::inline v1::remote {

// What the keeper shares with the calls.
struct ClientState {
  explicit ClientState(const RemoteOptions& its_options) : options(its_options) {}

  const RemoteOptions options;
  Lease lease{options.session_timeout};
  Slots slots;
  ClientHandles handles;
  ServerClock clock;
  LogFacts facts;  // of the first server; constant once `slots` has had a session
};

// Returns a call with these releases, to which CallTraits::Encode appends.
std::string BeginCall(const Releases& releases);

template <typename Result>
Result DecodeResult(std::string_view bytes) {
  Result result;
  internal::WireReader reader(bytes);
  reader.Get(result);
  if (reader.has_read_all()) return result;
  return internal::Corrupt("the server's response", "it cannot be decoded");
}

class SessionKeeper {
 public:
  // `state` must outlive this object.
  SessionKeeper(ClientState* state, std::string password);

  // Fails like Thread::Start.
  absl::Status Start();
  // Sends the pending releases. Thread-safe.
  void Wake();
  // Ends the session and joins the thread. Call it once, when no call is running.
  void Stop();

 private:
  void Run();
  // Tries the next address. Returns whether it has a session there.
  bool Connect();
  absl::Status CheckFacts(const LogFacts& facts);
  bool Resume(const std::shared_ptr<ClientSession>& session);
  // Sends one Watch. Returns whether the server has responded.
  bool KeepAlive();
  // Sends a message until `limit` has passed, the transport fails, or `gives_up` returns true.
  absl::StatusOr<Response> Ask(const std::string& address, const Request& request,
                               absl::Duration silence, absl::Duration limit,
                               absl::FunctionRef<bool()> gives_up);
  absl::StatusOr<Response> AskBriefly(const Request& request);
  void Leave(bool closes);
  void DropSession();
  void NoteFailure(const std::string& address, const absl::Status& error);

  ClientState* const state_;
  const absl::Duration response_time_;  // how long a server may take to respond at once
  Open open_;
  Caller caller_;
  std::size_t next_address_ = 0;
  std::shared_ptr<ClientSession> session_;
  bool is_confirmed_ = false;  // the last message of the session has succeeded
  int64_t watches_ = 0;
  int64_t seen_ = 0;
  absl::Duration last_response_ = MonotonicNow();
  bool has_reported_silence_ = false;
  std::atomic<bool> is_stopping_ = false;
  internal::Event stop_;
  internal::Thread thread_;
};

}  // namespace eventlog::inline v1::remote
