#include "group/offset_store.h"

#include <utility>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "group/reservations.h"

namespace eventlog::inline v1::internal {

void OffsetStore::OffsetUpdate::AddTo(Entries* entries) const {
  if (value.has_value()) {
    entries->insert_or_assign(key, *value);
  } else {
    entries->erase(key);
  }
}

void OffsetStore::Start(std::vector<CommittedOffset> offsets, int64_t upto) {
  MutexLock lock(&mutex_);
  entries_.clear();
  idle_since_ms_.clear();
  records_.Start(upto);
  note_changes_.fetch_add(1);
  for (CommittedOffset& offset : offsets) {
    if (offset.idle_since_ms != 0 && !live_.contains(offset.key.group)) {
      idle_since_ms_[offset.key.group] = offset.idle_since_ms;
    }
    if (offset.key.topic == kMembersNote) may_have_members_.store(true);
    entries_.emplace_hint(entries_.end(), std::move(offset.key), std::move(offset.value));
  }
}

void OffsetStore::Apply(const OffsetCommitKey& key, const std::optional<OffsetCommitValue>& value,
                        int64_t record_offset) {
  MutexLock lock(&mutex_);
  if (record_offset < records_.upto()) return;
  NoteUse(key.group);
  if (IsNote(key.topic)) note_changes_.fetch_add(1);
  if (key.topic == kMembersNote) may_have_members_.store(true);
  records_.Add(record_offset, OffsetUpdate{key, value},
               [entries = &entries_](const OffsetUpdate& update) { update.AddTo(entries); });
}

absl::Status OffsetStore::ApplyRecord(std::string_view key, std::optional<std::string_view> value,
                                      int64_t record_offset) {
  EVENTLOG_ASSIGN_OR_RETURN(const OffsetCommitKey decoded_key, DecodeOffsetCommitKey(key));
  std::optional<OffsetCommitValue> decoded;
  if (value.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(decoded, DecodeOffsetCommitValue(*value));
  }
  Apply(decoded_key, decoded, record_offset);
  return absl::OkStatus();
}

void OffsetStore::SkipTo(int64_t upto) {
  MutexLock lock(&mutex_);
  records_.SkipTo(upto,
                  [entries = &entries_](const OffsetUpdate& update) { update.AddTo(entries); });
}

int64_t OffsetStore::upto() const {
  MutexLock lock(&mutex_);
  return records_.upto();
}

// Returns nullopt if the group is in use. The first call that finds it idle records `now_ms`.
std::optional<int64_t> OffsetStore::IdleSince(const std::string& group, int64_t now_ms) {
  if (live_.contains(group)) return std::nullopt;
  return idle_since_ms_.try_emplace(group, now_ms).first->second;
}

void OffsetStore::NoteUse(std::string_view group) {
  if (const auto idle = idle_since_ms_.find(group); idle != idle_since_ms_.end()) {
    idle_since_ms_.erase(idle);
  }
}

int64_t OffsetStore::Snapshot(int64_t now_ms, std::vector<CommittedOffset>* offsets) {
  MutexLock lock(&mutex_);
  offsets->clear();
  offsets->reserve(entries_.size());
  for (const auto& [key, value] : entries_) {
    offsets->push_back({key, value, IdleSince(key.group, now_ms).value_or(0)});
  }
  return records_.upto();
}

OffsetStore::Entries OffsetStore::NewestOf(std::string_view group) const {
  Entries newest;
  for (auto at = entries_.lower_bound({std::string(group), "", 0});
       at != entries_.end() && at->first.group == group; ++at) {
    newest.insert(newest.end(), *at);
  }
  for (const auto& [record_offset, update] : records_.ahead()) {
    if (update.key.group == group) update.AddTo(&newest);
  }
  return newest;
}

std::vector<TopicPartitionOffset> OffsetStore::EntriesOf(std::string_view group, bool notes) const {
  std::vector<TopicPartitionOffset> offsets;
  MutexLock lock(&mutex_);
  for (const auto& [key, value] : NewestOf(group)) {
    if (IsNote(key.topic) != notes) continue;
    offsets.push_back({key.topic, key.partition, value.offset, value.leader_epoch, value.metadata});
  }
  return offsets;
}

std::vector<TopicPartitionOffset> OffsetStore::Committed(std::string_view group) const {
  return EntriesOf(group, /*notes=*/false);
}

std::vector<TopicPartitionOffset> OffsetStore::NotesOf(std::string_view group) const {
  return EntriesOf(group, /*notes=*/true);
}

std::optional<OffsetCommitValue> OffsetStore::Committed(const OffsetCommitKey& key) const {
  MutexLock lock(&mutex_);
  const auto& ahead = records_.ahead();
  for (auto update = ahead.rbegin(); update != ahead.rend(); ++update) {
    if (update->second.key == key) return update->second.value;
  }
  const auto at = entries_.find(key);
  if (at == entries_.end()) return std::nullopt;
  return at->second;
}

std::vector<CommittedOffset> OffsetStore::Select(
    absl::FunctionRef<bool(const OffsetCommitKey&)> is_wanted) const {
  Entries newest;
  MutexLock lock(&mutex_);
  for (const auto& entry : entries_) {
    if (is_wanted(entry.first)) newest.insert(newest.end(), entry);
  }
  for (const auto& [record_offset, update] : records_.ahead()) {
    if (is_wanted(update.key)) update.AddTo(&newest);
  }
  std::vector<CommittedOffset> selected;
  selected.reserve(newest.size());
  for (auto& [key, value] : newest) selected.push_back({key, std::move(value)});
  return selected;
}

std::vector<std::string> OffsetStore::Groups() const {
  std::vector<std::string> groups;
  for (CommittedOffset& each : Select([](const auto& key) { return !IsNote(key.topic); })) {
    if (groups.empty() || groups.back() != each.key.group)
      groups.push_back(std::move(each.key.group));
  }
  return groups;
}

std::vector<CommittedOffset> OffsetStore::CommittedIn(std::string_view topic,
                                                      int32_t partition) const {
  return Select([&](const auto& key) { return key.partition == partition && key.topic == topic; });
}

std::vector<CommittedOffset> OffsetStore::Notes() const {
  return Select([](const auto& key) { return IsNote(key.topic); });
}

absl::Status CheckGroupName(std::string_view group) {
  constexpr std::size_t kMaxBytes = 32'767;  // as in Kafka's protocol
  if (!group.empty() && group.size() <= kMaxBytes) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidOption,
                   group.empty() ? "the name of the group is empty"
                                 : "the name of the group has more than 32,767 bytes");
}

absl::Status OffsetStore::Join(std::string_view group) {
  MutexLock lock(&mutex_);
  return Join(group, /*briefly=*/false);
}

absl::Status OffsetStore::JoinBriefly(std::string_view group) {
  EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(*this, group, Assignor::kExclusive));
  MutexLock lock(&mutex_);
  AwaitBriefMembersLocked(group);
  return Join(group, /*briefly=*/true);
}

void OffsetStore::AwaitBriefMembers(std::string_view group) {
  MutexLock lock(&mutex_);
  AwaitBriefMembersLocked(group);
}

void OffsetStore::AwaitBriefMembersLocked(std::string_view group) {
  for (;;) {
    const auto live = live_.find(group);
    if (live == live_.end() || !live->second) return;
    left_.Wait(&mutex_);
  }
}

absl::Status OffsetStore::Join(std::string_view group, bool briefly) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(group));
  NoteUse(group);
  const auto [live, is_new] = live_.emplace(group, briefly);
  if (is_new) return absl::OkStatus();
  if (live->second) {
    return absl::UnavailableError("the offsets of group " + live->first + " are being altered");
  }
  return MakeError(ErrorReason::kGroupActive,
                   "group " + std::string(group) + " has an open consumer; " +
                       (briefly ? "close it first"
                                : "to share its partitions, all its consumers need "
                                  "Assignor::kUniform"));
}

void OffsetStore::Leave(std::string_view group) {
  MutexLock lock(&mutex_);
  const auto live = live_.find(group);
  if (live == live_.end()) return;
  if (live->second) left_.NotifyAll();
  live_.erase(live);
}

bool OffsetStore::HasBriefMember(std::string_view group) const {
  MutexLock lock(&mutex_);
  const auto live = live_.find(group);
  return live != live_.end() && live->second;
}

bool OffsetStore::IsActive(std::string_view group) const {
  MutexLock lock(&mutex_);
  const auto live = live_.find(group);
  return live != live_.end() && !live->second;
}

std::vector<std::string> OffsetStore::JoinIdle(int64_t since_ms, int64_t now_ms) {
  std::vector<std::string> joined;
  MutexLock lock(&mutex_);
  for (const auto& [key, value] : entries_) {
    const auto idle_since_ms = IdleSince(key.group, now_ms);
    if (!idle_since_ms.has_value() || *idle_since_ms > since_ms) continue;
    live_.emplace(key.group, true);
    joined.push_back(key.group);
  }
  return joined;
}

void OffsetStore::NoteUseBy(std::string_view group) {
  MutexLock lock(&mutex_);
  AwaitBriefMembersLocked(group);
  NoteUse(group);
}

void OffsetStore::NoteUseOfAll() {
  MutexLock lock(&mutex_);
  idle_since_ms_.clear();
}

}  // namespace eventlog::inline v1::internal
