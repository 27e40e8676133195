// The topics whose change is being written to the catalog, and is not visible in memory yet. A
// guest can read such a change from the catalog file first, and then send a request that depends on
// it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Its lock is a leaf lock.
class UnpublishedTopics {
 public:
  using Names = std::set<std::string, std::less<>>;

  // Marks the topics while it exists. The caller holds the TopicManager's lock. A nested Scope,
  // for an internal topic that the change needs, has no effect.
  class Scope {
   public:
    Scope(UnpublishedTopics* topics, Names names)
        : topics_(topics), is_outermost_(topics->empty()) {
      if (is_outermost_) topics_->Set(std::move(names));
    }
    ~Scope() {
      if (is_outermost_) topics_->Set({});
    }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    UnpublishedTopics* const topics_;
    const bool is_outermost_;
  };

  bool empty() const { return is_empty_.load(); }
  bool Contains(std::string_view name) {
    MutexLock lock(&mutex_);
    return names_.contains(name);
  }
  // Waits until the topic's current change, if any, is visible.
  void Await(std::string_view name) {
    if (empty()) return;
    MutexLock lock(&mutex_);
    if (names_.contains(name)) AwaitChange();
  }
  // Waits until the current change of any topic is visible.
  void AwaitAll() {
    MutexLock lock(&mutex_);
    if (!names_.empty()) AwaitChange();
  }

 private:
  void Set(Names names) EVENTLOG_LOCKS(mutex_) {
    MutexLock lock(&mutex_);
    names_ = std::move(names);
    is_empty_.store(names_.empty());
    ++version_;
    changed_.NotifyAll();
  }
  void AwaitChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    for (const uint64_t before = version_; version_ == before;) changed_.Wait(&mutex_);
  }

  Mutex mutex_;
  CondVar changed_;
  Names names_ ABSL_GUARDED_BY(mutex_);
  uint64_t version_ ABSL_GUARDED_BY(mutex_) = 0;
  std::atomic<bool> is_empty_{true};
};

}  // namespace eventlog::inline v1::internal
