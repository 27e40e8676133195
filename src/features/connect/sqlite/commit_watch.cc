#include "connect/sqlite/commit_watch.h"

#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/no_cancellation.h"
#include "io/awaited.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::sqlite {
namespace {

// Also limits how often a busy database wakes the relay.
constexpr absl::Duration kFirstInterval = absl::Milliseconds(1);

}  // namespace

CommitWatch::CommitWatch(internal::EventFd wake) : wake_(std::move(wake)) {}

CommitWatch::~CommitWatch() { Unwatch(); }

void CommitWatch::Unwatch() {
  if (inotify_ >= 0) internal::CloseDescriptor(inotify_);
}

void CommitWatch::Watch(const std::string& wal) {
  Unwatch();
  inotify_ = internal::NewDescriptor([] { return inotify_init1(IN_CLOEXEC | IN_NONBLOCK); });
  is_watching_ = inotify_add_watch(inotify_, wal.c_str(), IN_MODIFY) >= 0;
  interval_ = kFirstInterval;
}

bool CommitWatch::Wait(absl::Duration timeout) {
  internal::Awaited events[] = {{wake_.fd()}, {inotify_}};
  WaitForAny(events, std::min(timeout, interval_));
  interval_ *= 2;
  if (wake_.Take()) return false;
  if (events[1].is_ready) {
    const internal::NoCancellation no_cancellation;
    absl::SleepFor(kFirstInterval);
    for (char ignored[1024]; read(inotify_, ignored, sizeof ignored) > 0;) continue;
    interval_ = kFirstInterval;
  }
  return true;
}

}  // namespace eventlog::inline v1::sqlite
