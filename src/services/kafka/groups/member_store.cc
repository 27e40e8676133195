#include "kafka/groups/member_store.h"

#include <optional>
#include <utility>

#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "engine/topics/topic_state.h"
#include "format/leader_epoch.h"
#include "format/offset_commit.h"
#include "group/holds.h"

namespace eventlog::inline v1::kafka {

using internal::kMemberNote;
using internal::kMembersNote;

MemberStore::MemberStore(internal::Engine* engine, net::Loop* loop, Encode encode)
    : engine_(engine),
      loop_(loop),
      is_enabled_(!engine->options().memory && engine->role().get() != internal::Role::kReader),
      encode_(std::move(encode)) {}

std::map<std::string, MemberNotes> MemberStore::Load() const {
  std::map<std::string, MemberNotes> groups;
  const auto offsets = engine_->topics().Find(internal::kConsumerOffsetsTopic);
  if (!is_enabled_ || !offsets.ok()) return groups;
  const int32_t history = internal::EpochBlockStart((*offsets)->partition(0)->leader_epoch());
  for (internal::CommittedOffset& note : engine_->offsets()->Notes()) {
    const auto& [group, name, partition] = note.key;
    // After a restore, the members' positions may refer to records that this log never had.
    const bool is_current = internal::EpochBlockStart(note.value.leader_epoch) == history;
    if (name == kMembersNote && is_current) groups[group].group = std::move(note.value.metadata);
    if (!name.starts_with(kMemberNote)) continue;
    groups[group].members[name.substr(kMemberNote.size())] = std::move(note.value.metadata);
  }
  return groups;
}

void MemberStore::NoteChange(const std::string& group) {
  if (!is_enabled_) return;
  const bool is_first = changed_.empty() && writing_.empty();
  changed_.try_emplace(group);
  if (is_first) next_write_ = loop_->After(absl::ZeroDuration(), [this] { WriteChanged(); });
}

void MemberStore::Hold(const std::string& group, Exchange* exchange) {
  using Reply = net::FrameServer::Reply;
  if (!is_enabled_) return;
  exchange->ChangeReply([&](Reply reply) -> Reply {
    return [this, group, reply = std::move(reply)](std::optional<net::Answer> answer) mutable {
      Responses& held = changed_.contains(group) ? changed_ : writing_;
      if (!held.contains(group)) return reply(std::move(answer));
      held[group].emplace_back(
          [send = std::move(reply), due = std::move(answer)]() mutable { send(std::move(due)); });
    };
  });
}

void MemberStore::WriteChanged() {
  writing_ = std::exchange(changed_, {});
  std::map<std::string, MemberNotes> groups;
  for (const auto& [group, responses] : writing_) groups[group] = encode_(group);
  loop_->RunBlocking([this, groups = std::move(groups)] {
    for (const auto& [group, notes] : groups) Write(group, notes);
    loop_->Post([this] {
      Responses due = std::exchange(writing_, {});
      if (!changed_.empty()) WriteChanged();
      for (auto& [group, responses] : due) {
        for (net::Loop::Task& send : responses) send();
      }
    });
  });
}

void MemberStore::Write(const std::string& group, const MemberNotes& notes) const {
  const internal::Call call(engine_);
  if (!call.status().ok()) return;
  std::map<std::string, std::string_view> wanted;
  if (!notes.members.empty()) wanted.emplace(kMembersNote, notes.group);
  for (const auto& [id, member] : notes.members) wanted[std::string(kMemberNote) + id] = member;
  std::vector<TopicPartitionOffset> changes;
  for (const TopicPartitionOffset& stored : engine_->offsets()->NotesOf(group)) {
    if (stored.topic != kMembersNote && !stored.topic.starts_with(kMemberNote)) continue;
    const auto found = wanted.find(stored.topic);
    if (found == wanted.end()) {
      changes.push_back({.topic = stored.topic, .offset = internal::kDeletesNote});
    } else if (found->second == stored.metadata) {
      wanted.erase(found);
    }
  }
  for (const auto& [name, bytes] : wanted) {
    changes.push_back({.topic = name, .metadata = std::string(bytes)});
  }
  if (changes.empty() || engine_->groups()->ChangeNotes(group, changes).ok()) return;
  // A restart must not revive an earlier generation.
  if (!notes.members.empty()) Write(group, {});
}

}  // namespace eventlog::inline v1::kafka
