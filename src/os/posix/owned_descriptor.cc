#include "io/owned_descriptor.h"

#include <pthread.h>
#include <unistd.h>

#include <utility>

#include "base/assert.h"
#include "base/mutex.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {

// All open OwnedDescriptor objects. The list is intrusive because the fork handler that closes them
// must not allocate memory.
struct OwnedDescriptor::List {
  Mutex mutex;
  OwnedDescriptor* first = nullptr;

  void Lock() ABSL_NO_THREAD_SAFETY_ANALYSIS { mutex.Lock(); }
  void Unlock() ABSL_NO_THREAD_SAFETY_ANALYSIS { mutex.Unlock(); }
};

OwnedDescriptor::List* OwnedDescriptor::OpenDescriptors() {
  static List* const list = [] {
    EVENTLOG_ASSERT(pthread_atfork([] { OpenDescriptors()->Lock(); },
                                   [] { OpenDescriptors()->Unlock(); }, CloseInChild) == 0);
    return new List;
  }();
  return list;
}

void OwnedDescriptor::CloseInChild() {
  List* const list = OpenDescriptors();
  for (OwnedDescriptor* next = std::exchange(list->first, nullptr); next != nullptr;) {
    OwnedDescriptor* const closed = std::exchange(next, next->next_);
    CloseDescriptor(std::exchange(closed->fd_, -1));
    closed->previous_ = closed->next_ = nullptr;
  }
  list->Unlock();
}

OwnedDescriptor::OwnedDescriptor(int fd) : fd_(fd) {
  if (fd_ < 0) return;
  List* const list = OpenDescriptors();
  MutexLock lock(&list->mutex);
  next_ = std::exchange(list->first, this);
  if (next_ != nullptr) next_->previous_ = this;
}

int OwnedDescriptor::Release() {
  if (fd_ < 0) return -1;
  List* const list = OpenDescriptors();
  MutexLock lock(&list->mutex);
  if (next_ != nullptr) next_->previous_ = previous_;
  (previous_ != nullptr ? previous_->next_ : list->first) = next_;
  previous_ = next_ = nullptr;
  return std::exchange(fd_, -1);
}

OwnedDescriptor::~OwnedDescriptor() {
  const int fd = Release();
  if (fd >= 0) CloseDescriptor(fd);
}

}  // namespace eventlog::inline v1::internal
