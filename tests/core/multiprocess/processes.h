// Helpers for multi-process tests. Two Log objects in one process act as owner and guest just as in
// two processes, so a child is needed only to kill or stop a process.
#pragma once

#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "client/handle_access.h"
#include "engine/call.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "multiprocess/open_shared.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/lab/shared_memory.h"
#include "support/must.h"
#include "support/worlds.h"

namespace eventlog::test {

using Times = internal::multiprocess::Times;
using Values = std::vector<std::string>;

inline constexpr absl::Duration kLong = absl::Seconds(60);  // timeout for expected events

inline void CheckError(const absl::Status& status, ErrorReason reason,
                       const std::string& says = "") {
  INFO(status);
  CHECK_FALSE(status.ok());
  CHECK(ReasonOf(status) == reason);
  CHECK_THAT(status.ToString(), Catch::Contains(says));
}

inline Values ValuesOf(const ConsumerRecords& records) {
  Values values;
  for (const RecordView& record : records) values.emplace_back(record.value());
  return values;
}

class ScopedLimit {
 public:
  ScopedLimit(decltype(RLIMIT_FSIZE) resource, rlim_t most) : resource_(resource) {
    EVENTLOG_ASSERT(getrlimit(resource_, &before_) == 0);
    const rlimit limit = {most, before_.rlim_max};
    EVENTLOG_ASSERT(setrlimit(resource_, &limit) == 0);
  }
  ~ScopedLimit() { setrlimit(resource_, &before_); }
  ScopedLimit(const ScopedLimit&) = delete;
  ScopedLimit& operator=(const ScopedLimit&) = delete;

 private:
  const decltype(RLIMIT_FSIZE) resource_;
  rlimit before_ = {};
};

// Records the log events that observers receive. Thread-safe.
class EventRecorder {
 public:
  Observer observer() {
    return [this](const LogEvent& event) {
      const std::lock_guard lock(mutex_);
      events_.emplace_back(event.kind, event.message);
    };
  }
  // Returns the messages of all events of this kind.
  Values Of(LogEvent::Kind kind) const {
    const std::lock_guard lock(mutex_);
    Values messages;
    for (const auto& [its, message] : events_) {
      if (its == kind) messages.push_back(message);
    }
    return messages;
  }
  std::string Await(LogEvent::Kind kind) const {
    REQUIRE(Eventually([&] { return !Of(kind).empty(); }));
    return Of(kind).front();
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::pair<LogEvent::Kind, std::string>> events_;
};

// The directory of a shared log.
class SharedLogDir {
 public:
  std::string directory() const { return parent_ / "log"; }
  LogOptions options(Observer observer = {}) const {
    return {.directory = directory(), .observer = std::move(observer), .shared = true};
  }
  Log Open(Observer observer = {}, const Times& times = {}) const {
    return Must(internal::multiprocess::OpenShared(options(std::move(observer)), times));
  }

 private:
  TempDir parent_;
};

// Makes a guest the owner, as KafkaServer::Start does.
inline absl::Status TakeOver(const Log& log) {
  internal::Engine* const engine = internal::HandleAccess::State(log).get();
  const internal::Call call(engine);
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return engine->role().sharing()->owner_client()->TakeOver();
}

enum class Role { kOwner, kGuest, kSuccessor, kPredecessor };

// The log under test and the log of a second process. The test runs once for each Role.
struct TwoProcesses {
  TwoProcesses()
      : role(GENERATE(Role::kOwner, Role::kGuest, Role::kSuccessor, Role::kPredecessor)) {
    const bool is_first = role == Role::kOwner || role == Role::kPredecessor;
    (is_first ? log : other) = place.Open();
    (is_first ? other : log) = place.Open();
  }
  // Call it after creating the handles. In the role kSuccessor, the log is a guest until this call
  // and the owner afterwards. In the role kPredecessor, it is the reverse.
  void ChangeOwner() {
    UNSCOPED_INFO("role " << static_cast<int>(role));
    if (role == Role::kSuccessor) {
      Must(other.Close());
      REQUIRE(Eventually([this] { return log.is_owner(); }));
      other = place.Open();
    }
    if (role == Role::kPredecessor) Must(TakeOver(other));
    REQUIRE(log.is_owner() == (role == Role::kOwner || role == Role::kSuccessor));
    REQUIRE(other.is_owner() != log.is_owner());
  }

  const Role role;
  SharedLogDir place;
  Log log;
  Log other;
};

// An owner, and a guest that can miss a failover as a suspended process does.
struct LateGuest {
  // Replaces the owner. Before the guest can reconnect, `work` has the log to itself.
  void MissFailover(const std::function<void(Log&)>& work = [](Log&) {}) {
    Must(owner.Close());
    {
      Log alone = OpenLog({.directory = place.directory()});
      work(alone);
    }
    owner = place.Open();
    Must(guest.OpenTopic("reconnected-" + std::to_string(++failovers)));
  }
  // Joins a group in the owner, once the guest has given it up.
  Consumer TakeOver(const ConsumerOptions& options) {
    absl::StatusOr<Consumer> consumer;
    REQUIRE(Eventually([&] { return (consumer = owner.NewConsumer(options)).ok(); }));
    return *std::move(consumer);
  }

  SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open({}, {.for_others = kLong});
  int failovers = 0;
};

// A child process that keeps a log open until it is killed. Create it while the test is
// single-threaded.
class ChildWithLog {
 public:
  // `work` calls `idle` when it is ready for the test. `idle` never returns.
  using Idle = std::function<absl::Status()>;
  using Work = std::function<absl::Status(Log* log, const Idle& idle)>;

  // The child waits until Open or Begin is called.
  ChildWithLog(const LogOptions& options, const Work& work) : pid_(fork()) {
    if (pid_ != 0) return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    AwaitParent(kOpening);
    absl::StatusOr<Log> log = Log::Open(options);
    phase_->store(kOpen);
    AwaitParent(kWorking);
    const absl::Status failed = !log.ok() ? log.status() : work(&*log, [this]() -> absl::Status {
      phase_->store(kIdle);
      for (;;) pause();
    });
    fputs(failed.ToString().c_str(), stderr);
    _exit(1);
  }
  // Returns once the child has opened the log.
  explicit ChildWithLog(const LogOptions& options)
      : ChildWithLog(options, [](Log*, const Idle& idle) { return idle(); }) {
    Begin();
  }
  ~ChildWithLog() { Kill(); }
  ChildWithLog(const ChildWithLog&) = delete;
  ChildWithLog& operator=(const ChildWithLog&) = delete;

  void Open() {
    if (phase_->load() == kMade) phase_->store(kOpening);
    Await(kOpen);
  }
  // Returns once the child has opened the log, done its work and become idle.
  void Begin() {
    Open();
    phase_->store(kWorking);
    Await(kIdle);
  }
  void Stop() const {
    kill(pid_, SIGSTOP);
    waitpid(pid_, nullptr, WUNTRACED);
  }
  void Continue() const { kill(pid_, SIGCONT); }
  void Kill() {
    if (pid_ == 0) return;
    kill(pid_, SIGKILL);
    waitpid(std::exchange(pid_, 0), nullptr, 0);
  }
  pid_t pid() const { return pid_; }
  std::string name() const { return "process " + std::to_string(pid_); }

 private:
  enum Phase { kMade, kOpening, kOpen, kWorking, kIdle };
  void Await(Phase phase) const {
    EVENTLOG_ASSERT(Eventually([&] { return phase_->load() >= phase; }));
  }
  // Has no timeout, because the test may do any amount of other work first.
  void AwaitParent(Phase phase) const {
    while (phase_->load() < phase) absl::SleepFor(absl::Milliseconds(1));
  }

  SharedMemory<std::atomic<Phase>> phase_;
  pid_t pid_;
};

}  // namespace eventlog::test
