#include "replication/replica_protocol.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace eventlog::inline v1::internal {

ReplicaProtocol::ReplicaProtocol(ReplicaId id, EntryChain recovered, const EntryId& committed)
    : id_(id), chain_(std::move(recovered)), committed_(committed) {
  EVENTLOG_ASSERT(chain_.Has(committed));
}

// --- journal

EntryId ReplicaProtocol::synced() const {
  return unsynced_.empty() ? chain_.last() : chain_.Before(unsynced_.begin()->first);
}

void ReplicaProtocol::Forget(const EntryId& name, std::size_t max_bytes) {
  EVENTLOG_ASSERT(name <= committed_);
  chain_.Forget(name, max_bytes);
}

void ReplicaProtocol::ForgetAll(const EntryId& name) {
  EVENTLOG_ASSERT(name <= committed_);
  chain_.ForgetAll(name);
}

std::vector<JournalWrite> ReplicaProtocol::TakeWrites() { return std::exchange(writes_, {}); }

void ReplicaProtocol::OnSynced(uint64_t writes) {
  std::erase_if(unsynced_, [writes](const auto& entry) { return entry.second <= writes; });
  NoteCommitted();
}

void ReplicaProtocol::Write(ReplicatedEntry entry) {
  writes_.push_back({chain_.last(), entry});
  unsynced_[entry.name] = ++written_;
  chain_.Append(std::move(entry));
}

// --- coordinator

bool ReplicaProtocol::IsMember(ReplicaId replica) const {
  return std::binary_search(leadership_.members.begin(), leadership_.members.end(), replica);
}

bool ReplicaProtocol::AreAllInSync() const {
  return std::ranges::all_of(leadership_.roster.members,
                             [this](const Roster::Member& member) { return IsMember(member.id); });
}

void ReplicaProtocol::OnLeadership(const Leadership& stored) {
  // Ignore a record that is not newer than the known one. Compare the epoch as well as the version:
  // if the coordinator has lost the record, the restored one has a lower version but a new epoch.
  if (stored.version <= leadership_.version && stored.epoch <= leadership_.epoch) return;
  const bool is_own =
      stored.leader == id_ || (stored.is_offer() && stored.address == leadership_.address);
  leadership_ = stored;
  if (is_leader_ && stored.epoch == epoch_ && is_own) {
    if (pending_.has_value() && stored.version > pending_->version) pending_.reset();
    if (IsMember(joining_)) joining_ = 0;
    return NoteCommitted();
  }
  if (is_leader_) Resign();
  // Become the leader if the record names this replica, with a new epoch (P2).
  if (stored.leader == id_ && stored.epoch > chain_.last().epoch) Lead(stored.epoch);
}

std::optional<Leadership> ReplicaProtocol::Claim() const {
  if (is_leader_ || !IsMember(id_)) return std::nullopt;
  Leadership claim = leadership_;
  claim.epoch = std::max(claim.epoch, chain_.last().epoch) + 1;  // the record may be from a backup
  claim.leader = id_;
  return claim;
}

Leadership ReplicaProtocol::Renew() const {
  Leadership renewal = leadership_;
  renewal.leader = id_;
  return renewal;
}

Leadership ReplicaProtocol::Offer() const {
  Leadership offer = leadership_;
  offer.leader = 0;
  return offer;
}

Leadership ReplicaProtocol::Vacate() const {
  Leadership vacant = Offer();
  vacant.address.clear();
  return vacant;
}

bool ReplicaProtocol::CanAdd(ReplicaId replica) const {
  const auto confirmed = confirmed_.find(replica);
  const int64_t needed = committed_.epoch == epoch_ ? committed_.number : 0;
  return leads() && !pending_.has_value() && confirmed != confirmed_.end() &&
         confirmed->second >= needed && !IsMember(replica);
}

void ReplicaProtocol::AwaitJoining(ReplicaId replica) {
  const auto confirmed = confirmed_.find(replica);
  // Forget a member's earlier progress, because it may leave the ISR and rejoin with fewer entries.
  if (IsMember(replica)) confirmed_before_.erase(replica);
  if (confirmed == confirmed_.end() || IsMember(replica)) return;
  int64_t& before = confirmed_before_.try_emplace(replica, confirmed->second).first->second;
  if (std::exchange(before, confirmed->second) == confirmed->second) return GiveUpJoining(replica);
  if (joining_ != 0) return;
  if (chain_.last().number - confirmed->second <= kMaxJoiningLag) joining_ = replica;
}

void ReplicaProtocol::GiveUpJoining(ReplicaId replica) {
  if (joining_ != replica) return;
  joining_ = 0;
  NoteCommitted();
}

std::optional<Leadership> ReplicaProtocol::Add(ReplicaId replica) {
  if (!CanAdd(replica)) return std::nullopt;
  std::vector<ReplicaId> members = leadership_.members;
  members.insert(std::upper_bound(members.begin(), members.end(), replica), replica);
  return Change(std::move(members));
}

std::optional<Leadership> ReplicaProtocol::Remove(ReplicaId replica) {
  if (replica == id_ || !IsMember(replica)) return std::nullopt;
  if (std::ssize(leadership_.members) <= leadership_.roster.min_in_sync) return std::nullopt;
  std::vector<ReplicaId> members = leadership_.members;
  std::erase(members, replica);
  return Change(std::move(members));
}

std::optional<Leadership> ReplicaProtocol::Change(std::vector<ReplicaId> members) {
  if (!leads() || pending_.has_value()) return std::nullopt;
  pending_ = Renew();
  pending_->members = std::move(members);
  return pending_;
}

// --- leader role

void ReplicaProtocol::Lead(int64_t epoch) {
  is_leader_ = true;
  epoch_ = epoch;
  Write({{epoch, 0}, {}});  // the empty first entry of the epoch (P3)
}

void ReplicaProtocol::Resign() {
  is_leader_ = false;
  confirmed_.clear();
  confirmed_before_.clear();
  pending_.reset();
  joining_ = 0;
}

EntryId ReplicaProtocol::Append(std::string body) {
  EVENTLOG_ASSERT(leads());
  const EntryId name = {epoch_, chain_.last().number + 1};
  Write({name, EntryBody(std::move(body))});
  return name;
}

std::vector<ReplicaId> ReplicaProtocol::AwaitedFollowers() const {
  std::vector<ReplicaId> counted = leadership_.members;
  if (pending_.has_value()) {
    counted.insert(counted.end(), pending_->members.begin(), pending_->members.end());
  }
  if (joining_ != 0) counted.push_back(joining_);
  std::erase(counted, id_);
  return counted;
}

bool ReplicaProtocol::HasAcknowledged(ReplicaId replica, const EntryId& name) const {
  const auto confirmed = confirmed_.find(replica);
  return name.epoch == epoch_ && confirmed != confirmed_.end() && confirmed->second >= name.number;
}

void ReplicaProtocol::NoteCommitted() {
  if (!leads() || std::ssize(leadership_.members) < leadership_.roster.min_in_sync) return;
  int64_t number = synced().number;
  for (const ReplicaId member : AwaitedFollowers()) {
    const auto confirmed = confirmed_.find(member);
    if (confirmed == confirmed_.end()) return;
    number = std::min(number, confirmed->second);
  }
  committed_ = std::max(committed_, EntryId{epoch_, number});
}

// If the response's entry is too large for one response, replaces its body with the part that the
// follower needs next. Such an entry is always the only one in its response.
void ReplicaProtocol::SliceToPart(const Pull& pull, PullResponse* response) {
  ReplicatedEntry& entry = response->entries.front();
  if (entry.body.size() <= kMaxResponseBytes) return;
  const uint64_t size = entry.body.size();
  response->part_begin = pull.part == entry.name ? std::min(pull.part_bytes, size) : 0;
  entry.body = entry.body.Slice(response->part_begin, kMaxResponseBytes);
  response->part_left = size - response->part_begin - entry.body.size();
}

std::optional<PullResponse> ReplicaProtocol::OnPull(const Pull& pull) {
  if (!leads()) return std::nullopt;
  // The fetch acknowledges the follower's last durable entry (P7).
  if (pull.synced.epoch == epoch_ && chain_.Has(pull.synced)) {
    int64_t& confirmed = confirmed_[pull.replica];
    confirmed = std::max(confirmed, pull.synced.number);
    NoteCommitted();
  }
  PullResponse response;
  response.epoch = epoch_;
  response.committed = committed_;
  response.are_all_in_sync = AreAllInSync();
  if (pull.committed > chain_.base() && !chain_.Has(pull.committed)) {
    response.verdict = Verdict::kOtherLog;
    return response;
  }
  response.after = chain_.Has(pull.committed) ? pull.committed : EntryId();
  // Find the newest entry that leader and follower have in common. Within one epoch, their entries
  // are identical up to the last one that both have.
  for (const EntryId& end : pull.ends) {
    response.after = std::max(response.after, chain_.NewestUpTo(end));
  }
  if (!chain_.Has(response.after)) {
    response.verdict = Verdict::kCopy;
    return response;
  }
  response.entries = chain_.EntriesAfter(response.after, kMaxResponseBytes);
  if (!response.entries.empty()) SliceToPart(pull, &response);
  return response;
}

// --- follower role

Pull ReplicaProtocol::MakePull() const {
  return {id_, synced(), committed_, chain_.EpochEnds(committed_), part_of_, part_.size()};
}

bool ReplicaProtocol::TakePart(const PullResponse& response, ReplicatedEntry* whole) {
  const ReplicatedEntry& entry = response.entries.front();
  if (std::exchange(part_of_, entry.name) != entry.name) part_.clear();
  if (part_.size() != response.part_begin) return false;  // duplicate part
  part_ += entry.body.bytes();
  if (response.part_left > 0) return false;
  *whole = {std::exchange(part_of_, {}), EntryBody(std::exchange(part_, {}))};
  return true;
}

bool ReplicaProtocol::OnResponse(PullResponse response) {
  if (is_leader_ || response.epoch < chain_.last().epoch) return true;
  if (response.verdict == Verdict::kOtherLog) return false;
  if (!chain_.Has(response.after)) return true;
  const bool is_part = response.part_begin > 0 || response.part_left > 0;
  if (is_part && !TakePart(response, &response.entries.front())) return true;
  EntryId common = response.after;
  auto next = response.entries.begin();
  while (next != response.entries.end() && chain_.Has(next->name)) common = (next++)->name;
  if (next != response.entries.end()) {
    const bool replaces = common != chain_.last();
    // A leader never replaces entries of its own epoch. So a response from that epoch that would
    // replace entries must be an old, delayed one, and is ignored (P8).
    if (replaces && response.epoch == chain_.last().epoch) return true;
    if (replaces && common < committed_) return false;
    chain_.TruncateAfter(common);
    std::erase_if(unsynced_, [&common](const auto& entry) { return entry.first > common; });
    for (; next != response.entries.end(); ++next) Write(*next);
  }
  // Adopt the leader's commit point, but not beyond this follower's own entries (P10).
  committed_ = std::max(committed_, chain_.NewestUpTo(response.committed));
  return true;
}

}  // namespace eventlog::inline v1::internal
