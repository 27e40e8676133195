#include "net/loop.h"

#include <array>
#include <deque>
#include <future>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/thread.h"
#include "base/wake_word.h"
#include "net/asio.h"

namespace eventlog::inline v1::net {
namespace {

// Number of threads for RunBlocking. With several threads, concurrent requests that wait for the
// disk can share one fsync (group commit).
constexpr std::size_t kBlockingThreads = 8;

class Timer : public Loop::Planned {
 public:
  Timer(asio::io_context& context, absl::Duration delay, Loop::Task task)
      : timer_(context), task_(std::make_shared<Loop::Task>(std::move(task))) {
    timer_.expires_after(absl::ToChronoNanoseconds(delay));
    // The handler holds only a weak reference to the task, because this object may be destroyed
    // after the timer has expired but before the queued handler runs.
    timer_.async_wait([weak = std::weak_ptr<Loop::Task>(task_)](const std::error_code& error) {
      const auto due = weak.lock();
      if (!error && due != nullptr) (*due)();
    });
  }

 private:
  asio::steady_timer timer_;
  const std::shared_ptr<Loop::Task> task_;
};

// Watches a file descriptor without owning it.
class Watch : public Loop::Planned {
 public:
  Watch(asio::io_context& context, int fd, Loop::Task task)
      : descriptor_(context, fd), task_(std::move(task)) {
    Wait();
  }
  ~Watch() override { descriptor_.release(); }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  void Wait() {
    descriptor_.async_wait(asio::posix::stream_descriptor::wait_read,
                           [this](const std::error_code& error) {
                             if (error) return;
                             task_();
                             Wait();
                           });
  }

  asio::posix::stream_descriptor descriptor_;
  Loop::Task task_;
};

// Thread pool for RunBlocking. Its threads are started when the first task is submitted. Each task
// goes to the thread that became idle most recently, because that thread's CPU cache is still warm.
// Thread-safe.
class BlockingTasks {
 public:
  // Queues the task. Returns false, without moving from `task`, if no thread can be started.
  bool Run(Loop::Task& task) {
    internal::WakeWord* idle = nullptr;
    {
      internal::MutexLock lock(&mutex_);
      for (Worker& worker : workers_) {
        if (worker.thread.joinable()) continue;
        if (!worker.thread.Start("eventlog-netio", [this, &worker] { Work(&worker.wake); }).ok())
          break;
      }
      if (!workers_.front().thread.joinable()) return false;
      tasks_.push_back(std::move(task));
      if (!idle_.empty()) {
        idle = idle_.back();
        idle_.pop_back();
      }
    }
    if (idle != nullptr) idle->Leave(kWake);
    return true;
  }
  void Finish() {
    std::vector<internal::WakeWord*> idle;
    {
      internal::MutexLock lock(&mutex_);
      is_over_ = true;
      idle.swap(idle_);
    }
    for (internal::WakeWord* const each : idle) each->Leave(kWake);
    for (Worker& worker : workers_) {
      if (worker.thread.joinable()) worker.thread.Join();
    }
  }

 private:
  static constexpr uint32_t kWake = 2;
  struct Worker {
    internal::WakeWord wake;
    internal::Thread thread;
  };

  void Work(internal::WakeWord* wake) EVENTLOG_LOCKS(mutex_) {
    while (true) {
      Loop::Task task;
      {
        internal::MutexLock lock(&mutex_);
        if (!tasks_.empty()) {
          task = std::move(tasks_.front());
          tasks_.pop_front();
        } else if (is_over_) {
          return;
        } else {
          idle_.push_back(wake);
        }
      }
      task ? task() : static_cast<void>(wake->Take());
    }
  }

  internal::Mutex mutex_;
  std::deque<Loop::Task> tasks_ ABSL_GUARDED_BY(mutex_);
  std::vector<internal::WakeWord*> idle_ ABSL_GUARDED_BY(mutex_);
  bool is_over_ ABSL_GUARDED_BY(mutex_) = false;
  std::array<Worker, kBlockingThreads> workers_;
};

}  // namespace

struct Loop::State {
  asio::io_context context;
  asio::executor_work_guard<asio::io_context::executor_type> work = asio::make_work_guard(context);
  BlockingTasks blocking;
  internal::Thread thread;
};

Loop::Loop() : state_(std::make_unique<State>()) {}

Loop::~Loop() { Close(); }

bool Loop::HasThreads() { return true; }

absl::Status Loop::Make(absl::FunctionRef<void()> make) {
  try {
    make();
    return absl::OkStatus();
  } catch (const std::system_error& error) {  // thrown by Asio
    return absl::ResourceExhaustedError(error.what());
  }
}

void Loop::Run() { state_->context.run(); }

absl::Status Loop::Start() {
  return state_->thread.Start("eventlog-net", [this] { Run(); });
}

void Loop::Do(absl::FunctionRef<void()> task) {
  std::promise<void> done;
  Post([task, &done] {
    task();
    done.set_value();
  });
  done.get_future().wait();
}

void Loop::Close() {
  Stop();
  if (state_->thread.joinable()) state_->thread.Join();
  FinishBlocking();
}

void Loop::Stop() { state_->context.stop(); }

void Loop::Post(Task task) { asio::post(state_->context, std::move(task)); }

void Loop::RunBlocking(Task task) {
  if (!state_->blocking.Run(task)) Post(std::move(task));
}

void Loop::FinishBlocking() { state_->blocking.Finish(); }

std::unique_ptr<Loop::Planned> Loop::After(absl::Duration delay, Task task) {
  return std::make_unique<Timer>(state_->context, delay, std::move(task));
}

std::unique_ptr<Loop::Planned> Loop::WhenReadable(int fd, Task task) {
  return std::make_unique<Watch>(state_->context, fd, std::move(task));
}

asio::io_context& Loop::context() { return state_->context; }

}  // namespace eventlog::inline v1::net
