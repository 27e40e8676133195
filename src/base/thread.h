// A background thread of the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// The name that debuggers and profilers show. docs/reference/monitoring.md lists them.
class ThreadName {
 public:
  template <std::size_t kBytes>
  // NOLINTNEXTLINE(runtime/explicit): converts from a string literal
  constexpr ThreadName(const char (&text)[kBytes]) : text_(text) {
    static_assert(kBytes <= 16, "Linux allows 15 characters");
  }
  const char* text() const { return text_; }

 private:
  const char* text_;
};

// std::thread terminates the process if a thread cannot be created, for example because of
// TasksMax= or pids.max. This class returns an error instead. Not thread-safe.
class Thread {
 public:
  Thread() = default;
  ~Thread();  // the thread must have been joined
  Thread(const Thread&) = delete;
  Thread& operator=(const Thread&) = delete;

  // Runs `run` on a new thread, on which the application's signals are blocked. Returns
  // ResourceExhausted if the thread cannot be created.
  absl::Status Start(ThreadName name, std::function<void()> run);
  // True from Start until Join.
  bool joinable() const { return thread_.has_value(); }
  // Waits until `run` has returned.
  void Join();

 private:
  std::optional<uintptr_t> thread_;  // the system's handle
};

}  // namespace eventlog::inline v1::internal
