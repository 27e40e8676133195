#include "group/group_assignment.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::GroupAssignment;
using internal::MemberId;
using internal::Subscription;
using internal::TakenPartition;

// Simulates polling members that all subscribe to the topic "t".
class Group {
 public:
  explicit Group(int32_t partitions) : partitions_(partitions) {}

  void Join(MemberId member) {
    assignment.Join(member, Subscription(std::vector<std::string>{"t"}), {{"t", 1, partitions_}});
    members[member] = {};
  }
  void Leave(MemberId member) {
    assignment.Leave(member);
    members.erase(member);
  }
  // A member keeps its revoked partitions until its next poll.
  void Poll(MemberId member) {
    Member& state = members[member];
    assignment.Release(member, state.revoked_pending);
    for (const TopicPartition& partition : state.revoked_pending) state.owned.erase(partition);
    moved += static_cast<int>(state.revoked_pending.size());
    state.revoked_pending = assignment.Excess(member);
    if (!state.revoked_pending.empty()) return;
    for (const TakenPartition& taken : assignment.Take(member)) state.owned.insert(taken.partition);
  }
  // Polls until the group is stable, and returns the members' sorted partition counts.
  std::vector<std::size_t> Loads() {
    for (int round = 0; round < 3; ++round) {
      for (const auto& [id, member] : std::map(members)) Poll(id);
    }
    std::vector<std::size_t> loads;
    for (const auto& [id, member] : members) loads.push_back(member.owned.size());
    std::sort(loads.begin(), loads.end());
    return loads;
  }

  struct Member {
    std::set<TopicPartition> owned = {};
    std::vector<TopicPartition> revoked_pending = {};
  };
  GroupAssignment assignment;
  std::map<MemberId, Member> members;
  int moved = 0;

 private:
  const int32_t partitions_;
};

TEST_CASE("partitions are assigned evenly, and a rebalance moves as few as possible", "[group]") {
  Group group(10);
  group.Join(1);
  CHECK(group.Loads() == std::vector<std::size_t>{10});
  group.Join(2);
  CHECK(group.Loads() == std::vector<std::size_t>{5, 5});
  CHECK(group.moved == 5);
  group.Join(3);
  CHECK(group.Loads() == std::vector<std::size_t>{3, 3, 4});
  CHECK(group.moved == 8);
  group.Leave(1);
  CHECK(group.Loads() == std::vector<std::size_t>{5, 5});
  CHECK(group.moved == 8);
}

TEST_CASE("a partition moves to its next owner only after the previous owner releases it",
          "[group]") {
  Group group(2);
  group.Join(1);
  group.Poll(1);
  group.Join(2);
  group.Poll(2);
  CHECK(group.members[2].owned.empty());
  group.Poll(1);  // a partition is revoked
  group.Poll(2);
  CHECK(group.members[2].owned.empty());
  group.Poll(1);  // releases it
  group.Poll(2);
  CHECK(group.members[2].owned.size() == 1);
}

TEST_CASE("a recreated topic is assigned as a new topic", "[group]") {
  Group group(4);
  group.Join(1);
  group.Poll(1);
  group.assignment.Join(2, Subscription(std::vector<std::string>{"*"}), {});
  group.Poll(1);  // two partitions are revoked
  CHECK(group.assignment.SetTopic({"t", 2, 1}));
  CHECK_FALSE(group.assignment.SetTopic({"t", 2, 1}));
  group.Poll(1);
  CHECK_FALSE(group.assignment.Owns(1, {"t", 0}));  // member 1 subscribed to the old topic
  CHECK_FALSE(group.assignment.Owns(1, {"t", 3}));
  const std::vector<TakenPartition> taken = group.assignment.Take(2);
  REQUIRE(taken.size() == 1);
  CHECK(taken[0].topic_id == 2);
  CHECK(taken[0].begin == 0);
}

TEST_CASE("range assignment gives a member the same partition numbers in every topic", "[group]") {
  GroupAssignment group;
  const Subscription both(std::vector<std::string>{"a", "b"});
  const std::vector<internal::TopicSize> topics = {{"a", 1, 5}, {"b", 2, 5}};
  for (const MemberId member : {1, 2}) {
    group.Join(member, both, topics, internal::AssignmentStrategy::kRanges);
  }
  const auto taken_by = [&group](MemberId member) {
    std::string taken;
    for (const TakenPartition& each : group.Take(member)) {
      taken += each.partition.topic + std::to_string(each.partition.partition) + " ";
    }
    return taken;
  };
  CHECK(taken_by(1) == "a0 a1 a2 b0 b1 b2 ");
  CHECK(taken_by(2) == "a3 a4 b3 b4 ");
  group.Join(3, both, topics);  // the majority still requests ranges
  CHECK(group.Excess(1) == std::vector<TopicPartition>{{"a", 2}, {"b", 2}});
  group.Join(2, both, topics);
  for (const MemberId member : {1, 2}) group.Release(member, group.Excess(member));
  CHECK(group.Take(3).size() == 3);
}

TEST_CASE("a reassigned partition keeps the start offset that was first set for it in the group",
          "[group]") {
  Group group(1);
  group.Join(1);
  CHECK(group.assignment.Take(1).front().begin == -1);
  group.assignment.SetBegin({"t", 0}, 7);
  group.assignment.SetBegin({"t", 0}, 9);
  group.assignment.SetBegin({"t", 1}, 9);  // this partition does not exist
  group.Join(2);
  group.Leave(1);
  CHECK(group.assignment.Take(2).front().begin == 7);
}

TEST_CASE("no partition moves when the members subscribe to another topic one by one", "[group]") {
  Group group(2);
  group.Join(1);
  group.Join(2);
  REQUIRE(group.Loads() == std::vector<std::size_t>{1, 1});
  const std::string added = GENERATE("a", "u");
  for (const MemberId member : {1, 2}) {
    group.assignment.Join(member, Subscription(std::vector<std::string>{"t", added}),
                          {{"t", 1, 2}, {added, 2, 2}});
  }
  CHECK(group.Loads() == std::vector<std::size_t>{2, 2});
  CHECK(group.moved == 0);
}

}  // namespace
}  // namespace eventlog::test
