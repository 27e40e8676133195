// All tests in this file check [promise:group-continues].
#include "group/offset_store.h"

#include <atomic>
#include <chrono>
#include <thread>

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

OffsetCommitValue At(int64_t offset) { return {offset, 7, 1000, "note"}; }

using Groups = std::vector<std::string>;
using Snapshot = std::vector<CommittedOffset>;

TEST_CASE("OffsetStore returns a group's offsets sorted by topic and partition", "[group]") {
  OffsetStore store;
  store.Apply({"billing", "orders", 1}, At(11), 0);
  store.Apply({"billing", "orders", 0}, At(10), 1);
  store.Apply({"billing", "carts", 5}, At(5), 2);
  store.Apply({"audit", "orders", 0}, At(99), 3);
  const std::vector<TopicPartitionOffset> expected = {
      {"carts", 5, 5, 7, "note"}, {"orders", 0, 10, 7, "note"}, {"orders", 1, 11, 7, "note"}};
  CHECK(store.Committed("billing") == expected);
  CHECK(store.Committed({"audit", "orders", 0})->offset == 99);
  CHECK_FALSE(store.Committed({"audit", "orders", 1}).has_value());
  CHECK(store.Committed("nobody").empty());
  CHECK(store.Groups() == Groups{"audit", "billing"});
}

TEST_CASE("OffsetStore keeps the newest commit, in whatever order the commit records are applied",
          "[group]") {
  OffsetStore store;
  const OffsetCommitKey key{"billing", "orders", 0};
  store.Apply(key, At(30), 3);
  store.Apply(key, At(20), 2);
  CHECK(store.Committed(key)->offset == 30);
  CHECK(store.Committed("billing").front().offset == 30);
  store.Apply(key, At(5), 4);  // a commit may lower the offset
  CHECK(store.Committed(key)->offset == 5);
  store.Apply(key, At(10), 1);
  store.Apply(key, At(0), 0);
  CHECK(store.Committed(key)->offset == 5);
  CHECK(store.upto() == 5);
}

TEST_CASE("an older commit record does not restore a deleted offset", "[group]") {
  OffsetStore store;
  const OffsetCommitKey key{"billing", "orders", 0};
  store.Apply(key, At(30), 3);
  CHECK(store.Groups() == Groups{"billing"});
  store.Apply(key, std::nullopt, 5);
  store.Apply(key, At(40), 4);
  CHECK_FALSE(store.Committed(key).has_value());
  CHECK(store.Committed("billing").empty());
  CHECK(store.Groups().empty());
  store.SkipTo(6);
  store.Apply(key, At(40), 4);  // its writer applies it late, after a replay
  CHECK_FALSE(store.Committed(key).has_value());
}

TEST_CASE("an offset commit applied out of order is readable, but snapshots stop at the gap",
          "[group]") {
  OffsetStore store;
  store.Apply({"a", "t", 0}, At(1), 0);
  store.Apply({"a", "t", 0}, std::nullopt, 2);
  store.Apply({"b", "t", 0}, At(7), 3);
  CHECK(store.Groups() == Groups{"b"});
  CHECK_FALSE(store.Committed({"a", "t", 0}).has_value());
  CHECK(store.Committed({"b", "t", 0})->offset == 7);
  Snapshot snapshot;
  CHECK(store.Snapshot(0, &snapshot) == 1);
  CHECK((snapshot == Snapshot{{{"a", "t", 0}, At(1)}}));
  store.Apply({"c", "t", 0}, At(8), 1);
  CHECK(store.Snapshot(0, &snapshot) == 4);
  CHECK((snapshot == Snapshot{{{"b", "t", 0}, At(7)}, {{"c", "t", 0}, At(8)}}));
}

TEST_CASE("OffsetStore::SkipTo moves the snapshot past gaps and applies the commits after them",
          "[group]") {
  OffsetStore store;
  const OffsetCommitKey key{"a", "t", 0};
  store.Apply(key, At(30), 3);
  store.Apply(key, At(50), 5);
  store.Apply(key, At(80), 8);
  store.SkipTo(6);
  Snapshot snapshot;
  CHECK(store.Snapshot(0, &snapshot) == 6);
  CHECK(snapshot.front().value.offset == 50);
  store.SkipTo(8);
  CHECK(store.Snapshot(0, &snapshot) == 9);
  CHECK(snapshot.front().value.offset == 80);
  store.SkipTo(2);
  CHECK(store.upto() == 9);
}

TEST_CASE("OffsetStore resumes from a snapshot and ignores the records that it covers", "[group]") {
  OffsetStore store;
  store.Apply({"old", "t", 0}, At(1), 0);
  store.Apply({"old", "t", 0}, At(1), 5);
  store.Start({{{"a", "t", 0}, At(3)}, {{"b", "t", 1}, At(4)}}, 100);
  CHECK(store.Groups() == Groups{"a", "b"});
  store.Apply({"a", "t", 0}, At(9), 99);  // already in the snapshot
  CHECK(store.Committed({"a", "t", 0})->offset == 3);
  store.Apply({"a", "t", 0}, At(9), 100);
  CHECK(store.Committed({"a", "t", 0})->offset == 9);
  Snapshot snapshot;
  CHECK(store.Snapshot(0, &snapshot) == 101);
}

TEST_CASE("OffsetStore::ApplyRecord decodes commit records and rejects corrupt ones", "[group]") {
  OffsetStore store;
  const std::string key = EncodeOffsetCommitKey({"billing", "orders", 2});
  CHECK(store.ApplyRecord(key, EncodeOffsetCommitValue(At(12)), 0).ok());
  CHECK(store.Committed({"billing", "orders", 2}) == At(12));
  CHECK(ReasonOf(store.ApplyRecord("?", std::nullopt, 1)) == ErrorReason::kCorruptData);
  CHECK(ReasonOf(store.ApplyRecord(key, "?", 1)) == ErrorReason::kCorruptData);
  CHECK(store.Committed({"billing", "orders", 2}) == At(12));
  CHECK(store.ApplyRecord(key, std::nullopt, 1).ok());
  CHECK(store.Groups().empty());
}

TEST_CASE("OffsetStore::Join fails with kGroupActive if the group already has a member",
          "[group]") {
  OffsetStore store;
  CHECK(store.Join("billing").ok());
  CHECK(ReasonOf(store.Join("billing")) == ErrorReason::kGroupActive);
  CHECK(store.Join("audit").ok());
  store.Start({}, 0);  // a recovery keeps the members
  CHECK_FALSE(store.Join("billing").ok());
  store.Leave("billing");
  store.Leave("billing");
  CHECK(store.Join("billing").ok());
}

TEST_CASE("a group's idle time for offset expiry starts when a snapshot first finds it unused",
          "[group]") {
  OffsetStore store;
  store.Apply({"a", "t", 0}, At(1), 0);
  store.Apply({"a", "t", 1}, At(1), 1);
  store.Apply({"b", "t", 0}, At(1), 2);
  REQUIRE(store.Join("b").ok());
  const auto idle_since = [&](int64_t now_ms) {
    Snapshot snapshot;
    store.Snapshot(now_ms, &snapshot);
    CHECK(snapshot[0].idle_since_ms == snapshot[1].idle_since_ms);
    return std::pair(snapshot[1].idle_since_ms, snapshot[2].idle_since_ms);
  };
  CHECK(idle_since(1000) == std::pair<int64_t, int64_t>(1000, 0));
  store.Leave("b");
  CHECK(idle_since(2000) == std::pair<int64_t, int64_t>(1000, 2000));
  store.Apply({"a", "t", 0}, At(2), 3);
  CHECK(idle_since(3000) == std::pair<int64_t, int64_t>(3000, 2000));
  REQUIRE(store.Join("b").ok());  // a short membership between two checks
  store.Leave("b");
  CHECK(idle_since(4000) == std::pair<int64_t, int64_t>(3000, 4000));

  Snapshot snapshot;
  store.Snapshot(5000, &snapshot);
  REQUIRE(store.Join("b").ok());
  store.Start(std::move(snapshot), 4);
  CHECK(idle_since(6000) == std::pair<int64_t, int64_t>(3000, 0));
}

TEST_CASE("JoinIdle returns the groups that are due to expire and locks them until Leave",
          "[group]") {
  OffsetStore store;
  for (int i = 0; i < 3; ++i) store.Apply({std::string(1, "abc"[i]), "t", 0}, At(1), i);
  REQUIRE(store.Join("c").ok());
  CHECK(store.JoinIdle(1000, 2000).empty());
  store.Apply({"a", "t", 0}, At(2), 3);
  CHECK(store.JoinIdle(2000, 3000) == Groups{"b"});
  CHECK(store.JoinIdle(2000, 3000).empty());
  store.Leave("b");
  CHECK(store.JoinIdle(2000, 3000) == Groups{"b"});  // a failed expiry is retried
  CHECK(absl::IsUnavailable(store.Join("b")));
}

TEST_CASE("a ShortMembership locks an empty group against Join, and fails for an active group",
          "[group]") {
  OffsetStore store;
  {
    const ShortMembership administrator(&store, "billing");
    CHECK(administrator.status().ok());
    CHECK(absl::IsUnavailable(store.Join("billing")));
  }
  CHECK(store.Join("billing").ok());
  {
    const ShortMembership refused(&store, "billing");
    CHECK(ReasonOf(refused.status()) == ErrorReason::kGroupActive);
  }
  CHECK_FALSE(store.Join("billing").ok());
}

TEST_CASE("ShortMemberships of one group are mutually exclusive", "[group]") {
  constexpr int kCalls = 1000;
  OffsetStore store;
  int calls = 0;  // protected only by the ShortMembership
  std::atomic<int> refused{0};
  {
    std::vector<std::jthread> administrators;
    for (int i = 0; i < 4; ++i) {
      administrators.emplace_back([&] {
        for (int call = 0; call < kCalls; ++call) {
          const ShortMembership membership(&store, "billing");
          if (!membership.status().ok()) refused.fetch_add(1);
          const int before = calls;
          std::this_thread::yield();
          calls = before + 1;
        }
      });
    }
  }
  CHECK(refused.load() == 0);
  CHECK(calls == 4 * kCalls);
}

TEST_CASE("an offset commit that races with its group's expiry waits for it and is not lost",
          "[group]") {
  OffsetStore store;
  const OffsetCommitKey key{"billing", "orders", 0};
  store.Apply(key, At(1), 0);
  CHECK(store.JoinIdle(0, 0) == Groups{"billing"});
  std::jthread relay([&] {
    store.NoteUseBy("billing");
    store.Apply(key, At(2), 2);
  });
  std::this_thread::sleep_for(std::chrono::milliseconds(5));
  store.Apply(key, std::nullopt, 1);
  store.Leave("billing");
  relay.join();
  CHECK(store.Committed(key)->offset == 2);
}

TEST_CASE("NoteUseOfAll resets the idle time of all groups", "[group]") {
  OffsetStore store;
  store.Apply({"billing", "orders", 0}, At(1), 0);
  Snapshot snapshot;
  store.Snapshot(1000, &snapshot);
  store.NoteUseOfAll();
  CHECK(store.JoinIdle(1000, 2000).empty());
}

TEST_CASE("a group's name must have 1 to 32767 bytes", "[group]") {
  OffsetStore store;
  CHECK(ReasonOf(store.Join("")) == ErrorReason::kInvalidOption);
  CHECK(store.Join(std::string(32'767, 'g')).ok());
  CHECK(ReasonOf(store.Join(std::string(32'768, 'g'))) == ErrorReason::kInvalidOption);
}

TEST_CASE("an administrative call does not make a group active", "[group]") {
  OffsetStore store;
  REQUIRE(store.JoinBriefly("billing").ok());
  CHECK(store.HasBriefMember("billing"));
  CHECK_FALSE(store.IsActive("billing"));
  store.Leave("billing");
  REQUIRE(store.Join("billing").ok());
  CHECK_FALSE(store.HasBriefMember("billing"));
  CHECK(store.IsActive("billing"));
}

}  // namespace
}  // namespace eventlog::internal
