// A one-line terminal progress bar for long operations.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/thread.h"

namespace eventlog::inline v1::cli {

// Draws the progress bar on standard error, and erases it on destruction. The bar appears
// immediately for large inputs, and otherwise after one second. Writes nothing if standard error is
// not a terminal. Add is thread-safe.
class Progress {
 public:
  struct Work {
    std::string what = {};  // the label, such as "verifying shop"
    // Total amount of work, or -1 if unknown. If it is unknown, the elapsed time and size_bytes are
    // shown instead of a bar.
    int64_t total = -1;
    int64_t size_bytes = 0;  // size of the input
    std::string unit = {};   // unit of `total`, such as "records"; empty: bytes
  };
  Progress(Work work, bool wanted);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void Add(int64_t amount) { done_.fetch_add(amount, std::memory_order_relaxed); }

  // Returns the text of the progress bar, without control characters.
  static std::string Line(const Work& work, int64_t done, absl::Duration elapsed);

 private:
  void Draw() EVENTLOG_LOCKS(mutex_);

  const Work work_;
  std::atomic<int64_t> done_{0};
  internal::Mutex mutex_;
  internal::CondVar ended_changed_;
  bool ended_ ABSL_GUARDED_BY(mutex_) = false;
  internal::Thread thread_;  // not started if no bar is shown
};

}  // namespace eventlog::inline v1::cli
