#include "remote/server/group_notes.h"

#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "engine/offsets/reservation_expiry.h"
#include "fmt/format.h"
#include "group/holds.h"
#include "group/reservations.h"

namespace eventlog::inline v1::remote {

GroupNotes::GroupNotes(internal::Engine* engine, SessionId session, const Open& open)
    : engine_(engine),
      topic_(fmt::format("{}{:x}", internal::kRemoteNote, open.client)),
      session_(fmt::format("__:session:{:x}", session)),
      timeout_ms_(absl::ToInt64Milliseconds(open.session_timeout)) {}

void GroupNotes::Store(const std::string& group, bool is_exclusive, int64_t offset) {
  const internal::Call call(engine_);
  if (!call.status().ok()) return;
  const TopicPartitionOffset note = {topic_, is_exclusive ? 1 : 0, offset, -1, session_};
  engine_->groups()->ChangeNotes(group, {&note, 1}).IgnoreError();
}

void GroupNotes::Add(const std::string& group, bool is_exclusive) {
  if (group.empty() || counts_[{group, is_exclusive}]++ > 0) return;
  if (!has_joined_) has_joined_ = engine_->offsets()->Join(session_).ok();
  Store(group, is_exclusive, timeout_ms_);
}

void GroupNotes::Remove(const std::string& group, bool is_exclusive) {
  const auto count = counts_.find({group, is_exclusive});
  if (count == counts_.end() || --count->second > 0) return;
  counts_.erase(count);
  Store(group, is_exclusive, internal::kDeletesNote);
}

bool GroupNotes::IsReserved(const std::string& group, bool is_exclusive) const {
  const auto note = engine_->offsets()->Committed({group, topic_, is_exclusive ? 1 : 0});
  return note.has_value() && !engine_->offsets()->IsActive(note->metadata);
}

void GroupNotes::EndReservations() {
  const internal::Call call(engine_);
  if (!call.status().ok()) return;
  std::vector<internal::CommittedOffset> notes = internal::Reservations(*engine_->offsets());
  std::erase_if(notes, [this](const auto& note) { return note.key.topic != topic_; });
  if (has_joined_ || !notes.empty()) internal::EndReservations(engine_, notes);
}

void GroupNotes::Reserve() {
  if (std::exchange(has_joined_, false)) engine_->offsets()->Leave(session_);
}

}  // namespace eventlog::inline v1::remote
