// Versioned tables, which can look up the value of a key as of a given time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/streams/internal/bytes.h"
#include "eventlog/streams/internal/table_operators.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/kstream.h"
#include "eventlog/streams/ktable.h"

namespace eventlog::inline v1 {
namespace streams_internal {

// One store holds the newest values, as for any table. A second store holds the older versions.
class Versions {
 public:
  // Checks the retention, and adds both stores.
  Versions(Topology& topology, const std::string& name, const EntryTypes& types,
           absl::Duration retention);

  int newest() const { return newest_; }
  int history() const { return history_; }
  // Returns whether `time` is older than the retained history.
  bool IsTooOld(const StreamTask& task, int64_t time) const;
  // Sets the key's value from `time` until its next version. Returns true if this is the newest
  // one.
  bool Put(StreamTask& task, std::string_view key, std::optional<std::string> value,
           int64_t time) const;
  std::optional<StoredValue> Get(StreamTask& task, std::string_view key, int64_t time) const;

 private:
  int clock_;
  int newest_;
  int history_;
  int64_t retention_;
};

}  // namespace streams_internal

template <typename K, typename V>
KTable<K, V> KStream<K, V>::ToTable(const std::string& name, const TableOptions& options) const {
  using namespace streams_internal;  // NOLINT(build/namespaces)
  if (!options.history_retention.has_value()) return ToTable(name);
  const KStream by_key = ByKey(name);
  const Versions versions(*topology_, name, kEntryTypes<K, V>, *options.history_retention);
  const auto keep = [versions](StreamTask& task, const Item& item, Next next) -> absl::Status {
    if (item.key == nullptr) return Dropped(task);
    if (versions.IsTooOld(task, item.timestamp)) {
      task.DropLate();
      return absl::OkStatus();
    }
    const std::string key = ToBytes(*static_cast<const K*>(item.key));
    const auto old = Load<V>(task.store(versions.newest()).Get(key));
    if (!old.ok()) return old.status();
    const bool is_latest = versions.Put(task, key, BytesOf<V>(item.value), item.timestamp);
    return next({item.key, item.value, old->pointer(), item.timestamp, is_latest});
  };
  const int node =
      topology_->AddStep("ToTable", by_key.node_, keep, {versions.newest(), versions.history()});
  KTable<K, V> table(topology_, node, versions.newest());
  table.history_ = options.history_retention;
  table.lookup_ = [versions](StreamTask& task, const K& key, int64_t time) {
    return Load<V>(PointerTo(versions.Get(task, ToBytes(key), time)));
  };
  return table;
}

}  // namespace eventlog::inline v1
