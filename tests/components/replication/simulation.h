// Simulates replicas with a journal each, a coordinator, and a network that drops, duplicates and
// reorders messages. Checks that all replicas agree on the committed entries and that no
// acknowledged entry is lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "components/replication/simulated_replica.h"
#include "replication/messages.h"

namespace eventlog::test {

// One history, determined by its seed.
class Simulation {
 public:
  explicit Simulation(uint64_t seed);

  // Runs random events: messages, syncs, appends, elections, ISR changes, kills, power losses, lost
  // disks, and outages of replicas and links.
  void Run(int steps);
  // Ends all faults and lets the replicas catch up.
  void Heal();
  // Returns the first violation, or an empty string.
  const std::string& violation() const { return violation_; }

  // Event counts, which prove that the histories exercise these cases.
  struct Stats {
    int64_t committed = 0;
    int64_t elections = 0;
    int64_t replaced_tails = 0;
    int64_t lost_disks = 0;
  };
  const Stats& stats() const { return stats_; }

 private:
  struct Replica : SimulatedReplica {
    bool is_away = false;  // receives no messages
  };
  struct Message {
    std::size_t from = 0;
    std::size_t to = 0;
    bool is_pull = false;
    std::string bytes = {};
  };

  std::size_t RandomBelow(std::size_t below) { return random_() % below; }
  bool Chance(std::size_t percent) { return RandomBelow(100) < percent; }
  Replica& Any() { return replicas_[RandomBelow(replicas_.size())]; }
  Replica* Leader();
  std::size_t IndexOf(const Replica& replica) const {
    return static_cast<std::size_t>(&replica - replicas_.data());
  }

  void Stop(Replica* replica, bool loses_power);
  void LoseDisk(Replica* replica);
  void Sync(Replica* replica);
  void Settle(Replica* replica);  // performs its pending writes and checks its committed entries
  void PullFrom(const Replica& follower, std::size_t leader);
  void Deliver(const Message& message);
  void Ask(Replica* replica);  // reads the coordinator's record
  void Propose(Replica* replica, const std::optional<internal::Leadership>& change);
  void ChangeMembers(Replica* leader);
  void Step();
  void CheckMembers();
  void Fail(const std::string& what);

  std::mt19937_64 random_;
  std::vector<Replica> replicas_;
  std::vector<Message> network_;
  internal::Leadership record_;  // stored in the coordinator
  internal::ReplicaId last_id_ = 0;
  std::size_t loss_percent_ = 0;
  std::vector<internal::ReplicatedEntry> committed_;  // entries committed on any replica, in order
  internal::EntryId acknowledged_;                    // newest entry that a leader has acknowledged
  bool has_changed_ = false;                          // since the last CheckMembers
  int64_t last_value_ = 0;
  Stats stats_;
  std::string violation_;
};

}  // namespace eventlog::test
