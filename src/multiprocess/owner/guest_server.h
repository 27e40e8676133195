// The owner's event loop, which serves all guests. It executes each request as request_traits.h
// specifies. During a group commit, a standby thread runs the loop, so that other requests do not
// wait for the fsync.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "base/gate.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "engine/storage/log_storage.h"
#include "io/poller.h"
#include "multiprocess/owner/acceptor.h"
#include "multiprocess/owner/commit_queue.h"
#include "multiprocess/owner/guest_sessions.h"
#include "multiprocess/owner/mailbox_spinner.h"
#include "multiprocess/owner/owner_memory.h"
#include "multiprocess/owner/request_threads.h"
#include "multiprocess/owner/served_lines.h"
#include "multiprocess/protocol/times.h"

namespace eventlog::inline v1::internal::multiprocess {

// The pointers must outlive the GuestServer.
struct GuestServerOptions {
  Engine* engine = nullptr;
  const SocketEndpoint* place = nullptr;
  int64_t process = 0;  // the ID that this process has as a guest
  int64_t owner = 0;    // see Greeting
  Times times = {};
  Scheduler::TaskId after_exit = 0;  // scheduled when a guest has left
  // Called for a TakeOver, on a thread of its own. If it returns OK, it has paused `requests`, and
  // the server stops.
  std::function<absl::Status(Gate* requests)> prepare_step_down = {};
};

// Thread-safe.
class GuestServer {
 public:
  // Starts accepting connections; guests then wait until Run is called. Call it while holding the
  // log's lock, before recovery. Fails like Acceptor::Open.
  static absl::StatusOr<std::unique_ptr<GuestServer>> Open(const GuestServerOptions& options);

  const std::shared_ptr<SharedMemory>& proof() const { return memory_->proof_memory(); }
  Announcements announcements() const { return {memory_->proof(), memory_->changes()}; }
  // Serves guests until Stop or a TakeOver. Calls `resume` once the previous owner's guests have
  // reconnected, and `check` at every Times::check_interval. Neither may block.
  void Run(std::function<void()> resume, std::function<void()> check) EVENTLOG_LOCKS(mutex_);
  void Stop();
  int64_t guests() const { return guests_.load(); }

 private:
  using Line = std::shared_ptr<ServedLine>;
  using Lines = CommitQueue::Lines;
  // The state of one of the two threads.
  struct Loop {
    MailboxSpinner spinner;
    Lines immediate = {};              // have requests that this thread executes next
    std::vector<int64_t> paused = {};  // the guests that its current commit has paused
    int64_t polled_ns = 0;
    bool is_standby = false;
  };
  // An Event that wakes one of the threads.
  struct Wake {
    explicit Wake(EventFd its_fd) : fd(its_fd.fd()), event(std::move(its_fd)) {}
    const int fd;
    Event event;
  };
  enum : uint64_t { kChangesId = Poller::kTimerId + 1, kJobsId, kFirstConnectionId };

  GuestServer(const GuestServerOptions& options, std::unique_ptr<OwnerMemory> memory, Poller poller,
              EventFd changes_wake, EventFd jobs_wake);
  void Serve(bool is_standby) EVENTLOG_LOCKS(mutex_);
  Poller::Ids AwaitEvents(Loop* loop) EVENTLOG_LOCKS(mutex_);

  // --- Handling events
  // Returns false if the server has stopped. Otherwise sets *commit to the requests that this
  // thread must commit, if any.
  bool Dispatch(const Poller::Ids& ready, Loop* loop, Lines* commit) EVENTLOG_LOCKS(mutex_);
  void Handle(uint64_t id, Loop* loop) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReadHello(uint64_t id) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AddSession(PolledChannel channel, Hello hello) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Closes cached segment files and spare journal files until `count` descriptors are free, or
  // fails.
  absl::Status FreeDescriptors(int count) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Makes room after the acceptor has rejected a connection for lack of descriptors.
  void HandleShortage() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AddLine(PolledChannel channel, const LineHello& hello) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Handles a line after input on it, which may have been a request.
  void Route(const Line& line, bool has_request, Loop* loop) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunDueTasks() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // --- Executing requests. If `spinner` is set, it then waits for the lines' next requests.
  void Commit(const Lines& lines, MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  // Executes a request that is not part of a group commit, or starts its thread.
  void Execute(const Line& line, MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  void ExecuteAppend(const Line& line, MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  void ExecuteAdmin(const Line& line, MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  void ExecuteTake(const Line& line, MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  void ExecuteTakeOver(const Line& line) EVENTLOG_LOCKS(mutex_);
  // Polls for the line's guest, which must be paused, and then resumes it.
  void PollJobs(const Line& line, LocalShareConsumer* worker, DeadLetters dead_letters,
                MailboxSpinner* spinner) EVENTLOG_LOCKS(mutex_);
  // Runs `work` inside requests_, and on this thread if no other can be started.
  void RunOnOwnThread(const std::function<void()>& work) EVENTLOG_LOCKS(mutex_);
  void Respond(const Line& line, const Response& response, MailboxSpinner* spinner)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Engine* const engine_;
  const GuestServerOptions options_;
  const int max_mailboxes_ = MailboxSpinner::MaxMailboxes();
  const std::unique_ptr<OwnerMemory> memory_;
  Poller poller_;
  Wake changes_wake_;  // also for new connections and for Stop
  Wake jobs_wake_;
  std::unique_ptr<Acceptor> acceptor_;
  std::atomic<bool> stops_{false};
  // The main thread has left its loop, which a step-down can cause before Stop. Nothing would wake
  // the standby thread after that.
  std::atomic<bool> has_run_ = false;
  std::atomic<int64_t> guests_{0};
  // Counts the threads that execute requests. Only they enter the log's gate or run its observer.
  Gate requests_;
  std::atomic<int64_t> successor_{0};

  // Acquired before all of the engine's locks. No user callback runs under it, and no disk I/O
  // except in FreeDescriptors.
  Mutex mutex_;
  // Started with the first request line, unless stops_ is set.
  std::unique_ptr<Thread> standby_thread_ ABSL_GUARDED_BY(mutex_);
  RequestThreads request_threads_ ABSL_GUARDED_BY(mutex_);
  GuestSessions sessions_ ABSL_GUARDED_BY(mutex_);
  uint64_t next_id_ ABSL_GUARDED_BY(mutex_) = kFirstConnectionId;
  std::map<uint64_t, PolledChannel> greeted_ ABSL_GUARDED_BY(mutex_);  // before their first message
  ServedLines lines_ ABSL_GUARDED_BY(mutex_);
  CommitQueue commits_ ABSL_GUARDED_BY(mutex_);
  int mailbox_room_ ABSL_GUARDED_BY(mutex_) = max_mailboxes_;
  bool needs_standby_ ABSL_GUARDED_BY(mutex_) = false;
  std::function<void()> check_ ABSL_GUARDED_BY(mutex_);
  absl::Duration next_check_ ABSL_GUARDED_BY(mutex_);
  absl::Duration timer_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();  // when it expires
  bool has_timer_expired_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal::multiprocess
