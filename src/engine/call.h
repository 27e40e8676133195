// Lets a public call into the log, or refuses it.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "engine/engine.h"

namespace eventlog::inline v1::internal {

// One public call. It is refused in a forked child and on a closed log, and Close and Reopen wait
// for it. Its destructor handles the events that have occurred meanwhile.
class Call {
 public:
  // `engine` is null for a handle without a log.
  explicit Call(Engine* engine)
      : engine_(engine),
        status_(engine == nullptr || engine->fork_guard().Forked() ? Refusal()
                                                                   : engine->gate()->Enter()) {}
  ~Call() {
    if (!status_.ok()) return;
    engine_->gate()->Leave();
    engine_->HandleNews();
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  const absl::Status& status() const { return status_; }

 private:
  absl::Status Refusal() const;

  Engine* const engine_;
  const absl::Status status_;
};

// A public call that reads. In a guest it sees all that any process had acknowledged before.
class ReadingCall {
 public:
  explicit ReadingCall(Engine* engine)
      : call_(engine), status_(call_.status().ok() ? engine->Look() : call_.status()) {}
  const absl::Status& status() const { return status_; }

 private:
  const Call call_;
  const absl::Status status_;
};

absl::Status ClosedError(std::string_view what);

}  // namespace eventlog::inline v1::internal
