// The objects that WaitForAny waits for. Windows cannot wait for more than 64 handles, or for the
// readiness of a pipe. So these objects track their readiness themselves, and are registered under
// their descriptors.
#pragma once

#include <memory>

#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Waitable {
 public:
  virtual ~Waitable() = default;

  // Registers the object until the returned descriptor is destroyed, which then calls Close.
  static OwnedDescriptor Register(int fd, std::shared_ptr<Waitable> object);
  // Returns the object with that descriptor, which must be a T, or null if there is none.
  template <typename T>
  static std::shared_ptr<T> Find(int fd) {
    return std::static_pointer_cast<T>(FindAny(fd));
  }
  // Wakes the threads that wait for the descriptor. Call it when the object may have become ready,
  // without holding a lock that IsReady acquires.
  static void Notify(int fd);

  // `events` are those of Awaited.
  virtual bool IsReady(int events) = 0;
  // Releases the handles.
  virtual void Close() = 0;

 private:
  static std::shared_ptr<Waitable> FindAny(int fd);
};

}  // namespace eventlog::inline v1::internal
