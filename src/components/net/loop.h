// An event loop on one thread, for code that serves many sockets.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/buffer_pool.h"

namespace asio {
class io_context;
}  // namespace asio

namespace eventlog::inline v1::net {

class Loop {
 public:
  using Task = absl::AnyInvocable<void()>;

  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // False where a program has one thread only, as in WebAssembly.
  static bool HasThreads();
  // Calls `make`, which first uses a loop. ResourceExhausted: no descriptor is left for that.
  static absl::Status Make(absl::FunctionRef<void()> make);

  // Runs tasks on this thread until Stop is called.
  void Run();
  // Runs them on a thread of its own. ResourceExhausted: there can be no further thread.
  absl::Status Start();
  // Runs the task there, and waits for it. For any other thread.
  void Do(absl::FunctionRef<void()> task);
  // Stops, and waits for that thread and for the tasks of RunBlocking.
  void Close();

  // The next four may be called from any thread.
  void Stop();
  // Runs the task on the loop's thread, soon.
  void Post(Task task);
  // Runs the task on another thread, where it may block. Where the system refuses another thread,
  // the loop's has to wait for it.
  void RunBlocking(Task task);
  // Waits for these tasks. There may be no more afterwards.
  void FinishBlocking();

  // A task that runs later. Destroying this object cancels it.
  class Planned {
   public:
    virtual ~Planned() = default;
  };
  // Call these two on the loop's thread, or before Run. The task runs there too.
  [[nodiscard]] std::unique_ptr<Planned> After(absl::Duration delay, Task task);
  // Runs the task each time that the descriptor becomes readable. The task has to make it
  // unreadable. The descriptor must outlive the result.
  [[nodiscard]] std::unique_ptr<Planned> WhenReadable(int fd, Task task);

  asio::io_context& context();
  // For what the loop's servers receive and send.
  BufferPool* buffers() { return &buffers_; }

 private:
  struct State;
  std::unique_ptr<State> state_;
  BufferPool buffers_;
};

}  // namespace eventlog::inline v1::net
