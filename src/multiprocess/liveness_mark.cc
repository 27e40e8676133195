#include "multiprocess/liveness_mark.h"

#include <sys/syscall.h>
#include <unistd.h>

namespace eventlog::inline v1::internal::multiprocess {

LivenessMark::LivenessMark(std::atomic<uint32_t>* word) : word_(word) {
  entry_.next = &head_.list;
  head_.list.next = &entry_;
  head_.futex_offset =
      static_cast<long>(reinterpret_cast<uintptr_t>(word) - reinterpret_cast<uintptr_t>(&entry_));
  if (syscall(SYS_set_robust_list, &head_, sizeof head_) != 0) return;
  word_->store(static_cast<uint32_t>(syscall(SYS_gettid)));
}

LivenessMark::~LivenessMark() {
  word_->store(0);
  syscall(SYS_set_robust_list, nullptr, sizeof head_);
}

}  // namespace eventlog::inline v1::internal::multiprocess
