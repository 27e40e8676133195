#include "multiprocess/protocol/mailbox.h"

#include "base/process.h"

namespace eventlog::inline v1::internal::multiprocess {

void Mailbox::Open() {
  receiver_cpu_.store(CurrentCpu(), std::memory_order_relaxed);
  state_.store(kOpen, std::memory_order_release);
}

bool Mailbox::Close(std::string* message) {
  if (state_.exchange(kClosed, std::memory_order_acquire) != kFull) return false;
  message->assign(message_,
                  std::min<std::size_t>(size_.load(std::memory_order_relaxed), sizeof message_));
  return true;
}

bool Mailbox::IsOpenOnOtherCpu() const {
  return state_.load(std::memory_order_acquire) == kOpen &&
         receiver_cpu_.load(std::memory_order_relaxed) != CurrentCpu();
}

bool Mailbox::Post(std::string_view message) {
  if (message.size() > sizeof message_ || state_.load(std::memory_order_acquire) != kOpen) {
    return false;
  }
  message.copy(message_, message.size());
  size_.store(static_cast<uint32_t>(message.size()), std::memory_order_relaxed);
  uint32_t open = kOpen;
  return state_.compare_exchange_strong(open, kFull);
}

}  // namespace eventlog::inline v1::internal::multiprocess
