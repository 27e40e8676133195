// What queries see of a store: the parts of all tasks. They are replaced when a program begins
// again from the log.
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

// Thread-safe.
class StoreParts final : public StoreView {
 public:
  using Parts = std::vector<std::shared_ptr<const MemoryStore>>;

  // The program holds `commit_mutex` while its stores take over a write.
  explicit StoreParts(std::shared_ptr<internal::Mutex> commit_mutex)
      : commit_mutex_(std::move(commit_mutex)) {}

  void Replace(Parts parts);
  std::optional<std::string> Get(std::string_view key) const override;
  void All(Visitor visit) const override;
  std::vector<std::optional<std::string>> GetAll(
      const std::vector<std::string>& keys) const override;
  Entries Scan(const KeyRange& range, std::size_t limit) const override;

 private:
  Parts parts() const;

  const std::shared_ptr<internal::Mutex> commit_mutex_;
  mutable internal::Mutex mutex_;
  Parts parts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::streams_internal
