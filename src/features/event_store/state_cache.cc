#include <list>
#include <unordered_map>
#include <utility>

#include "base/mutex.h"
#include "eventlog/internal/state_folder.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

// Destroys states after it has released the mutex, because their destructors are user code.
class LruStateCache final : public StateCache {
 public:
  explicit LruStateCache(std::size_t capacity) : capacity_(capacity) {}

  Entry Take(std::string_view stream) override {
    const internal::MutexLock lock(&mutex_);
    const auto found = by_stream_.find(stream);
    if (found == by_stream_.end()) return {};
    Slots& slots = found->second->second;
    return std::exchange(slots.newest, std::exchange(slots.spare, {}));
  }

  void Put(std::string_view stream, Entry entry) override {
    if (entry.mark.position == kNoStream) return;
    List dropped;
    const internal::MutexLock lock(&mutex_);
    // After an erasure the other states are useless, and may contain erased data.
    if (std::exchange(last_erasure_, entry.mark.last_erasure) != entry.mark.last_erasure) {
      by_stream_.clear();
      dropped.swap(recent_);
    }
    if (const auto found = by_stream_.find(stream); found != by_stream_.end()) {
      recent_.splice(recent_.begin(), recent_, found->second);
    } else {
      recent_.emplace_front(stream, Slots());
      by_stream_.emplace(recent_.front().first, recent_.begin());
    }
    Slots& slots = recent_.front().second;
    for (Entry* const cached : {&slots.newest, &slots.spare}) {
      if (cached->mark.position < entry.mark.position) std::swap(*cached, entry);
    }
    if (recent_.size() <= capacity_) return;
    by_stream_.erase(recent_.back().first);
    dropped.splice(dropped.end(), recent_, std::prev(recent_.end()));
  }

 private:
  // A command holds its state until its commit is durable. Concurrent readers use the spare one.
  struct Slots {
    Entry newest;
    Entry spare;
  };
  using List = std::list<std::pair<std::string, Slots>>;

  const std::size_t capacity_;
  internal::Mutex mutex_;
  List recent_ ABSL_GUARDED_BY(mutex_);  // the most recently used first
  std::unordered_map<std::string_view, List::iterator> by_stream_ ABSL_GUARDED_BY(mutex_);
  int64_t last_erasure_ ABSL_GUARDED_BY(mutex_) = kStartPosition;
};

}  // namespace

std::shared_ptr<StateCache> StateCache::Create(std::size_t capacity) {
  return std::make_shared<LruStateCache>(capacity);
}

}  // namespace eventlog::inline v1::event_store_internal
