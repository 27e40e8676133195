// The server's side of protocol/envelopes.h: opens sessions, starts each call once, and ends the
// sessions that are silent.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "eventlog/transport.h"
#include "remote/server/request_pool.h"
#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote {

// Thread-safe. It never uses the log while it holds its lock, so the log may call NoteReady. Times
// are monotonic. Without sessions, it uses nothing of `Parts`, and so may outlive the server.
class SessionTable {
 public:
  static constexpr std::size_t kMaxSessions = 10'000;
  // While calls and results take this much memory, no call is admitted.
  static constexpr uint64_t kMaxBufferedBytes = 256 << 20;

  struct Parts {
    const SessionEnvironment* sessions = nullptr;
    RequestPool* pool = nullptr;
    internal::Event* wake = nullptr;  // set when Step is due earlier, or a session has ended
    // Whether the log still has the role in which it is served. Runs on the pool.
    std::function<bool()> is_writer = {};
    std::string password = {};
  };

  explicit SessionTable(Parts parts) : parts_(std::move(parts)) {}

  // Implements Transport::Handler.
  void Handle(std::string_view request, Transport::Answer answer);
  void NoteReady(SessionId id, HandleId handle);
  // Starts to accept sessions.
  void Serve(LogFacts facts);
  // Stops accepting sessions and calls, and suspends each session once its client knows that.
  void Suspend();
  // Does what is due, and returns when to call it again.
  absl::Duration Step();
  bool empty();

 private:
  struct Slot {
    int64_t sequence = 0;
    bool is_running = false;
    Verdict verdict = Verdict::kDone;  // of the response to `sequence`
    std::string call;
    uint64_t call_size = 0;
    std::string result;
    uint64_t result_offset = 0;
    Transport::Answer answer;  // waits while it is running
  };
  struct Session {
    SessionId id = 0;
    Open open;
    std::unique_ptr<ServedSession> served;
    absl::Duration deadline;
    int running = 0;               // tasks on the pool
    std::optional<Ending> ending;  // it starts no more calls, and ends at its deadline
    bool is_ending = false;
    bool is_releasing = false;
    std::array<Slot, kSlots> slots;
    int64_t watch_number = 0;
    Transport::Answer watch;
    absl::Duration watch_due;
    std::map<HandleId, int64_t> ready;  // with the number of the notification
    int64_t notified = 0;
    Transport::Answer leave;
  };

  void On(const Open& open, const Transport::Answer& answer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void On(const Piece& piece, Transport::Answer answer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void On(const Watch& watch, Transport::Answer answer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void On(const Leave& leave, Transport::Answer answer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status CheckOpen(const Open& open) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the session and extends its life. Otherwise answers, and returns null.
  Session* Hear(SessionId id, const Transport::Answer& answer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Adds a new piece to its call. Returns kDone, or the response if it is not accepted.
  Verdict Accept(const Piece& piece, const Session& session, Slot* slot)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Run(Session* session, Slot* slot) EVENTLOG_LOCKS(mutex_);
  void Clear(Slot* slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static Response ResponseOf(const Slot& slot);
  void AnswerWatch(Session* session) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void BeginEnd(Session* session, Ending ending, absl::Duration delay)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void FinishTask(Session* session) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndIfDue(Session* session) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(Session* session) EVENTLOG_LOCKS(mutex_);
  void StepAt(absl::Duration time) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Parts parts_;
  internal::Mutex mutex_;
  std::optional<LogFacts> facts_ ABSL_GUARDED_BY(mutex_);  // set while it accepts sessions
  std::map<SessionId, Session> sessions_ ABSL_GUARDED_BY(mutex_);
  std::map<int64_t, Session*> by_client_ ABSL_GUARDED_BY(mutex_);
  uint64_t buffered_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Duration next_step_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::remote
