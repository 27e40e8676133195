#include "io/gatherer.h"

#include <cstring>
#include <utility>

#include "io/free_descriptors.h"

namespace eventlog::inline v1::internal {

std::unique_ptr<StagingMemory> Gatherer::Take() {
  constexpr std::size_t kMaxCount = 16;
  MutexLock lock(&mutex_);
  if (!unused_.empty()) {
    std::unique_ptr<StagingMemory> staging = std::move(unused_.back());
    unused_.pop_back();
    return staging;
  }
  if (count_ == kMaxCount || !HasFreeDescriptors(kDescriptorsLeftByCache + 1)) return nullptr;
  ++count_;
  return StagingMemory::Create(kMaxBytes).value_or(nullptr);
}

bool Gatherer::Copy(absl::Span<const std::string_view> pieces, absl::Span<char> to) {
  std::unique_ptr<StagingMemory> staging = Take();
  if (staging == nullptr) return false;
  // A prefetch cannot fault. It overlaps the cache misses, which dominate the kernel's copy.
  for (const std::string_view piece : pieces) {
    __builtin_prefetch(piece.data());
    __builtin_prefetch(piece.data() + piece.size() / 2);
    __builtin_prefetch(piece.data() + piece.size() - 1);
  }
  const bool is_copied = staging->Gather(pieces);
  if (is_copied) std::memcpy(to.data(), staging->bytes(), to.size());
  MutexLock lock(&mutex_);
  unused_.push_back(std::move(staging));
  return is_copied;
}

void Gatherer::Clear() {
  MutexLock lock(&mutex_);
  count_ -= unused_.size();
  unused_.clear();
}

}  // namespace eventlog::inline v1::internal
