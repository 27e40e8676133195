// Each inotify watch is one-shot, and is added again after Wait has read its event. A process that
// writes continuously therefore causes one event per call of Wait, not one per write.
#include "io/file_watch.h"

#include <errno.h>
#include <poll.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <vector>

#include "base/no_cancellation.h"
#include "eventlog/clock.h"
#include "io/event_fd.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

class FileWatch::State {
 public:
  ~State() {
    if (fd_ >= 0) CloseDescriptor(fd_);
  }

  int Add(const std::string& directory);
  void Wait(absl::Duration timeout);
  void Stop();
  bool HasChanged(int directory) const;

 private:
  struct Directory {
    std::string path;
    bool is_watched = false;
    bool has_changed = false;
  };
  bool Watch(std::size_t directory);
  bool ReadChanges();

  // Without free descriptors, these are -1 and an error.
  const int fd_ = NewDescriptor([] { return inotify_init1(IN_CLOEXEC | IN_NONBLOCK); });
  absl::StatusOr<EventFd> stopped_ = EventFd::Create();
  std::vector<Directory> directories_;
  std::map<int, std::size_t> watched_;  // directory index by inotify watch descriptor
  absl::Duration returned_ = -absl::InfiniteDuration();
};

FileWatch::FileWatch() : state_(std::make_unique<State>()) {}
FileWatch::~FileWatch() = default;
int FileWatch::Add(const std::string& directory) { return state_->Add(directory); }
void FileWatch::Wait(absl::Duration timeout) { state_->Wait(timeout); }
void FileWatch::Stop() { state_->Stop(); }
bool FileWatch::HasChanged(int directory) const { return state_->HasChanged(directory); }

int FileWatch::State::Add(const std::string& directory) {
  directories_.push_back({directory});
  if (Watch(directories_.size() - 1)) return static_cast<int>(directories_.size()) - 1;
  directories_.pop_back();
  return kMissing;
}

// Adds a one-shot inotify watch for directories_[directory]. Returns false if the directory does
// not exist.
bool FileWatch::State::Watch(std::size_t directory) {
  constexpr uint32_t kChanges = IN_MODIFY | IN_CREATE | IN_DELETE | IN_MOVED_TO;
  Directory& watched = directories_[directory];
  const int watch = inotify_add_watch(fd_, watched.path.c_str(), kChanges | IN_ONESHOT);
  watched.is_watched = watch >= 0;
  if (watched.is_watched) watched_[watch] = directory;
  return watched.is_watched || errno != ENOENT;
}

void FileWatch::State::Stop() {
  if (stopped_.ok()) stopped_->Raise();
}

void FileWatch::State::Wait(absl::Duration timeout) {
  Clock* const clock = Clock::System();
  for (Directory& directory : directories_) directory.has_changed = false;
  const absl::Duration end = clock->Monotonic() + timeout;
  UncancellableSleep(returned_ + kMinInterval - clock->Monotonic());
  const NoCancellation no_cancellation;
  bool changed = false;
  while (!changed) {
    const absl::Duration left =
        absl::Ceil(std::max(end - clock->Monotonic(), absl::ZeroDuration()), absl::Milliseconds(1));
    pollfd events[] = {// poll ignores -1
                       {.fd = fd_, .events = POLLIN, .revents = 0},
                       {.fd = stopped_.ok() ? stopped_->fd() : -1, .events = POLLIN, .revents = 0}};
    if (poll(events, 2, static_cast<int>(absl::ToInt64Milliseconds(left))) <= 0) break;
    if (events[1].revents != 0) break;
    changed = ReadChanges();
  }
  returned_ = clock->Monotonic();
}

// Reads the pending inotify events, marks their directories as changed, and watches them again.
// Returns whether any directory changed. An event that reports the removal of a watch also counts
// as a change.
bool FileWatch::State::ReadChanges() {
  std::vector<std::size_t> changed;
  char events[4 << 10];  // small, because a thread of musl has only 128 KiB of stack
  for (ssize_t bytes; (bytes = read(fd_, events, sizeof events)) > 0;) {
    for (ssize_t at = 0; at < bytes;) {
      inotify_event event;
      std::memcpy(&event, events + at, sizeof event);
      at += static_cast<ssize_t>(sizeof event + event.len);
      if ((event.mask & IN_Q_OVERFLOW) != 0) {  // events were lost
        for (std::size_t i = 0; i < directories_.size(); ++i) changed.push_back(i);
      }
      const auto watched = watched_.extract(event.wd);
      if (!watched.empty()) changed.push_back(watched.mapped());
    }
  }
  for (const std::size_t directory : changed) {
    directories_[directory].has_changed = true;
    Watch(directory);
  }
  return !changed.empty();
}

bool FileWatch::State::HasChanged(int directory) const {
  if (directory == kMissing) return true;
  const Directory& watched = directories_[static_cast<std::size_t>(directory)];
  return watched.has_changed || !watched.is_watched;
}

}  // namespace eventlog::inline v1::internal
