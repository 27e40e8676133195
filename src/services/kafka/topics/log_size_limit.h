// Keeps clients from growing a memory log until the process runs out of memory.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "engine/engine.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class LogSizeLimit {
 public:
  LogSizeLimit(internal::Engine* engine, int64_t max_bytes)
      : engine_(engine), max_bytes_(max_bytes) {}

  // Checks whether `bytes` more may be appended, which is always so on disk. ResourceExhausted
  // (kDiskFull).
  absl::Status Admit(int64_t bytes);

 private:
  internal::Engine* const engine_;
  const int64_t max_bytes_;
  std::atomic<int64_t> allowance_{0};  // may be admitted before the log is measured again
};

}  // namespace eventlog::inline v1::kafka
