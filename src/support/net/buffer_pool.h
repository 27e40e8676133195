// Pool of a server's send and receive buffers. Large buffers are reused because free() would return
// their memory to the kernel. The page faults of a new allocation would then cost more than all
// other work of a Kafka fetch request.
#pragma once

#include <cstddef>
#include <memory>

namespace eventlog::inline v1::net {

// Thread-safe.
class BufferPool {
 public:
  // Maximum total size of the idle buffers.
  static constexpr std::size_t kMaxIdleBytes = 8 << 20;

  BufferPool();

  // Returns an uninitialized buffer of at least `bytes`. The buffer may outlive the pool.
  std::shared_ptr<char[]> Take(std::size_t bytes);
  // Frees the buffers that have been idle since the previous call.
  void FreeUnused();
  std::size_t idle_bytes() const;

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::net
