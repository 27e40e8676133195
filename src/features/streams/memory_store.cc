#include "streams/memory_store.h"

#include <algorithm>

#include "absl/time/time.h"
#include "base/error.h"
#include "eventlog/serde.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using internal::MutexLock;

bool HasTimes(const StoreSpec& spec) {
  const bool expires = spec.retention != absl::InfiniteDuration();
  const bool holds = spec.kind == StoreKind::kHeldKeys || spec.kind == StoreKind::kHeldRecords;
  return holds || (expires && spec.kind != StoreKind::kWindow);
}

// Returns the timestamp of an entry that is restored from the changelog `record`. A session uses
// the end time in its key. Its record timestamp cannot be used, because Kafka Streams sets that to
// the time of the last update.
int64_t TimeOf(StoreKind kind, std::string_view key, const RecordView& record) {
  return kind == StoreKind::kSession ? ToSessionKey(key).end
                                     : absl::ToUnixMillis(record.timestamp());
}

}  // namespace

MemoryStore::MemoryStore(const StoreSpec& spec) : spec_(spec), has_times_(HasTimes(spec)) {
  if (spec.kind != StoreKind::kWindow && spec.kind != StoreKind::kSession) return;
  MutexLock lock(&mutex_);
  IndexFor({});
}

// Frees the entries in address order. In hash order, each one causes several cache misses.
MemoryStore::~MemoryStore() {
  std::vector<std::unique_ptr<Entry>> all;
  all.reserve(entries_.size());
  for (auto next = entries_.begin(); next != entries_.end();) {
    all.push_back(std::move(entries_.extract(next++).value()));
  }
  std::sort(all.begin(), all.end());
}

const StoredValue* MemoryStore::ValueOf(const Entry& entry) const {
  if (entry.change >= 0) {
    const auto& value = changes_[static_cast<std::size_t>(entry.change)].value;
    return value.has_value() ? &*value : nullptr;
  }
  return entry.has_value ? &entry.value : nullptr;
}

bool MemoryStore::IsExpired(const Entry& entry) const {
  if (spec_.kind == StoreKind::kWindow) return FromOrdered(entry.key) < oldest_;
  return has_times_ && ValueOf(entry)->timestamp < oldest_ && !MayBeJoined(entry);
}

bool MemoryStore::MayBeJoined(const Entry& session) const {
  if (spec_.kind != StoreKind::kSession) return false;
  const SessionKey here = ToSessionKey(session.key);
  const int64_t latest = here.end + 2 * absl::ToInt64Milliseconds(spec_.size);
  for (auto next = in_order().upper_bound(&session); next != in_order().end(); ++next) {
    const SessionKey there = ToSessionKey((*next)->key);
    if (there.key != here.key) break;
    if (ValueOf(**next) != nullptr) return there.start <= latest && there.end >= oldest_;
  }
  return false;
}

int64_t MemoryStore::oldest() const {
  return by_time_.empty() ? oldest_ : std::min(oldest_, by_time_.begin()->first);
}

MemoryStore::Entry* MemoryStore::Find(std::string_view key) {
  if (last_ != nullptr && last_->key == key) return last_;
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  return last_ = found->get();
}

MemoryStore::Entry* MemoryStore::FindOrAdd(std::string_view key) {
  if (Entry* const found = Find(key)) return found;
  MutexLock lock(&mutex_);
  return last_ = Add(std::string(key));
}

MemoryStore::Entry* MemoryStore::Add(std::string key) {
  Entry* const entry = entries_.insert(std::make_unique<Entry>(Entry{std::move(key)})).first->get();
  for (const auto& index : indexes_) {
    if (index != nullptr) index->insert(entry);
  }
  return entry;
}

const MemoryStore::Index& MemoryStore::IndexFor(const KeyRange& range) const {
  using Order = KeyRange::Order;
  const bool is_own = spec_.kind == StoreKind::kWindow && range.order == Order::kTimeThenKey;
  const Order order = is_own ? Order::kBytes : range.order;
  std::unique_ptr<Index>& index = indexes_[static_cast<std::size_t>(order)];
  if (index != nullptr) return *index;
  index = std::make_unique<Index>(Less{{}, {spec_.kind, order, range.window_bytes}});
  // Sort first, because inserting in hash order causes a cache miss for most comparisons.
  const Less less = index->key_comp();
  std::vector<std::pair<SortKey, Entry*>> sorted;
  sorted.reserve(entries_.size());
  for (const auto& entry : entries_) sorted.emplace_back(less.SortKeyOf(entry.get()), entry.get());
  std::sort(sorted.begin(), sorted.end());
  for (const auto& each : sorted) index->insert(index->end(), each.second);
  return *index;
}

void MemoryStore::Remove(Entry* entry) {
  for (const auto& index : indexes_) {
    if (index != nullptr) index->erase(entry);
  }
  last_ = nullptr;
  entries_.erase(entries_.find(std::string_view(entry->key)));
}

void MemoryStore::AddTime(Entry* entry) {
  if (!has_times_) return;
  const StoredValue* const value = ValueOf(*entry);
  if (value == nullptr) return;
  by_time_.insert({value->timestamp, entry});
  expired_ = std::min(expired_, value->timestamp);
}

void MemoryStore::RemoveTime(Entry* entry) {
  if (!has_times_) return;
  if (const StoredValue* const value = ValueOf(*entry)) by_time_.erase({value->timestamp, entry});
}

const StoredValue* MemoryStore::Get(std::string_view key) {
  Entry* const entry = Find(key);
  if (entry == nullptr) return nullptr;
  const StoredValue* const value = ValueOf(*entry);
  return value == nullptr || IsExpired(*entry) ? nullptr : value;
}

const StoredValue* MemoryStore::GetByTableKey(std::string_view key) {
  // In a plain table, the table key equals the store key, so skip the conversion and its copy.
  if (spec_.kind == StoreKind::kTable) return Get(key);
  const std::optional<std::string> own = FromTableKey(spec_.kind, key);
  return own.has_value() ? Get(*own) : nullptr;
}

void MemoryStore::Put(std::string_view key, std::optional<std::string> value, int64_t timestamp) {
  const int64_t bytes =
      kRecordBytes + static_cast<int64_t>(key.size() + (value.has_value() ? value->size() : 0));
  changed_bytes_ += bytes;
  largest_change_ = std::max(largest_change_, bytes);
  newest_ = std::max(newest_, timestamp);
  Entry* const entry = FindOrAdd(key);
  RemoveTime(entry);
  if (entry->change < 0) {
    undone_.push_back({.entry = entry, .was_unchanged = true});
    entry->change = static_cast<int32_t>(changes_.size());
    changes_.push_back({.entry = entry});
  } else {
    auto& before = changes_[static_cast<std::size_t>(entry->change)].value;
    // Only the last change of a key is written to the changelog.
    changed_bytes_ -=
        kRecordBytes +
        static_cast<int64_t>(key.size() + (before.has_value() ? before->bytes.size() : 0));
    undone_.push_back({.entry = entry, .value = std::exchange(before, std::nullopt)});
  }
  if (value.has_value()) {
    changes_[static_cast<std::size_t>(entry->change)].value =
        StoredValue{*std::move(value), timestamp};
  }
  AddTime(entry);
}

// `visit` may add entries and change values during the scan. The current entry remains valid,
// because entries are never removed while an input record is being processed.
void MemoryStore::Scan(const KeyRange& range, Visitor visit) {
  const Index& index = *[&] {
    MutexLock lock(&mutex_);
    return &IndexFor(range);
  }();
  for (auto next = index.lower_bound(range.from); next != index.end(); ++next) {
    const Entry* const entry = *next;
    if (range.until.has_value() && !index.key_comp()(entry, *range.until)) return;
    const StoredValue* const value = ValueOf(*entry);
    if (value == nullptr || IsExpired(*entry)) continue;
    const std::size_t size = index.size();
    if (!visit(entry->key, StoredValue(*value))) return;
    if (index.size() != size) next = index.find(entry);
  }
}

void MemoryStore::ScanTimes(int64_t from, int64_t until, Visitor visit) {
  const Entry least;
  for (auto next = by_time_.lower_bound({from, &least});
       next != by_time_.end() && next->first <= until;) {
    const EarlierTime::Timed timed = *next;
    if (!visit(timed.second->key, StoredValue(*ValueOf(*timed.second)))) return;
    next = by_time_.upper_bound(timed);
  }
}

void MemoryStore::SetTime(int64_t time) {
  if (spec_.retention == absl::InfiniteDuration()) return;
  oldest_ = time - absl::ToInt64Milliseconds(spec_.retention);
}

void MemoryStore::Keep() {
  undone_.clear();
  kept_bytes_ = changed_bytes_;
  largest_change_ = 0;
}

void MemoryStore::Undo() {
  for (; !undone_.empty(); undone_.pop_back()) {
    UndoEntry& undone = undone_.back();
    Entry* const entry = undone.entry;
    RemoveTime(entry);
    if (undone.was_unchanged) {
      // Changes are undone in reverse order, so this entry's change is the last one in changes_.
      changes_.pop_back();
      entry->change = -1;
    } else {
      changes_[static_cast<std::size_t>(entry->change)].value = std::move(undone.value);
    }
    AddTime(entry);
    if (entry->change >= 0 || entry->has_value) continue;
    MutexLock lock(&mutex_);
    Remove(entry);
  }
  changed_bytes_ = kept_bytes_;
  largest_change_ = 0;
}

void MemoryStore::AppendChanges(const Topic& changelog, int32_t partition, RecordSink sink) const {
  for (const Change& change : changes_) {
    ProducerRecord record;
    const std::string key = ToChangelogKey(spec_.kind, change.entry->key);
    record.key = key;
    record.partition = partition;
    if (change.value.has_value()) {
      record.value = change.value->bytes;
      record.timestamp = absl::FromUnixMillis(change.value->timestamp);
    }
    sink(changelog, record);
  }
}

void MemoryStore::Committed() {
  MutexLock lock(&mutex_);
  for (Change& change : changes_) {
    Entry* const entry = change.entry;
    entry->change = -1;
    entry->has_value = change.value.has_value();
    if (entry->has_value) {
      entry->value = *std::move(change.value);
    } else {
      Remove(entry);
    }
  }
  changes_.clear();
  changed_bytes_ = kept_bytes_ = 0;
  RemoveExpired();
}

void MemoryStore::RemoveExpired() {
  if (spec_.kind == StoreKind::kWindow) {
    while (!in_order().empty() && FromOrdered((*in_order().begin())->key) < oldest_) {
      Remove(*in_order().begin());
    }
  }
  std::vector<Entry*> expired;
  Entry least;
  for (auto next = by_time_.lower_bound({expired_, &least});
       next != by_time_.end() && next->first < oldest_; ++next) {
    expired.push_back(const_cast<Entry*>(next->second));
  }
  expired_ = std::max(expired_, oldest_);
  for (Entry* const entry : expired) {
    if (spec_.kind == StoreKind::kSession) RemoveBefore(entry);
    if (MayBeJoined(*entry)) continue;
    RemoveTime(entry);
    Remove(entry);
  }
}

// Removes the preceding session of the same key, if there is one. That session had already expired,
// and was kept only because a late record could merge it with `session`, which has now expired too.
void MemoryStore::RemoveBefore(Entry* session) {
  const auto at = in_order().find(session);
  if (at == in_order().begin()) return;
  Entry* const before = *std::prev(at);
  if (ToSessionKey(before->key).key != ToSessionKey(session->key).key) return;
  RemoveTime(before);
  Remove(before);
}

absl::Status MemoryStore::Restore(absl::Span<const RecordView> records) {
  MutexLock lock(&mutex_);
  for (const RecordView& record : records) {
    // Skip records without a key, which the topic of a global table may contain.
    if (!record.has_key()) continue;
    std::optional<std::string> key = FromChangelogKey(spec_.kind, record.key());
    if (!key.has_value()) {
      return internal::Corrupt(
          fmt::format("{}-{} offset {}", record.topic(), record.partition(), record.offset()),
          "the record's key is too short for this state store's changelog, or contains invalid "
          "timestamps");
    }
    if (spec_.kind == StoreKind::kJoin || spec_.kind == StoreKind::kHeldRecords) {
      const auto number =
          Serde<int32_t>::Deserialize(std::string_view(*key).substr(key->size() - 4));
      next_number_ = std::max(next_number_, int64_t{*number} + 1);
    }
    const auto known = entries_.find(std::string_view(*key));
    Entry* entry = known == entries_.end() ? nullptr : known->get();
    if (entry != nullptr) RemoveTime(entry);
    if (record.is_tombstone()) {
      if (entry != nullptr) Remove(entry);
      continue;
    }
    if (entry == nullptr) entry = Add(*std::move(key));
    entry->value = {std::string(record.value()), TimeOf(spec_.kind, entry->key, record)};
    entry->has_value = true;
    newest_ = std::max(newest_, entry->value.timestamp);
    AddTime(entry);
  }
  return absl::OkStatus();
}

absl::Status MemoryStore::Restore(Consumer* changelog) {
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(changelog->Poll(absl::ZeroDuration(), &records));
    EVENTLOG_RETURN_IF_ERROR(Restore(absl::MakeConstSpan(records.begin(), records.size())));
  } while (!records.caught_up());
  return absl::OkStatus();
}

const StoredValue* MemoryStore::Peek(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() || !(*found)->has_value ? nullptr : &(*found)->value;
}

std::optional<std::string> MemoryStore::View(std::string_view table_key) const {
  const auto key = FromTableKey(spec_.kind, table_key);
  if (!key.has_value()) return std::nullopt;
  MutexLock lock(&mutex_);
  const StoredValue* const value = Peek(*key);
  return value == nullptr ? std::nullopt : std::optional(value->bytes);
}

StoreView::Entries MemoryStore::Copy() const {
  StoreView::Entries copy;
  MutexLock lock(&mutex_);
  copy.reserve(entries_.size());
  for (const auto& entry : entries_) {
    if (entry->has_value) copy.emplace_back(ToTableKey(spec_.kind, entry->key), entry->value.bytes);
  }
  return copy;
}

StoreView::Entries MemoryStore::Copy(const KeyRange& range, std::size_t limit) const {
  StoreView::Entries copy;
  MutexLock lock(&mutex_);
  const Index& index = IndexFor(range);
  for (auto next = index.lower_bound(range.from); next != index.end() && copy.size() < limit;
       ++next) {
    const Entry* const entry = *next;
    if (range.until.has_value() && !index.key_comp()(entry, *range.until)) break;
    if (entry->has_value) copy.emplace_back(ToTableKey(spec_.kind, entry->key), entry->value.bytes);
  }
  return copy;
}

}  // namespace eventlog::inline v1::streams_internal
