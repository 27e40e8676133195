// Tracks the public API calls in progress, so that the log is not closed while one is running.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "base/call_mark.h"
#include "engine/engine.h"

namespace eventlog::inline v1::internal {

// Scope of one public API call. The constructor enters the log's Gate, which counts the calls in
// progress, and the destructor leaves it. Close and Reopen wait until all calls have left. status()
// is an error if the log is closed or this process is a forked child. The destructor also delivers
// pending events to the observer.
class Call {
 public:
  // `engine` is null for a handle without a log.
  explicit Call(Engine* engine)
      : mark_(engine),
        engine_(engine),
        status_(engine == nullptr || engine->fork_guard().Forked() ? EntryError()
                                                                   : engine->gate()->Enter()) {}
  ~Call() {
    if (!status_.ok()) return;
    engine_->gate()->Leave();
    engine_->notifier()->Dispatch();
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  const absl::Status& status() const { return status_; }

 private:
  absl::Status EntryError() const;

  const CallMark mark_;
  Engine* const engine_;
  const absl::Status status_;
};

// Scope of a public API call that reads. In a guest, it first loads new data from the log's files,
// so that the call sees every write that has been acknowledged in any process. In the owner, it
// sees every journaled record that a guest has read.
class ReadingCall {
 public:
  explicit ReadingCall(Engine* engine)
      : ReadingCall(engine, [](Tailer* tailer) { return tailer->Refresh(); }) {}
  // For a call that needs only some data, which `refresh` loads from the Tailer.
  template <typename Refresh>
  ReadingCall(Engine* engine, Refresh refresh)
      : call_(engine),
        status_(call_.status().ok() && engine->is_guest() ? refresh(engine->role().tailer())
                                                          : call_.status()) {
    if (status_.ok() && engine->role().sharing() != nullptr) engine->AwaitPublished();
  }
  const absl::Status& status() const { return status_; }

 private:
  const Call call_;
  const absl::Status status_;
};

// Like the function in base/must_leak.h.
inline bool MustLeak(Engine* engine) {
  return engine->fork_guard().Forked() || CallMark::IsInside(engine);
}

absl::Status ClosedError(std::string_view what);

}  // namespace eventlog::inline v1::internal
