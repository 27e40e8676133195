#include "engine/keys/expectations.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "engine/keys/key_search.h"
#include "engine/keys/version_collisions.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "partition/append_wait.h"
#include "partition/key_lookup.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status Conflict(const Partition& partition, std::string_view what, int64_t actual,
                      std::size_t element) {
  const PartitionName& name = partition.name();
  absl::Status conflict = MakeError(
      ErrorReason::kConflict, fmt::format("{}-{}: {}", name.topic, name.identity.partition, what));
  return WithFailedIndex(WithActualOffset(std::move(conflict), actual), element);
}

std::string VersionText(int64_t version) {
  if (version == kNoRecord) return "no record";
  return version == kNoValue ? "no value" : fmt::format("version {}", version);
}

// Returns the index of the key's last record, which becomes its version, or -1.
int64_t LastIndexOf(BytesView key, absl::Span<const ProducerRecord> records) {
  const auto last = std::find_if(records.rbegin(), records.rend(), [key](const auto& record) {
    return !record.key.is_null() && record.key.view() == key.view();
  });
  return records.rend() - last - 1;
}

}  // namespace

void Expectations::AddRecord(const TopicState& topic, int32_t partition,
                             absl::Span<const ProducerRecord> records, std::size_t position,
                             std::size_t element) {
  const ProducerRecord& record = records[position];
  if (record.expected_version != kAnyOffset) {
    versions_.push_back({.topic = &topic,
                         .partition = partition,
                         .is_named = record.partition != kAnyPartition,
                         .key = record.key,
                         .expected = record.expected_version,
                         .element = element,
                         .records = records});
  }
  if (record.expected_offset != kAnyOffset) {
    ends_.push_back({topic.partition(partition),
                     record.expected_offset - static_cast<int64_t>(position), element});
  }
}

absl::StatusOr<std::vector<AppendCondition>> Expectations::Conditions() const {
  std::vector<AppendCondition> conditions;
  conditions.reserve(versions_.size() + ends_.size());
  for (bool is_checked = false; !is_checked;) {
    conditions.clear();
    EVENTLOG_ASSIGN_OR_RETURN(is_checked, CheckVersions(&conditions));
  }
  for (const End& end : ends_) {
    EVENTLOG_ASSIGN_OR_RETURN(conditions.emplace_back(), Check(end));
  }
  if (managed_.topic != nullptr) EVENTLOG_RETURN_IF_ERROR(AddManaged(&conditions));
  return conditions;
}

absl::Status Expectations::AddManaged(std::vector<AppendCondition>* conditions) const {
  Partition* const partition = managed_.topic->partition(0).get();
  EVENTLOG_RETURN_IF_ERROR(partition->keys()->FindInMemory(0, kMaxOffset));  // loads the key table
  const int64_t from = std::max<int64_t>(managed_.condition->from, 0);
  for (const absl::Span<const uint64_t> hashes : managed_.condition->selectors) {
    conditions->push_back(hashes.empty() ? AppendCondition{.partition = partition, .log_end = from}
                                         : AppendCondition{.partition = partition,
                                                           .unchanged_from = from,
                                                           .key_hash = hashes.front(),
                                                           .other_hashes = hashes.subspan(1)});
  }
  return absl::OkStatus();
}

absl::Status Expectations::ManagedConflict() const {
  const std::shared_ptr<Partition>& partition = managed_.topic->partition(0);
  EVENTLOG_RETURN_IF_ERROR(AwaitPendingAppends(journal_, partition));
  return Conflict(*partition, "a selected record may have been appended concurrently",
                  partition->high_watermark(), managed_.element);
}

absl::Status Expectations::AppendAsExpected(
    absl::FunctionRef<absl::Status(absl::Span<const AppendCondition>)> append) const {
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<AppendCondition> conditions, Conditions());
    absl::Status appended = append(conditions);
    if (!absl::IsAborted(appended)) return appended;
    if (managed_.topic != nullptr) return ManagedConflict();
  }
}

absl::StatusOr<bool> Expectations::CheckVersions(std::vector<AppendCondition>* conditions) const {
  for (const Version& version : versions_) {
    const KeySearch search(*version.topic, version.key.view(), version.partition,
                           IsIndependent(version));
    const absl::Status checked = Check(version, search, conditions);
    // The remedy for kAmbiguousKey is an unconditional append, which must get a unique version too.
    if (!checked.ok() && ReasonOf(checked) != ErrorReason::kAmbiguousKey) return checked;
    EVENTLOG_ASSIGN_OR_RETURN(const bool has_skipped, SkipCollisions(version, search, conditions));
    EVENTLOG_RETURN_IF_ERROR(checked);
    if (has_skipped) return false;
  }
  return true;
}

// A version that the named partition cannot explain may be one that Topic::Latest has found in
// another partition. Checking only the named one would make the caller retry forever.
bool Expectations::IsIndependent(const Version& version) {
  if (!version.is_named || version.expected < 0 || !version.topic->accepts_misplaced_keys()) {
    return version.is_named;
  }
  const auto newest =
      KeyLookup(version.topic->partition(version.partition).get(), version.key.view()).FindNewest();
  return !newest.ok() || newest->has_value();
}

absl::StatusOr<bool> Expectations::SkipCollisions(const Version& version, const KeySearch& search,
                                                  std::vector<AppendCondition>* conditions) const {
  // A call with an expected_offset has chosen its offsets itself.
  if (!search.has_other_partitions() || !ends_.empty()) return false;
  const TopicState& topic = *version.topic;
  if (version.parts == nullptr) {
    return SkipCollidingOffsets(topic, search, version.partition,
                                LastIndexOf(version.key, version.records), conditions);
  }
  for (const WritePart& part : *version.parts) {
    const PartitionName& name = part.partition->name();
    const int64_t position =
        name.topic_id == topic.id() ? LastIndexOf(version.key, part.records) : -1;
    if (position < 0) continue;
    return SkipCollidingOffsets(topic, search, name.identity.partition, position, conditions);
  }
  return false;
}

absl::Status Expectations::Check(const Version& version, const KeySearch& search,
                                 std::vector<AppendCondition>* conditions) {
  EVENTLOG_RETURN_IF_ERROR(search.AwaitAppended());
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<KeySearch::Found> newest,
                            search.FindNewest(conditions));
  const int64_t actual = newest.has_value() ? newest->record.offset() : kNoValue;
  if (search.open_in() != nullptr) {  // its commit would change the version retroactively
    return Conflict(*search.open_in(),
                    "an open transaction of a Kafka client has written the key; retry after it "
                    "has ended",
                    actual, version.element);
  }
  if (newest.has_value() && actual == version.expected) return search.CheckVersionIsUnique(*newest);
  const bool is_met = newest.has_value()
                          ? version.expected == kNoValue && newest->record.is_tombstone()
                          : version.expected == kNoValue || version.expected == kNoRecord;
  if (is_met) return absl::OkStatus();
  return Conflict(*version.topic->partition(newest.has_value() ? newest->partition : search.home()),
                  fmt::format("the key has {}, but the append expected {}", VersionText(actual),
                              VersionText(version.expected)),
                  actual, version.element);
}

absl::StatusOr<AppendCondition> Expectations::Check(const End& end) const {
  for (;;) {
    const int64_t log_end = end.partition->AppendedSoFar().end_offset;
    if (log_end == end.expected) {
      AppendCondition condition;
      condition.partition = end.partition.get();
      condition.log_end = log_end;
      return condition;
    }
    const int64_t visible_end = end.partition->high_watermark();
    if (end.expected < visible_end || end.expected > log_end) {
      return Conflict(*end.partition,
                      fmt::format("expected_offset conflict: the next offset is {}, not {}",
                                  log_end, end.expected),
                      log_end, end.element);
    }
    EVENTLOG_RETURN_IF_ERROR(AwaitPendingAppends(journal_, end.partition));
  }
}

}  // namespace eventlog::inline v1::internal
