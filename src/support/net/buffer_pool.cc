#include "net/buffer_pool.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace eventlog::inline v1::net {
namespace {

// Smaller buffers are not pooled, because malloc already caches them.
constexpr std::size_t kLargeBytes = 64 << 10;

struct Buffer {
  std::unique_ptr<char[]> memory = {};
  std::size_t size = 0;
};

}  // namespace

struct BufferPool::State {
  // Removes and returns an idle buffer of at least `bytes` and at most about twice that size. If
  // there is none, the `memory` of the result is null.
  Buffer Find(std::size_t bytes) {
    internal::MutexLock lock(&mutex);
    const auto fits = [bytes](const Buffer& each) {
      return each.size >= bytes && each.size / 2 <= bytes;
    };
    const auto found = std::find_if(idle.rbegin(), idle.rend(), fits);
    if (found == idle.rend()) return {};
    Buffer buffer = std::move(*found);
    idle.erase(std::next(found).base());
    idle_bytes -= buffer.size;
    unused = std::min(unused, idle.size());
    return buffer;
  }
  void Keep(Buffer buffer) {
    std::vector<Buffer> dropped;  // destroyed after the lock is released
    internal::MutexLock lock(&mutex);
    idle_bytes += buffer.size;
    idle.push_back(std::move(buffer));
    std::size_t too_many = 0;
    for (; idle_bytes > kMaxIdleBytes; ++too_many) idle_bytes -= idle[too_many].size;
    Drop(too_many, &dropped);
  }
  void FreeUnused() {
    std::vector<Buffer> dropped;
    internal::MutexLock lock(&mutex);
    for (std::size_t i = 0; i < unused; ++i) idle_bytes -= idle[i].size;
    Drop(unused, &dropped);
    unused = idle.size();
  }
  void Drop(std::size_t count, std::vector<Buffer>* dropped) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    const auto end = idle.begin() + static_cast<std::ptrdiff_t>(count);
    std::move(idle.begin(), end, std::back_inserter(*dropped));
    idle.erase(idle.begin(), end);
    unused = std::min(unused, idle.size());
  }

  internal::Mutex mutex;
  std::vector<Buffer> idle ABSL_GUARDED_BY(mutex);  // most recently used last
  std::size_t idle_bytes ABSL_GUARDED_BY(mutex) = 0;
  // Number of buffers that have been idle ever since the last FreeUnused. They are the first
  // elements of `idle`.
  std::size_t unused ABSL_GUARDED_BY(mutex) = 0;
};

BufferPool::BufferPool() : state_(std::make_shared<State>()) {}

std::shared_ptr<char[]> BufferPool::Take(std::size_t bytes) {
  if (bytes < kLargeBytes) return std::make_shared_for_overwrite<char[]>(bytes);
  Buffer buffer = state_->Find(bytes);
  if (buffer.memory == nullptr) {
    buffer.size = (bytes + kLargeBytes - 1) / kLargeBytes * kLargeBytes;
    buffer.memory = std::make_unique_for_overwrite<char[]>(buffer.size);
  }
  return {buffer.memory.release(), [state = state_, size = buffer.size](char* memory) {
            state->Keep({std::unique_ptr<char[]>(memory), size});
          }};
}

void BufferPool::FreeUnused() { state_->FreeUnused(); }

std::size_t BufferPool::idle_bytes() const {
  internal::MutexLock lock(&state_->mutex);
  return state_->idle_bytes;
}

}  // namespace eventlog::inline v1::net
