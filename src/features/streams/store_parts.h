// The view of a state store for interactive queries. Each task holds one partition of the store,
// and this view combines them. The partitions are replaced when the application restores its state
// from the log.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "eventlog/streams/internal/store.h"
#include "streams/memory_store.h"

namespace eventlog::inline v1::streams_internal {

// All methods are thread-safe.
class StoreParts final : public StoreView {
 public:
  using Parts = std::vector<std::shared_ptr<const MemoryStore>>;

  // The application holds `commit_mutex` while it makes the changes of a log write visible in its
  // stores. GetAll and Scan lock it to read a consistent snapshot.
  explicit StoreParts(std::shared_ptr<internal::Mutex> commit_mutex)
      : commit_mutex_(std::move(commit_mutex)) {}

  void Replace(Parts parts);
  std::optional<std::string> Get(std::string_view key) const override EVENTLOG_LOCKS(mutex_);
  void All(Visitor visit) const override EVENTLOG_LOCKS(mutex_);
  std::vector<std::optional<std::string>> GetAll(
      const std::vector<std::string>& keys) const override EVENTLOG_LOCKS(mutex_);
  Entries Scan(const KeyRange& range, std::size_t limit) const override EVENTLOG_LOCKS(mutex_);

 private:
  Parts parts() const EVENTLOG_LOCKS(mutex_);

  const std::shared_ptr<internal::Mutex> commit_mutex_;
  mutable internal::Mutex mutex_;
  Parts parts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::streams_internal
