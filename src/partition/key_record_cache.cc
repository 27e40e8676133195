#include "partition/key_record_cache.h"

#include <bit>
#include <utility>

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kTypicalEntryBytes = 256;
// An entry may use at most 1/kLargestPart of a shard. A larger one would evict too many others.
constexpr std::size_t kLargestPart = 8;

std::size_t BytesOf(const KeyRecordCache::EntryPtr& entry) {
  return entry == nullptr ? 0 : sizeof *entry + entry->record.size();
}

std::size_t SlotIndexOf(const KeyHash& key, std::size_t places) { return key.hash & (places - 1); }

}  // namespace

KeyRecordCache::EntryPtr KeyRecordCache::Find(const KeyHash& key, uint64_t version) {
  Shard& shard = ShardOf(key);
  MutexLock lock(&shard.mutex);
  if (shard.entries.empty()) return nullptr;
  const EntryPtr& entry = shard.entries[SlotIndexOf(key, shard.entries.size())];
  return entry != nullptr && entry->key == key && entry->version == version ? entry : nullptr;
}

void KeyRecordCache::Add(Entry entry) {
  const auto added = std::make_shared<const Entry>(std::move(entry));
  if (BytesOf(added) > shard_bytes_ / kLargestPart) return;
  Shard& shard = ShardOf(added->key);
  MutexLock lock(&shard.mutex);
  if (shard.entries.empty()) shard.entries.resize(std::bit_ceil(shard_bytes_ / kTypicalEntryBytes));
  Put(added, SlotIndexOf(added->key, shard.entries.size()), &shard);
  while (shard.bytes > shard_bytes_) {
    Put(nullptr, shard.next, &shard);
    shard.next = (shard.next + 1) % shard.entries.size();
  }
}

void KeyRecordCache::Put(EntryPtr entry, std::size_t place, Shard* shard) {
  shard->bytes += BytesOf(entry);
  shard->bytes -= BytesOf(shard->entries[place]);
  shard->entries[place] = std::move(entry);
}

}  // namespace eventlog::inline v1::internal
