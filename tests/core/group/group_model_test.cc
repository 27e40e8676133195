// Model-based test of consumer groups. Consumers join, leave, crash and stall, and topics are
// created, grown and deleted, in random order. The invariants are checked after each step.
//
// EVENTLOG_MODEL_STEPS and EVENTLOG_MODEL_SEED set the number of steps and the seed.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/testing/manual_clock.h"
#include "group/memberships.h"
#include "support/catch.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

using internal::GroupChange;
using internal::Membership;
using internal::Memberships;
using internal::OffsetStore;
using internal::Subscription;
using internal::TakenPartition;
using internal::TopicSize;

class Model {
 public:
  // With `alike`, all members subscribe to the same topics, so the minimum number of moves is
  // known.
  Model(uint64_t seed, bool alike) : random_(seed), alike_(alike) {
    for (const char* const name : {"a", "ab", "b"}) Create(name);
  }

  void Step() {
    clock_.Advance(absl::Milliseconds(Below(20)));
    const int choice = Below(100);
    if (choice < 4) {
      Change();
    } else if (choice == 4) {
      Settle();
    } else if (!members_.empty()) {
      Poll(AnyMember());
    }
    CheckOwners();
  }
  int64_t commits() const { return commits_; }
  int64_t moves() const { return moves_; }

 private:
  struct Member {
    std::unique_ptr<Membership> membership;
    Subscription subscription;
    std::map<TopicPartition, int64_t> positions = {};  // for its assigned partitions
    std::vector<TopicPartition> revoked_pending = {};
    absl::Time asleep_until = absl::InfinitePast();
    absl::Time last_poll = absl::InfinitePast();
  };

  int Below(int end) { return static_cast<int>(random_() % static_cast<uint64_t>(end)); }
  Member* AnyMember() { return &members_[static_cast<std::size_t>(Below(Size()))]; }
  int Size() const { return static_cast<int>(members_.size()); }

  void Change() {
    if (alike_) Settle();
    const int choice = Below(10);
    if (choice < 4 && Size() < 12) {
      Join();
    } else if (choice < 7 && !members_.empty()) {
      const auto gone = members_.begin() + Below(Size());
      if (Below(2) == 0) Commit(&*gone);  // otherwise it crashes
      members_.erase(gone);
    } else if (choice == 7 && !members_.empty()) {
      AnyMember()->asleep_until = clock_.Now() + absl::Seconds(Below(60));
    } else {
      ChangeTopic();
    }
    if (!alike_) return;
    const int64_t fewest = FewestMoves();
    const int64_t before = moves_;
    Settle();
    REQUIRE(moves_ - before == fewest);
  }

  void Join() {
    const std::vector<std::vector<std::string>> choices = {{"*"}, {"a*"}, {"*b", "a"}, {"b*"}};
    const std::vector<std::string>& topics =
        choices[alike_ ? 0 : static_cast<std::size_t>(Below(4))];
    const Subscription subscription(topics);
    Member member = {*groups_.Join("g", Assignor::kUniform), subscription};
    std::vector<TopicSize> existing;
    for (const auto& [name, topic] : topics_) {
      if (subscription.Includes(name)) existing.push_back(topic);
    }
    member.membership->Subscribe(subscription, existing);
    members_.push_back(std::move(member));
  }

  void Create(const std::string& name) {
    topics_[name] = {name, ++last_topic_id_, 1 + Below(6)};
    groups_.SetTopic(topics_[name]);
  }

  void ChangeTopic() {
    const std::vector<std::string> names = {"a", "ab", "b", "bb"};
    const std::string& name = names[static_cast<std::size_t>(Below(4))];
    if (!topics_.contains(name)) return Create(name);
    if (Below(3) != 0) {
      ++topics_[name].partitions;
      return groups_.SetTopic(topics_[name]);
    }
    topics_.erase(name);
    groups_.RemoveTopic(name);
    std::erase_if(committed_, [&name](const auto& offset) { return offset.first.topic == name; });
    for (Member& member : members_) {
      member.subscription.Forget(name);
      std::erase_if(member.positions, [&](const auto& each) { return each.first.topic == name; });
    }
  }

  // Simulates a consumer's poll.
  void Poll(Member* member) {
    if (clock_.Now() < member->asleep_until) return;
    member->last_poll = clock_.Now();
    member->membership->NotePolled(absl::ToUnixMillis(clock_.Now()));
    const std::vector<TopicPartition> released = std::exchange(member->revoked_pending, {});
    const std::map<TopicPartition, int64_t> before = member->positions;
    for (const TopicPartition& partition : released) member->positions.erase(partition);
    GroupChange change = member->membership->Follow(released);
    for (const TopicPartition& partition : released) {
      const auto late = before.find(partition);
      const bool is_back =
          std::any_of(change.taken.begin(), change.taken.end(),
                      [&](const auto& taken) { return taken.partition == partition; });
      if (late == before.end() || is_back) continue;
      REQUIRE_FALSE(CommitOne(*member, *late));  // another member may own it now
    }
    moves_ += static_cast<int64_t>(change.revoked.size());
    for (const TakenPartition& taken : change.taken) {
      const auto committed = committed_.find(taken.partition);
      const int64_t begin = std::max<int64_t>(taken.begin, 0);
      const int64_t position = committed == committed_.end() ? begin : committed->second;
      REQUIRE(member->positions.emplace(taken.partition, position).second);
    }
    member->revoked_pending = std::move(change.revoked);
    for (auto& [partition, position] : member->positions) position += Below(3);
    if (Below(2) == 0) Commit(member);
  }

  void Commit(Member* member) {
    for (const auto& position : member->positions) REQUIRE(CommitOne(*member, position));
  }
  bool CommitOne(const Member& member, const std::pair<const TopicPartition, int64_t>& position) {
    const ConsumerGroupMetadata metadata = {"g", member.membership->generation(),
                                            member.membership->id()};
    if (!groups_.CheckOwner(metadata, position.first).ok()) return false;
    int64_t& committed = committed_[position.first];
    REQUIRE(position.second >= committed);
    committed = position.second;
    ++commits_;
    return true;
  }

  void CheckOwners() {
    std::set<TopicPartition> all;
    for (const Member& member : members_) {
      for (const auto& [partition, position] : member.positions) {
        REQUIRE(all.insert(partition).second);
      }
    }
  }

  // Polls each member three times, to revoke, release and acquire. Afterwards every subscribed
  // partition must have an owner, and no member may have partitions to release.
  void Settle() {
    for (Member& member : members_) member.asleep_until = absl::InfinitePast();
    for (int round = 0; round < 3; ++round) {
      std::shuffle(members_.begin(), members_.end(), random_);
      for (Member& member : members_) Poll(&member);
    }
    std::set<TopicPartition> owned;
    for (const Member& member : members_) {
      REQUIRE(member.revoked_pending.empty());
      for (const auto& [partition, position] : member.positions) owned.insert(partition);
    }
    for (const auto& [name, topic] : topics_) {
      const bool is_read = std::any_of(members_.begin(), members_.end(), [&](const Member& member) {
        return member.subscription.Includes(name);
      });
      for (int32_t i = 0; i < topic.partitions; ++i) REQUIRE(owned.contains({name, i}) == is_read);
    }
    for (const Member& more : members_) {
      for (const Member& fewer : members_) {
        if (more.positions.size() < fewer.positions.size() + 2) continue;
        for (const auto& [partition, position] : more.positions) {
          REQUIRE_FALSE(fewer.subscription.Includes(partition.topic));
        }
      }
    }
    CheckDescription();
  }

  void CheckDescription() {
    const auto described = groups_.Describe("g", clock_.Now());
    REQUIRE(described.size() == members_.size());
    for (const Member& member : members_) {
      REQUIRE(std::any_of(described.begin(), described.end(), [&member](const auto& each) {
        return each.member_id == member.membership->id() && each.last_poll == member.last_poll;
      }));
    }
  }

  // Returns the minimum number of partitions that must move to balance the members.
  int64_t FewestMoves() const {
    if (members_.empty()) return 0;
    std::size_t partitions = 0;
    for (const auto& [name, topic] : topics_)
      partitions += static_cast<std::size_t>(topic.partitions);
    std::vector<std::size_t> loads;
    for (const Member& member : members_) loads.push_back(member.positions.size());
    std::sort(loads.rbegin(), loads.rend());
    std::size_t moves = 0;
    for (std::size_t i = 0; i < loads.size(); ++i) {
      const std::size_t most = partitions / loads.size() + (i < partitions % loads.size() ? 1 : 0);
      moves += loads[i] - std::min(loads[i], most);
    }
    return static_cast<int64_t>(moves);
  }

  std::mt19937_64 random_;
  const bool alike_;
  ManualClock clock_;
  OffsetStore offsets_;
  Memberships groups_{&offsets_};
  std::map<std::string, TopicSize> topics_;
  int32_t last_topic_id_ = 0;
  std::map<TopicPartition, int64_t> committed_;
  int64_t commits_ = 0;
  int64_t moves_ = 0;
  std::vector<Member> members_;
};

TEST_CASE("under random membership changes, partitions are reassigned and never have two owners",
          "[group][promise:shared-group]") {
  const auto steps = static_cast<int64_t>(FromEnvironment("EVENTLOG_MODEL_STEPS", 20'000));
  const uint64_t seed = FromEnvironment("EVENTLOG_MODEL_SEED", 1);
  const bool alike = GENERATE(false, true);
  INFO("seed " << seed << ", members alike: " << alike);
  Model model(seed, alike);
  for (int64_t step = 0; step < steps; ++step) model.Step();
  CHECK(model.commits() > steps / 10);
  CHECK(model.moves() > steps / 100);
}

}  // namespace
}  // namespace eventlog::test
