#include "io/liveness_mark.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <new>

namespace eventlog::inline v1::internal {

LivenessMark::LivenessMark(std::atomic<uint32_t>* word, std::array<uint64_t, 4>* list)
    : word_(word) {
  struct Registration {
    robust_list_head head;
    robust_list entry;
  };
  static_assert(sizeof(Registration) <= sizeof(*list));
  auto& [head, entry] = *new (list) Registration();
  entry.next = &head.list;
  head.list.next = &entry;
  head.futex_offset =
      static_cast<long>(reinterpret_cast<uintptr_t>(word) - reinterpret_cast<uintptr_t>(&entry));
  if (syscall(SYS_set_robust_list, &head, sizeof head) != 0) return;
  word_->store(static_cast<uint32_t>(syscall(SYS_gettid)));
}

LivenessMark::~LivenessMark() {
  word_->store(0);
  syscall(SYS_set_robust_list, nullptr, sizeof(robust_list_head));
}

}  // namespace eventlog::inline v1::internal
