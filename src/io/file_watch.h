// Notifies a reader when the files of a log change. On a system without suitable
// notifications, every directory counts as changed after kMinInterval.
#pragma once

#include <memory>
#include <string>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

// Not thread-safe, except that Stop may be called from any thread.
class FileWatch {
 public:
  // Returned by Add if the directory does not exist.
  static constexpr int kMissing = -1;
  // Minimum time between two returns of Wait. It limits the rate of notifications, because each one
  // slows the process that writes the files.
  static constexpr absl::Duration kMinInterval = absl::Milliseconds(10);

  FileWatch();
  ~FileWatch();
  FileWatch(const FileWatch&) = delete;
  FileWatch& operator=(const FileWatch&) = delete;

  // Watches the directory's entries and the contents of its files. Returns an id for HasChanged.
  int Add(const std::string& directory);
  // Blocks until a watched directory has changed since the last call, a signal interrupts the wait,
  // or `timeout` expires. Writes through a memory mapping are not detected.
  void Wait(absl::Duration timeout);
  // Interrupts the current Wait, and makes all later ones return immediately.
  void Stop();
  // Returns whether the last Wait saw a change in the directory. Always true for a directory that
  // is not watched, because it is missing or the inotify watch limit is reached.
  bool HasChanged(int directory) const;

 private:
  class State;
  const std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1::internal
