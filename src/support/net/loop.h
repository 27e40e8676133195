// A single-threaded event loop for code that serves many sockets.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/buffer_pool.h"

namespace asio {
class io_context;  // NOLINT(readability-identifier-naming)
}  // namespace asio

namespace eventlog::inline v1::net {

class Loop {
 public:
  using Task = absl::AnyInvocable<void()>;

  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Returns false on single-threaded platforms such as WebAssembly.
  static bool HasThreads();
  // Calls `make`, a function that uses a Loop for the first time. That first use creates the loop's
  // file descriptors. Fails with ResourceExhausted if they cannot be created.
  static absl::Status Make(absl::FunctionRef<void()> make);

  // Runs tasks on this thread until Stop is called.
  void Run();
  // Runs tasks on a new thread. Fails with ResourceExhausted if the thread cannot be started.
  absl::Status Start();
  // Runs the task on the loop thread and waits for it. Must be called from another thread.
  void Do(absl::FunctionRef<void()> task);
  // Stops the loop, and waits for its thread and for the tasks of RunBlocking.
  void Close();

  // Stop, Post, RunBlocking and FinishBlocking may be called from any thread.
  void Stop();
  // Queues the task to run on the loop thread.
  void Post(Task task);
  // Runs the task on a worker thread, where it may block. If no thread can be started, the task
  // runs on the loop thread and blocks it.
  void RunBlocking(Task task);
  // Waits until all tasks that were passed to RunBlocking have finished. RunBlocking must not be
  // called afterwards.
  void FinishBlocking();

  // Handle of a scheduled task. Destroying it cancels the task.
  class Planned {
   public:
    virtual ~Planned() = default;
  };
  // Runs the task on the loop thread after `delay`. Call After and WhenReadable on the loop thread,
  // or before Run.
  [[nodiscard]] std::unique_ptr<Planned> After(absl::Duration delay, Task task);
  // Runs the task whenever `fd` becomes readable. The task must read all available data from `fd`,
  // which must stay open until the returned handle is destroyed.
  [[nodiscard]] std::unique_ptr<Planned> WhenReadable(int fd, Task task);

  asio::io_context& context();
  // Returns the send and receive buffers for the servers on this loop.
  BufferPool* buffers() { return &buffers_; }

 private:
  struct State;
  std::unique_ptr<State> state_;
  BufferPool buffers_;
};

}  // namespace eventlog::inline v1::net
