// The views whose database this process may have to itself: local ones, and those of a replica. The
// checkpoint in the log may then be that of another machine's database.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "eventlog/event_store/event.h"

namespace eventlog::inline v1::event_store_internal {

struct OwnView {
  const EventQuery query;
  const bool is_local;
  // The last checkpoint that the projection has stored or found in its database.
  std::atomic<int64_t> checkpoint = kStartPosition;
  // Asks a standby to read the checkpoint again, because it may share the database.
  std::atomic<bool> is_awaited = false;
};

// Thread-safe.
class OwnViews {
 public:
  // The view is listed as long as the caller holds the result.
  std::shared_ptr<OwnView> Add(const std::string& name, const EventQuery& query, bool is_local) {
    auto view = std::make_shared<OwnView>(query, is_local);
    const internal::MutexLock lock(&mutex_);
    std::erase_if(views_, [](const auto& each) { return each.second.expired(); });
    views_.emplace(name, view);
    return view;
  }

  // Returns null if there is no such view.
  std::shared_ptr<OwnView> Find(std::string_view name) const {
    const internal::MutexLock lock(&mutex_);
    for (auto [each, end] = views_.equal_range(name); each != end; ++each) {
      if (std::shared_ptr<OwnView> view = each->second.lock()) return view;
    }
    return nullptr;
  }

 private:
  mutable internal::Mutex mutex_;
  std::multimap<std::string, std::weak_ptr<OwnView>, std::less<>> views_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
