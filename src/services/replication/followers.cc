#include "replication/followers.h"

#include <algorithm>
#include <vector>

namespace eventlog::inline v1::internal {
namespace {

constexpr int kMaxBackoffLeases = 6;

}  // namespace

void Followers::Begin(const ReplicaProtocol& protocol, absl::Duration now) {
  followers_.clear();
  begun_ = now;
  for (const ReplicaId member : protocol.AwaitedFollowers()) {
    followers_[member] = {.last_fetch = now, .responded = now};
  }
}

// A follower that keeps asking for the same entries does not receive them, and so counts as silent.
void Followers::OnFetch(const ReplicaProtocol& protocol, const Pull& pull, bool has_entries,
                        absl::Duration now) {
  Follower& follower = followers_[pull.replica];
  if (!has_entries || follower.pull != pull) follower.last_fetch = follower.responded = now;
  follower.pull = pull;
  if (follower.missed.has_value()) {
    if (pull.synced < *follower.missed) return;
    const absl::Duration delay = now - follower.missed_since;
    const bool was_away = delay > lease_;
    if (!was_away && (delay >= follower.slowest || now - follower.slowest_at > lease_)) {
      follower.slowest = delay;
      follower.slowest_at = now;
    }
  }
  const EntryId last = protocol.chain().last();
  follower.missed = pull.synced < last ? std::optional(last) : std::nullopt;
  follower.missed_since = now;
}

void Followers::OnAppend(const EntryId& entry, absl::Duration now) {
  for (auto& [replica, follower] : followers_) {
    if (follower.missed.has_value()) continue;
    follower.missed = entry;
    follower.missed_since = now;
  }
}

absl::Duration Followers::LagOf(ReplicaId replica, absl::Duration now) const {
  const auto found = followers_.find(replica);
  if (found == followers_.end()) return now - begun_;
  const Follower& follower = found->second;
  const absl::Duration silence = now - std::max(follower.responded, begun_);
  return std::max({follower.missed.has_value() ? now - follower.missed_since : absl::ZeroDuration(),
                   now - follower.slowest_at <= lease_ ? follower.slowest : absl::ZeroDuration(),
                   silence > lease_ ? silence : absl::ZeroDuration()});
}

int32_t Followers::CountResponding(const ReplicaProtocol& protocol, absl::Duration now) const {
  const auto responds = [&](const auto& each) {
    return protocol.IsMember(each.first) && now - each.second.responded <= lease_;
  };
  return 1 + static_cast<int32_t>(std::ranges::count_if(followers_, responds));
}

bool Followers::HasSuccessor(const ReplicaProtocol& protocol, absl::Duration now) const {
  return std::ranges::any_of(protocol.leadership().members, [&](ReplicaId each) {
    return MayLead(each) && SilenceOf(each, now) <= lease_ / 2;
  });
}

EntryId Followers::OldestNeeded(const ReplicaProtocol& protocol, EntryId limit,
                                absl::Duration now) const {
  for (const auto& [replica, follower] : followers_) {
    if (now - follower.last_fetch > lease_ || !protocol.chain().Has(follower.pull.synced)) continue;
    limit = std::min(limit, follower.pull.synced);
  }
  return limit;
}

void Followers::GiveUpSilent(absl::Duration now) {
  for (auto& [replica, follower] : followers_) {
    if (now - follower.last_fetch > lease_) follower.last_fetch = kLeft;
  }
}

void Followers::OnStall(ReplicaProtocol* protocol, const EntryId& entry, absl::Duration now) {
  stalled_ = std::max(stalled_, entry);
  // Unlike a removal, this needs no coordinator.
  const ReplicaId joining = protocol->joining();
  if (joining == 0 || protocol->HasAcknowledged(joining, entry)) return;
  NoteSlow(joining, now);
  protocol->GiveUpJoining(joining);
}

// The minimum keeps the jitter of fsyncs from changing the ISR if the lease is short.
absl::Duration Followers::max_lag() const { return std::max(lease_ / 10, absl::Milliseconds(100)); }

bool Followers::MayLead(ReplicaId replica) const {
  const auto found = followers_.find(replica);
  return found != followers_.end() && found->second.pull.may_lead;
}

bool Followers::IsOnSuccessor(const ReplicaProtocol& protocol, const EntryId& entry) const {
  return std::ranges::any_of(protocol.leadership().members, [&](ReplicaId member) {
    return MayLead(member) && protocol.HasAcknowledged(member, entry);
  });
}

absl::Duration Followers::SilenceOf(ReplicaId replica, absl::Duration now) const {
  const auto found = followers_.find(replica);
  return now - (found == followers_.end() ? kLeft : found->second.last_fetch);
}

bool Followers::DoAllFetch(const ReplicaProtocol& protocol, absl::Duration now) const {
  const std::vector<ReplicaId> awaited = protocol.AwaitedFollowers();
  const auto fetches = [&](ReplicaId replica) { return SilenceOf(replica, now) <= lease_; };
  return !awaited.empty() && std::ranges::all_of(awaited, fetches);
}

bool Followers::IsCutOff(const ReplicaProtocol& protocol, absl::Duration now) const {
  bool has_timed_out = false;
  for (const auto& [replica, follower] : followers_) {
    const absl::Duration silence = now - follower.last_fetch;
    if (silence <= lease_ / 2) return false;
    has_timed_out = has_timed_out || (follower.last_fetch != kLeft && silence > lease_ &&
                                      protocol.IsMember(replica));
  }
  return has_timed_out;
}

// A follower that was slow once has probably crashed, and may rejoin at once. If it is slow again,
// each further attempt would delay the commits once more, so the attempts become rarer.
void Followers::NoteSlow(ReplicaId replica, absl::Duration now) {
  Follower& follower = followers_[replica];
  const absl::Duration longest = kMaxBackoffLeases * lease_;
  const bool is_repeated = now - follower.dropped <= follower.backoff + longest;
  follower.backoff =
      is_repeated ? std::clamp(2 * follower.backoff, lease_, longest) : absl::ZeroDuration();
  follower.dropped = now;
}

// A slow follower is better than none, so it stays out only while another one could take over.
bool Followers::IsBackingOff(const ReplicaProtocol& protocol, ReplicaId replica,
                             absl::Duration now) const {
  const auto found = followers_.find(replica);
  if (found == followers_.end() || now - found->second.dropped >= found->second.backoff) {
    return false;
  }
  return HasSuccessor(protocol, now);
}

bool Followers::MayJoin(const ReplicaProtocol& protocol, ReplicaId replica,
                        absl::Duration now) const {
  if (!protocol.CanAdd(replica) || protocol.leadership().roster.IsRemoved(replica)) return false;
  const Hello* const hello = peers_.Find(replica);
  return (hello == nullptr ? 0 : hello->erased) >= notes_.erased &&
         SilenceOf(replica, now) <= lease_ && !IsBackingOff(protocol, replica, now);
}

std::optional<Leadership> Followers::NextChange(ReplicaProtocol* protocol, absl::Duration now) {
  const bool is_stalled = stalled_ > protocol->committed() && IsOnSuccessor(*protocol, stalled_);
  for (const ReplicaId member : protocol->AwaitedFollowers()) {
    const bool is_silent = SilenceOf(member, now) > lease_;
    const bool is_slow = is_stalled && !protocol->HasAcknowledged(member, stalled_);
    if (!is_silent && !is_slow) continue;
    std::optional<Leadership> change = protocol->Remove(member);
    if (!change.has_value()) continue;
    if (!is_silent) NoteSlow(member, now);
    return change;
  }
  for (const auto& [replica, follower] : followers_) {
    if (MayJoin(*protocol, replica, now)) return protocol->Add(replica);
    if (now - follower.last_fetch > lease_ || IsBackingOff(*protocol, replica, now)) {
      protocol->GiveUpJoining(replica);
    } else {
      protocol->AwaitJoining(replica);
    }
  }
  return std::nullopt;
}

}  // namespace eventlog::inline v1::internal
