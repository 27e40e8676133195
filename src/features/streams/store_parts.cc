#include "streams/store_parts.h"

#include <algorithm>
#include <iterator>

#include "streams/changelog_key.h"

namespace eventlog::inline v1::streams_internal {
namespace {

std::optional<std::string> FindIn(const StoreParts::Parts& parts, std::string_view key) {
  for (const auto& part : parts) {
    if (auto found = part->View(key)) return found;
  }
  return std::nullopt;
}

}  // namespace

void StoreParts::Replace(Parts parts) {
  internal::MutexLock lock(&mutex_);
  parts_ = std::move(parts);
}

StoreParts::Parts StoreParts::parts() const {
  internal::MutexLock lock(&mutex_);
  return parts_;
}

std::optional<std::string> StoreParts::Get(std::string_view key) const {
  return FindIn(parts(), key);
}

void StoreParts::All(Visitor visit) const {
  for (const auto& part : parts()) {
    for (const auto& [key, value] : part->Copy()) {
      if (!visit(key, value)) return;
    }
  }
}

std::vector<std::optional<std::string>> StoreParts::GetAll(
    const std::vector<std::string>& keys) const {
  const Parts all = parts();
  std::vector<std::optional<std::string>> values(keys.size());
  internal::MutexLock lock(commit_mutex_.get());
  for (std::size_t i = 0; i < keys.size(); ++i) values[i] = FindIn(all, keys[i]);
  return values;
}

StoreView::Entries StoreParts::Scan(const KeyRange& range, std::size_t limit) const {
  const Parts all = parts();
  std::vector<Entries> found(all.size());
  {
    internal::MutexLock lock(commit_mutex_.get());
    for (std::size_t i = 0; i < all.size(); ++i) found[i] = all[i]->Copy(range, limit);
  }
  const KeyOrder order = {StoreKind::kTable, range.order, range.window_bytes};
  Entries merged;
  for (Entries& part : found) {
    Entries both;
    both.reserve(merged.size() + part.size());
    std::merge(std::move_iterator(merged.begin()), std::move_iterator(merged.end()),
               std::move_iterator(part.begin()), std::move_iterator(part.end()),
               std::back_inserter(both), [&](const auto& one, const auto& other) {
                 return order.SortKeyOf(one.first) < order.SortKeyOf(other.first);
               });
    both.resize(std::min(both.size(), limit));
    merged = std::move(both);
  }
  return merged;
}

}  // namespace eventlog::inline v1::streams_internal
