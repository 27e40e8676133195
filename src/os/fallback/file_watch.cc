// Implements FileWatch without notifications.
#include "io/file_watch.h"

#include <algorithm>

#include "base/futex.h"

namespace eventlog::inline v1::internal {

class FileWatch::State {
 public:
  Futex is_stopped = 0;
};

FileWatch::FileWatch() : state_(std::make_unique<State>()) {}
FileWatch::~FileWatch() = default;

int FileWatch::Add(const std::string& /*directory*/) { return 0; }

void FileWatch::Wait(absl::Duration timeout) {
  FutexWait(&state_->is_stopped, 0, std::min(timeout, kMinInterval));
}

void FileWatch::Stop() {
  state_->is_stopped.store(1);
  FutexWakeAll(&state_->is_stopped);
}

bool FileWatch::HasChanged(int /*directory*/) const { return true; }

}  // namespace eventlog::inline v1::internal
