#include "engine/keys/key_search.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "base/error.h"
#include "engine/append/partitioner.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "partition/append_wait.h"
#include "partition/external_writes.h"
#include "segment/segment.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status AwaitKey(Journal* journal, const std::shared_ptr<Partition>& partition,
                      uint64_t hash) {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const NewestWithKey newest,
        partition->keys()->FindInMemory(hash, std::numeric_limits<int64_t>::max()));
    if (newest.found.offset < partition->high_watermark()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(AwaitPendingAppends(journal, partition));
  }
}

// Whether retention.bytes can have removed the partition's previous segment.
bool IsAtSizeLimit(const Partition& partition, const TopicConfig& config) {
  if (config.retention_bytes == kUnlimited) return false;
  int64_t bytes = 0;
  for (const auto& segment : partition.segments()) bytes += segment->end_position();
  return bytes >= config.retention_bytes - config.segment_bytes;
}

// Retention uses the time of the append, which is not stored. The record's timestamp approximates
// it, but may be backdated, so the record's segment must be old enough too.
bool IsPastRetention(const TopicState& topic, int32_t partition, const KeyedRecord& record) {
  const int64_t retention_ms = topic.config().retention_ms;
  const LogMoment now = topic.engine()->log_time().Now();
  if (retention_ms == kUnlimited || record.timestamp_ms() > now.wall_ms - retention_ms)
    return false;
  std::shared_ptr<Segment> containing;
  for (const auto& segment : topic.partition(partition)->segments()) {
    if (segment->base_offset() <= record.offset()) containing = segment;
  }
  return containing != nullptr &&
         containing->CreatedMs().value_or(now.log_ms) <= now.log_ms - retention_ms;
}

// Whether records with this timestamp or a later one may have been deleted from the partition.
// Their timestamps are unknown, so this assumes that they were not later than the oldest remaining
// batch.
absl::StatusOr<bool> MayHaveDeletedSince(Partition* partition, int64_t timestamp_ms) {
  const int64_t log_start = partition->log_start_offset();
  if (log_start == 0) return false;
  if (log_start >= partition->high_watermark()) return true;
  FetchCursor cursor;
  std::vector<StoredBatch> oldest;
  const absl::Status read = partition->Read(log_start, /*max_bytes=*/1, &cursor, &oldest);
  if (ReasonOf(read) == ErrorReason::kBelowLogStart) return true;
  EVENTLOG_RETURN_IF_ERROR(read);
  return oldest.empty() || oldest.front().header.max_timestamp_ms >= timestamp_ms;
}

bool HaveSameValue(const KeyedRecord& a, const KeyedRecord& b) {
  return !a.is_tombstone() && !b.is_tombstone() &&
         std::string_view(a.record.value, a.record.value_size) ==
             std::string_view(b.record.value, b.record.value_size);
}

}  // namespace

KeySearch::KeySearch(const TopicState& topic, std::string_view key, int32_t target, bool is_named)
    : topic_(topic), key_(key), count_(static_cast<int32_t>(topic.partitions().size())) {
  const int32_t hash = count_ == 1 ? 0 : PartitioningHash(key);
  sources_.push_back({hash % count_, count_});
  if (count_ == 1) return;
  // With key.index, the only possible earlier partition count is 1: the index can be enabled only
  // on a new or single-partition topic, and no partitions can be added afterwards.
  const int32_t max_former_count = topic.key_decides_partition() ? 1 : count_ - 1;
  const bool is_elsewhere = target != kAnyPartition && target != home();
  KeyPlacement* const placement = topic.key_placement();
  const bool is_independent =
      is_named && !topic.key_decides_partition() && !placement->has_history();
  if (!is_independent &&
      (is_elsewhere || placement->MayHaveDisplacedKeys(count_, max_former_count))) {
    AddFormerPartitions(hash, max_former_count);
  }
  if (is_elsewhere && FindSource(target) == nullptr) {
    sources_ = {{target, count_}};
  } else if (!is_named && topic.accepts_misplaced_keys()) {
    AddPartitionsWithMisplacedRecords();
  }
}

// Also adds a partition that cannot be read, so that the search reports the error.
void KeySearch::AddPartitionsWithMisplacedRecords() {
  std::vector<bool> is_source(static_cast<std::size_t>(count_));
  for (const Source& source : sources_) {
    is_source[static_cast<std::size_t>(source.partition)] = true;
  }
  for (int32_t partition = 0; partition < count_; ++partition) {
    if (is_source[static_cast<std::size_t>(partition)]) continue;
    KeyLookup lookup = LookupIn(partition);
    const auto newest = lookup.FindNewest();
    if (!newest.ok() || newest->has_value() || lookup.met_open() ||
        !topic_.partition(partition)->external().CheckReadable().ok()) {
      sources_.push_back({partition, 0});
    } else {
      without_key_.push_back({partition, lookup.seen_end(), lookup.hash()});
    }
  }
}

void KeySearch::AddFormerPartitions(int32_t hash, int32_t max_former_count) {
  std::vector<bool> is_source(static_cast<std::size_t>(count_));
  is_source[static_cast<std::size_t>(home())] = true;
  for (int32_t count = max_former_count; count > 0; --count) {
    const auto index = static_cast<std::size_t>(hash % count);
    if (!is_source[index]) sources_.push_back({hash % count, count});
    is_source[index] = true;
  }
}

bool KeySearch::IsMisplaced(int32_t partition) const {
  return partition != home() &&
         (FindSource(partition)->max_count == 0 || !topic_.key_placement()->has_history());
}

const KeySearch::Source* KeySearch::FindSource(int32_t partition) const {
  for (const Source& source : sources_) {
    if (source.partition == partition) return &source;
  }
  return nullptr;
}

KeyLookup KeySearch::LookupIn(int32_t partition) const {
  return {topic_.partition(partition).get(), key_};
}

absl::Status KeySearch::VisitIn(int32_t partition, int64_t from,
                                absl::FunctionRef<void(const KeyedRecord&)> visit) const {
  KeyLookup lookup = LookupIn(partition);
  EVENTLOG_RETURN_IF_ERROR(lookup.VisitAll(from, visit));
  if (lookup.met_open()) open_in_ = topic_.partition(partition).get();
  return absl::OkStatus();
}

absl::Status KeySearch::AwaitAppended() const {
  for (const Source& source : sources_) {
    EVENTLOG_RETURN_IF_ERROR(AwaitKey(topic_.engine()->journal(),
                                      topic_.partition(source.partition),
                                      LookupIn(source.partition).hash()));
  }
  for (const Searched& searched : without_key_) {
    EVENTLOG_RETURN_IF_ERROR(
        AwaitKey(topic_.engine()->journal(), topic_.partition(searched.partition), searched.hash));
  }
  return absl::OkStatus();
}

absl::StatusOr<KeySearch::FoundList> KeySearch::FindNewestOfEach(
    std::vector<AppendCondition>* unchanged) const {
  FoundList found;
  for (const Source& source : sources_) {
    Partition* const partition = topic_.partition(source.partition).get();
    if (source.partition != home()) EVENTLOG_RETURN_IF_ERROR(partition->external().CheckReadable());
    KeyLookup lookup(partition, key_);
    EVENTLOG_ASSIGN_OR_RETURN(std::optional<KeyedRecord> newest, lookup.FindNewest());
    if (newest.has_value()) found.push_back({source.partition, *std::move(newest)});
    if (lookup.met_open()) open_in_ = partition;
    if (unchanged == nullptr) continue;
    unchanged->push_back({.partition = partition,
                          .unchanged_from = lookup.seen_end(),
                          .key_hash = lookup.hash(),
                          .topic_partitions = &topic_.partitions(),
                          .partition_count = static_cast<std::size_t>(count_)});
  }
  if (unchanged == nullptr) return found;
  for (const Searched& searched : without_key_) {
    unchanged->push_back({.partition = topic_.partition(searched.partition).get(),
                          .unchanged_from = searched.end,
                          .key_hash = searched.hash});
  }
  return found;
}

absl::StatusOr<std::optional<KeySearch::Found>> KeySearch::FindNewest(
    std::vector<AppendCondition>* unchanged) const {
  EVENTLOG_ASSIGN_OR_RETURN(FoundList found, FindNewestOfEach(unchanged));
  if (found.empty()) return std::nullopt;
  if (sources_.size() == 1) return std::move(found.front());
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t index, PickNewest(found, /*is_history=*/false));
  Found& newest = found[index];
  EVENTLOG_ASSIGN_OR_RETURN(const bool is_expired, IsExpired(newest.partition, newest.record));
  if (is_expired) return std::nullopt;
  return std::move(newest);
}

absl::StatusOr<bool> KeySearch::IsExpired(int32_t partition, const KeyedRecord& record) const {
  int32_t successor = topic_.key_placement()->FindTrimmedSuccessor(
      PartitioningHash(key_), record.batch.header.leader_epoch, partition, record.offset());
  if (successor < 0 && IsMisplaced(partition)) {
    EVENTLOG_ASSIGN_OR_RETURN(
        const bool is_trimmed,
        MayHaveDeletedSince(topic_.partition(home()).get(), record.timestamp_ms()));
    if (is_trimmed) successor = home();
  }
  if (successor < 0) return false;
  if (record.is_tombstone() || IsPastRetention(topic_, partition, record)) return true;
  // A misplaced record may be the key's only one, so the size of another partition proves nothing.
  if (!IsMisplaced(partition) && IsAtSizeLimit(*topic_.partition(successor), topic_.config())) {
    return true;
  }
  return MakeError(ErrorReason::kAmbiguousKey,
                   fmt::format("cannot look up a key in topic {}: the key has a record at offset "
                               "{} of partition {}, but "
                               "its newer records may have been deleted from partition {}; append "
                               "the key's current value, "
                               "or a tombstone, without expected_version",
                               *topic_.name(), record.offset(), partition, successor));
}

// Returns whether `a` is newer than `b`, by the rules in key_search.h. Returns false if their order
// is unknown.
bool KeySearch::IsNewer(const Found& a, const Found& b) const {
  const auto period = [this](const Found& found) {
    const int32_t epoch = found.record.batch.header.leader_epoch;
    return std::pair(
        epoch, topic_.key_placement()->CountAt(epoch, found.partition, found.record.offset()));
  };
  if (period(a) != period(b)) return period(a) > period(b);
  const auto by_time = a.record.timestamp_ms() <=> b.record.timestamp_ms();
  if (const int32_t count = period(a).second; count > 0) {
    const int32_t home_then = PartitioningHash(key_) % count;
    if (b.partition == home_then) return false;
    if (a.partition == home_then) {
      return IsMisplaced(b.partition) ? std::is_gt(by_time) : std::is_gteq(by_time);
    }
  }
  return std::is_gt(by_time) &&
         FindSource(a.partition)->max_count > FindSource(b.partition)->max_count;
}

absl::StatusOr<std::size_t> KeySearch::PickNewest(absl::Span<const Found> records,
                                                  bool is_history) const {
  std::size_t index = 0;
  for (std::size_t i = 1; i < records.size(); ++i) {
    if (IsNewer(records[i], records[index])) index = i;
  }
  const Found& newest = records[index];
  for (const Found& other : records) {
    const bool are_tombstones = newest.record.is_tombstone() && other.record.is_tombstone();
    if (&other == &newest || are_tombstones || IsNewer(newest, other)) continue;
    const bool is_copy = IsMisplaced(other.partition) && HaveSameValue(newest.record, other.record);
    if (is_copy && !is_history) continue;
    const std::string remedy =
        is_history ? "read the partitions with a consumer, or compact the topic"
                   : fmt::format(
                         "append the key's current value without expected_version, with a "
                         "timestamp after {} ms",
                         std::max(newest.record.timestamp_ms(), other.record.timestamp_ms()));
    return Ambiguous(newest.partition, other.partition,
                     fmt::format("their order is unknown; {}. The key belongs in partition {}; "
                                 "librdkafka clients need partitioner=murmur2_random to select it",
                                 remedy, home()));
  }
  return index;
}

absl::StatusOr<std::set<int64_t>> KeySearch::OffsetsOutside(int32_t partition, int64_t from) const {
  std::set<int64_t> offsets;
  const auto add = [&offsets](const KeyedRecord& record) { offsets.insert(record.offset()); };
  for (const Source& source : sources_) {
    if (source.partition == partition) continue;
    EVENTLOG_RETURN_IF_ERROR(LookupIn(source.partition).VisitAll(from, add));
  }
  return offsets;
}

absl::Status KeySearch::CheckVersionIsUnique(const Found& newest) const {
  const int64_t version = newest.record.offset();
  for (const Source& source : sources_) {
    if (source.partition == newest.partition) continue;
    bool is_shared = false;
    EVENTLOG_RETURN_IF_ERROR(
        LookupIn(source.partition).VisitAll(version, [&](const KeyedRecord& record) {
          is_shared = is_shared || record.offset() == version;
        }));
    if (!is_shared) continue;
    return Ambiguous(newest.partition, source.partition,
                     fmt::format("both have a record at offset {}, so expected_version is "
                                 "ambiguous; append the key's current value once without it",
                                 version));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<KeySearch::Found>> KeySearch::MergeHistories(
    const FoundList& newest) const {
  std::vector<std::vector<Found>> histories;
  for (const Found& each : newest) {
    std::vector<Found>& history = histories.emplace_back();
    EVENTLOG_RETURN_IF_ERROR(VisitIn(each.partition, 0, [&](const KeyedRecord& record) {
      history.push_back({each.partition, record});
    }));
  }
  std::vector<Found> merged;
  for (;;) {
    std::erase_if(histories, [](const auto& history) { return history.empty(); });
    if (histories.empty()) return merged;
    FoundList last;
    for (const auto& history : histories) last.push_back(history.back());
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t index, PickNewest(last, /*is_history=*/true));
    merged.push_back(std::move(last[index]));
    histories[index].pop_back();
  }
}

absl::Status KeySearch::VisitAll(int64_t from,
                                 absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const {
  if (sources_.size() == 1) return VisitStored(from, visit);
  absl::Status status;
  EVENTLOG_RETURN_IF_ERROR(VisitStored(from, [&](int32_t partition, const KeyedRecord& record) {
    const absl::StatusOr<bool> is_expired = IsExpired(partition, record);
    status.Update(is_expired.status());
    if (status.ok() && !*is_expired) visit(partition, record);
  }));
  return status;
}

absl::Status KeySearch::CheckFromIsIn(int32_t partition, int64_t from) const {
  const auto trimmed = std::find_if(sources_.begin(), sources_.end(), [&](const Source& source) {
    return source.partition != partition &&
           topic_.partition(source.partition)->log_start_offset() >= from;
  });
  if (from <= 0 || trimmed == sources_.end()) return absl::OkStatus();
  int64_t last_skipped = -1;
  EVENTLOG_RETURN_IF_ERROR(LookupIn(partition).VisitAll(0, [&](const KeyedRecord& record) {
    if (record.offset() < from) last_skipped = record.offset();
  }));
  if (last_skipped < 0 || last_skipped == from - 1) return absl::OkStatus();
  return MakeError(
      ErrorReason::kAmbiguousKey,
      fmt::format("cannot read the history of a key in topic {}: offset {} does not follow one of "
                  "its records in partition {}, and may refer to deleted records of partition {}; "
                  "read the history from offset 0",
                  *topic_.name(), from, partition, trimmed->partition));
}

absl::Status KeySearch::VisitStored(
    int64_t from, absl::FunctionRef<void(int32_t, const KeyedRecord&)> visit) const {
  FoundList newest;
  if (sources_.size() > 1) {
    EVENTLOG_ASSIGN_OR_RETURN(newest, FindNewestOfEach(nullptr));
  }
  if (newest.size() <= 1) {
    const int32_t partition = newest.empty() ? home() : newest.front().partition;
    if (!newest.empty()) EVENTLOG_RETURN_IF_ERROR(CheckFromIsIn(partition, from));
    return VisitIn(partition, from, [&](const KeyedRecord& record) { visit(partition, record); });
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<Found> merged, MergeHistories(newest));
  auto next = merged.rbegin();
  if (from > 0) {
    const auto precedes = [from](const Found& found) { return found.record.offset() == from - 1; };
    if (std::count_if(merged.begin(), merged.end(), precedes) != 1) {
      return Ambiguous(newest.front().partition, newest.back().partition,
                       fmt::format("the start offset {} does not directly follow exactly one "
                                   "record; read the history from offset 0",
                                   from));
    }
    next = std::next(std::find_if(next, merged.rend(), precedes));
  }
  for (; next != merged.rend(); ++next) visit(next->partition, next->record);
  return absl::OkStatus();
}

bool KeySearch::MayHaveValueOutside(int32_t partition) const {
  // Key lookups never search this partition for the key, so its records cannot hide any others.
  if (FindSource(partition) == nullptr) return false;
  return std::any_of(sources_.begin(), sources_.end(), [&](const Source& source) {
    if (source.partition == partition) return false;
    KeyLookup lookup = LookupIn(source.partition);
    const auto newest = lookup.FindNewest();
    return !newest.ok() || lookup.met_open() || (newest->has_value() && !(*newest)->is_tombstone());
  });
}

absl::Status KeySearch::Ambiguous(int32_t a, int32_t b, std::string_view problem) const {
  return MakeError(ErrorReason::kAmbiguousKey,
                   fmt::format("cannot look up a key in topic {}: it has records in partitions {} "
                               "and {}, and {}",
                               *topic_.name(), a, b, problem));
}

}  // namespace eventlog::inline v1::internal
