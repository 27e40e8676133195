// Passes a message through shared memory to a thread that is spinning for it. That avoids the
// system calls and the wakeup that a socket costs. A thread that sleeps gets its messages on the
// socket, which also tells it if the peer exits.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/shared_memory.h"

namespace eventlog::inline v1::internal::multiprocess {

// How long a thread spins for a message that it expects immediately.
inline constexpr int64_t kSpinNs = 50'000;

// For one sender and one receiver, neither of which trusts what the other writes. The initial state
// is all zeros, which is closed. The layout is part of the protocol.
class Mailbox {
 public:
  // --- For the receiver
  // Accepts one message. Spin on is_full afterwards, and call Close before doing anything slow.
  void Open();
  bool is_full() const { return state_.load(std::memory_order_relaxed) == kFull; }
  // Stops accepting messages. If one has arrived, copies it to *message and returns true.
  bool Close(std::string* message);

  // --- For the sender
  // Returns whether the receiver accepts a message and runs on another CPU than the caller.
  bool IsOpenOnOtherCpu() const;
  // Returns false if the mailbox is not open or the message is too large.
  bool Post(std::string_view message);

 private:
  enum State : uint32_t { kClosed, kOpen, kFull };
  static constexpr std::size_t kBytes = 16 << 10;

  std::atomic<uint32_t> state_;
  std::atomic<int32_t> receiver_cpu_;
  std::atomic<uint32_t> size_;
  char message_[kBytes - 3 * sizeof(uint32_t)];
};

// The end of the shared memory of a request line, after its ReceiptPage.
struct Mailboxes {
  static Mailboxes* In(const SharedMemory& memory) {
    return reinterpret_cast<Mailboxes*>(memory.bytes().end() - sizeof(Mailboxes));
  }

  Mailbox requests;
  Mailbox responses;
};

// Decides whether to spin. After a spin that got no message, the next 1, 2, 4, ... 64 are skipped,
// so that spinning costs little on an idle or overloaded machine. Not thread-safe.
class SpinBackoff {
 public:
  bool ShouldSpin() {
    if (skips_left_ == 0) return true;
    --skips_left_;
    return false;
  }
  void NoteSpin(bool got_message) {
    skips_ = got_message ? skips_ / 2 : std::clamp(2 * skips_, 1, kMaxSkips);
    skips_left_ = got_message ? 0 : skips_;
  }
  // Call it if the thread lost its CPU while it was spinning: other threads need that CPU.
  void NotePreempted() { skips_left_ = kSkipsAfterPreemption; }

 private:
  static constexpr int kMaxSkips = 64;
  static constexpr int kSkipsAfterPreemption = 512;

  int skips_ = 0;
  int skips_left_ = 0;
};

}  // namespace eventlog::inline v1::internal::multiprocess
