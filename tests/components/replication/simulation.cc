#include "components/replication/simulation.h"

#include <algorithm>
#include <utility>

namespace eventlog::test {
namespace {

using internal::EntryId;
using internal::Leadership;
using internal::ReplicaId;
using internal::ReplicaProtocol;
using internal::ReplicatedEntry;

}  // namespace

Simulation::Simulation(uint64_t seed) : random_(seed) {
  replicas_.resize(2 + RandomBelow(4));
  loss_percent_ = RandomBelow(3) * 10;
  for (Replica& replica : replicas_) {
    replica.id = ++last_id_;
    if (replica.id == 1 || Chance(60)) record_.members.push_back(replica.id);
  }
  // As after a recovery, the ISR may begin below its minimum.
  if (replicas_.size() > 2 && Chance(50)) record_.roster.min_in_sync = 2;
  record_.version = 1;
  record_.address = "leader";
  for (Replica& replica : replicas_) replica.Start();
}

void Simulation::Fail(const std::string& what) {
  if (violation_.empty()) violation_ = what;
}

Simulation::Replica* Simulation::Leader() {
  const auto leads = [](const Replica& replica) {
    return replica.protocol != nullptr && replica.protocol->leads();
  };
  const auto newest = std::max_element(
      replicas_.begin(), replicas_.end(), [&leads](const Replica& a, const Replica& b) {
        const auto epoch = [&leads](const Replica& each) {
          return leads(each) ? each.protocol->leadership().epoch : -1;
        };
        return epoch(a) < epoch(b);
      });
  return leads(*newest) ? &*newest : nullptr;
}

// --- replicas and disks

void Simulation::Stop(Replica* replica, bool loses_power) {
  has_changed_ = true;
  if (!loses_power) return replica->Kill();
  replica->CutPower(RandomBelow(replica->journal.size() - replica->synced + 1));
}

void Simulation::LoseDisk(Replica* replica) {
  // At least one ISR member must keep its disk, both in the current ISR and in any pending one.
  const auto outlives = [&](const std::vector<ReplicaId>& members) {
    return std::any_of(replicas_.begin(), replicas_.end(), [&](const Replica& other) {
      return other.id != replica->id &&
             std::binary_search(members.begin(), members.end(), other.id);
    });
  };
  bool may_go = outlives(record_.members);
  for (const Replica& other : replicas_) {
    if (other.protocol == nullptr || !other.protocol->pending().has_value()) continue;
    may_go = may_go && outlives(other.protocol->pending()->members);
  }
  if (!may_go) return;
  ++stats_.lost_disks;
  Stop(replica, /*loses_power=*/true);
  replica->id = ++last_id_;
  replica->journal.clear();
  replica->Start();
}

void Simulation::Sync(Replica* replica) {
  if (replica->protocol == nullptr) return;
  replica->Sync();
  Settle(replica);
}

void Simulation::Settle(Replica* replica) {
  ReplicaProtocol* const protocol = replica->protocol.get();
  stats_.replaced_tails += replica->Write();
  const std::vector<ReplicatedEntry> all = protocol->chain().EntriesAfter(EntryId(), SIZE_MAX);
  std::size_t i = 0;
  for (; i < all.size() && all[i].name <= protocol->committed(); ++i) {
    if (i == committed_.size()) {
      committed_.push_back(all[i]);
    } else if (!(committed_[i] == all[i])) {
      return Fail("two replicas disagree about what is committed");
    }
  }
  stats_.committed = static_cast<int64_t>(committed_.size());
  if (protocol->leads() && protocol->committed() > acknowledged_) {
    acknowledged_ = protocol->committed();
    has_changed_ = true;
    if (std::ssize(record_.members) < record_.roster.min_in_sync) {
      Fail("an entry is committed with fewer than the minimum of in-sync replicas");
    }
  }
}

// --- messages

void Simulation::PullFrom(const Replica& follower, std::size_t leader) {
  const std::size_t from = IndexOf(follower);
  if (follower.protocol == nullptr || from == leader || network_.size() > 40) return;
  network_.push_back({from, leader, true, Encode(follower.protocol->MakePull())});
}

void Simulation::Deliver(const Message& message) {
  Replica& to = replicas_[message.to];
  if (to.protocol == nullptr || to.is_away) return;
  if (message.is_pull) {
    const auto pull = internal::DecodePull(message.bytes);
    if (!pull.ok()) return Fail("a fetch request cannot be decoded");
    const auto response = to.protocol->OnPull(*pull);
    if (response.has_value()) {
      network_.push_back({message.to, message.from, false, Encode(*response)});
    }
  } else {
    const auto response = internal::DecodePullResponse(message.bytes);
    if (!response.ok()) return Fail("a fetch response cannot be decoded");
    to.protocol->OnResponse(*response);
  }
  Settle(&to);
}

void Simulation::Ask(Replica* replica) {
  if (replica->protocol == nullptr) return;
  replica->protocol->OnLeadership(record_);
  Settle(replica);
}

// The response may be lost, whether or not the record was changed.
void Simulation::Propose(Replica* replica, const std::optional<Leadership>& change) {
  if (!change.has_value() || Chance(loss_percent_)) return;
  if (change->version == record_.version) {
    const auto least = std::min<int64_t>(std::ssize(record_.members), record_.roster.min_in_sync);
    if (std::ssize(change->members) < least) Fail("the ISR has shrunk below its minimum");
    stats_.elections += change->epoch > record_.epoch ? 1 : 0;
    record_ = *internal::DecodeLeadership(Encode(*change));
    record_.version = change->version + 1;
    has_changed_ = true;
  }
  if (!Chance(loss_percent_)) Ask(replica);
}

void Simulation::ChangeMembers(Replica* leader) {
  ReplicaProtocol* const protocol = leader->protocol.get();
  if (protocol->pending().has_value()) return Propose(leader, protocol->pending());
  if (Chance(15)) return Propose(leader, Chance(70) ? protocol->Offer() : protocol->Renew());
  // A member that has lost its disk will never acknowledge anything again.
  const auto& members = protocol->leadership().members;
  const auto gone = std::find_if(members.begin(), members.end(), [this](ReplicaId member) {
    return std::none_of(replicas_.begin(), replicas_.end(),
                        [member](const Replica& replica) { return replica.id == member; });
  });
  if (gone != members.end() && Chance(50)) return Propose(leader, protocol->Remove(*gone));
  const ReplicaId other = Any().id;
  auto change = protocol->Add(other);
  if (!change.has_value() && Chance(30)) change = protocol->Remove(other);
  Propose(leader, change);
}

// --- random events

void Simulation::Step() {
  Replica& replica = Any();
  const std::size_t what = RandomBelow(100);
  if (what < 40) {
    if (network_.empty()) return;
    const std::size_t i = RandomBelow(network_.size());
    const Message message = network_[i];
    if (!Chance(10)) network_.erase(network_.begin() + static_cast<std::ptrdiff_t>(i));
    if (!Chance(loss_percent_)) Deliver(message);
  } else if (what < 60) {
    const Replica* const leader = Leader();
    const bool knows = leader != nullptr && Chance(80);
    PullFrom(replica, knows ? IndexOf(*leader) : RandomBelow(replicas_.size()));
  } else if (what < 72) {
    Sync(&replica);
  } else if (what < 84) {
    if (replica.protocol == nullptr || !replica.protocol->leads()) return;
    replica.protocol->Append(std::to_string(++last_value_));
    Settle(&replica);
  } else if (what < 88) {
    Ask(&replica);
  } else if (what < 90) {
    if (replica.protocol != nullptr) Propose(&replica, replica.protocol->Claim());
  } else if (what < 94) {
    if (replica.protocol != nullptr && replica.protocol->leads()) ChangeMembers(&replica);
  } else if (what < 97) {
    if (replica.protocol == nullptr) {
      replica.Start();
    } else if (Chance(40)) {
      Stop(&replica, Chance(50));
    }
  } else if (what < 99) {
    replica.is_away = !replica.is_away && Chance(50);
  } else if (Chance(30)) {
    LoseDisk(&replica);
  }
}

// Any ISR member may become the leader, so each must have all acknowledged entries on disk.
void Simulation::CheckMembers() {
  if (!std::exchange(has_changed_, false)) return;
  for (const Replica& replica : replicas_) {
    const auto& members = record_.members;
    if (!std::binary_search(members.begin(), members.end(), replica.id)) continue;
    if (!replica.Durable().Has(acknowledged_)) Fail("an ISR member lacks an acknowledged entry");
  }
}

void Simulation::Run(int steps) {
  for (int i = 0; i < steps && violation_.empty(); ++i) {
    Step();
    CheckMembers();
  }
}

void Simulation::Heal() {
  loss_percent_ = 0;
  network_.clear();
  for (Replica& replica : replicas_) {
    replica.is_away = false;
    if (replica.protocol == nullptr) replica.Start();
  }
  constexpr int kRounds = 60;
  for (int round = 0; round < kRounds && violation_.empty(); ++round) {
    for (Replica& replica : replicas_) {
      Ask(&replica);
      Sync(&replica);
    }
    Replica* const leader = Leader();
    if (leader == nullptr || leader->protocol->leadership().epoch != record_.epoch) {
      for (Replica& replica : replicas_) {
        if (!replica.protocol->Claim().has_value()) continue;
        Propose(&replica, replica.protocol->Claim());
        break;
      }
      continue;
    }
    if (round % 8 == 0) leader->protocol->Append("healed");
    for (const Replica& replica : replicas_) PullFrom(replica, IndexOf(*leader));
    while (!network_.empty()) {
      const Message message = network_.front();
      network_.erase(network_.begin());
      Deliver(message);
    }
    ChangeMembers(leader);
    CheckMembers();
  }
  for (const Replica& replica : replicas_) {
    if (replica.protocol->committed() < acknowledged_) Fail("the replicas do not catch up");
  }
}

}  // namespace eventlog::test
