// An in-memory Coordinator, used when there is no external coordinator and the operator chooses the
// leader. It is private to one replica.
#pragma once

#include <string>
#include <string_view>

#include "base/mutex.h"
#include "eventlog/replica.h"

namespace eventlog::inline v1::internal {

class OwnCoordinator final : public Coordinator {
 public:
  absl::StatusOr<Entry> Read() override {
    MutexLock lock(&mutex_);
    return entry_;
  }
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    MutexLock lock(&mutex_);
    if (version != entry_.version)
      return absl::AbortedError(
          "compare-and-set failed: the leadership record was modified after it was read");
    entry_ = {std::string(value), version + 1};
    return entry_.version;
  }

 private:
  Mutex mutex_;
  Entry entry_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
