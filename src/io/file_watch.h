// Notifies a reader when the files of a log change (inotify), so that it need not poll.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/event_fd.h"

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
  struct Directory {
    std::string path;
    bool is_watched = false;
    bool has_changed = false;
  };
  bool Watch(std::size_t directory);
  bool ReadChanges();

  const int fd_;                     // the inotify instance; -1 if none could be created
  absl::StatusOr<EventFd> stopped_;  // raised by Stop; an error if out of descriptors
  std::vector<Directory> directories_;
  std::map<int, std::size_t> watched_;  // directory index by inotify watch descriptor
  absl::Duration returned_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal
