// Commands and erasures on replicas.
#include "components/event_store/replicated_store.h"

namespace eventlog::test {
namespace {

enum class Outcome { kRejection, kNoOp, kVersionOfAggregate, kVersionOfEvent, kVersionOfAppend };

// Runs a command that stores nothing while the stream "s" has only its first event.
absl::Status DecideWithoutWriting(const EventStore& store, Outcome outcome) {
  using Decision = Aggregates<Notebook>::Decision;
  const Aggregates<Notebook> notebooks(store);
  const NewEvent after_second = {"s", "Note", "z", {}, 1};
  const auto nothing = [](const Notebook&) -> Decision { return std::vector<Notebook::Event>(); };
  const auto reject = [](const Notebook&) -> Decision {
    return absl::OutOfRangeError("too short");
  };
  const auto append = [&](Command& command) {
    command.Append(after_second);
    return absl::OkStatus();
  };
  switch (outcome) {
    case Outcome::kRejection:
      return notebooks.Execute("s", "id", reject).status();
    case Outcome::kNoOp:
      return notebooks.Execute("s", "", nothing).status();
    case Outcome::kVersionOfAggregate:
      return notebooks.Execute("s", "id", nothing, {.expected_version = 1}).status();
    case Outcome::kVersionOfEvent:
      return store.Execute("id", append).status();
    default:
      return store.Append({after_second}).status();
  }
}

TEST_CASE_METHOD(ReplicatedStore, "only the current leader decides a command that stores nothing",
                 "[once]") {
  const Outcome outcome =
      GENERATE(Outcome::kRejection, Outcome::kNoOp, Outcome::kVersionOfAggregate,
               Outcome::kVersionOfEvent, Outcome::kVersionOfAppend);
  CAPTURE(outcome);
  AwaitPosition(b, a.Add("s", "x"));
  const absl::StatusCode decided = outcome == Outcome::kRejection ? absl::StatusCode::kOutOfRange
                                   : outcome == Outcome::kNoOp    ? absl::StatusCode::kOk
                                                                  : absl::StatusCode::kAborted;
  CHECK(DecideWithoutWriting(a.store, outcome).code() == decided);
  CHECK(ReasonOf(DecideWithoutWriting(b.store, outcome)) == ErrorReason::kNotLeader);

  network.Isolate("a");
  REQUIRE(a.leads());
  CHECK(ReasonOf(DecideWithoutWriting(a.store, outcome)) == ErrorReason::kNotLeader);
  StoreReplica& leader = AwaitSuccessor();
  CHECK(DecideWithoutWriting(leader.store, outcome).code() == decided);
  leader.Add("s", "y");
  CHECK(ReasonOf(DecideWithoutWriting(a.store, outcome)) == ErrorReason::kNotLeader);
}

TEST_CASE_METHOD(ReplicatedStore, "a follower loads aggregates, but runs no command handler",
                 "[once]") {
  const Aggregates<Notebook> notebooks(b.store, {1, "1"});
  std::string text;
  for (const char* data : {"x", "y"}) {
    const int64_t position = a.Add("s", data);
    AwaitPosition(b, position);
    text += data;
    int64_t version = kNoStream;
    CHECK(Must(notebooks.Get("s", &version))->text == text);
    CHECK(version == position);
    CHECK(Must(notebooks.Load("s")).text == text);
  }
  CHECK(ReadAll(b.store) == Texts{"x", "y"});
  const auto handler = [](Command&) { return absl::InternalError("the handler has run"); };
  CHECK(ReasonOf(b.store.Execute("", handler).status()) == ErrorReason::kNotLeader);
}

struct ReplicatedSecret : ReplicatedStore {
  ReplicatedSecret() {
    a.Add("ann", "SECRET");
    Must(Aggregates<Notebook>(a.store, {1, "1"}).Load("ann"));  // saves a snapshot
    const int64_t position = a.Add("bob", "kept");
    for (StoreReplica* const each : all) {
      AwaitPosition(*each, position);
      REQUIRE(each->HasInFiles("SECRET"));
    }
  }
};

TEST_CASE_METHOD(ReplicatedSecret, "Erase on the leader reaches the files of every replica",
                 "[once][promise:event-erasure]") {
  CHECK(ReasonOf(b.store.Erase({.stream = "ann"}).status()) == ErrorReason::kNotLeader);
  CHECK(ReasonOf(b.store.Hide({{.stream = "ann"}}, absl::Hours(1)).status()) ==
        ErrorReason::kNotLeader);
  CHECK(ReasonOf(b.store.FinishErasures()) == ErrorReason::kNotLeader);
  Must(a.store.Erase({.stream = "ann"}));
  for (StoreReplica* const each : all) {
    CAPTURE(each->name);
    CHECK_FALSE(each->HasInFiles("SECRET"));
    CHECK(ReadAll(each->store) == Texts{"kept"});
    CHECK(Must(Aggregates<Notebook>(each->store, {1, "1"}).Load("ann")).text.empty());
  }
}

TEST_CASE_METHOD(ReplicatedSecret, "a replica that has missed an erasure makes it when it returns",
                 "[once][promise:event-erasure]") {
  network.Isolate("c");
  Must(a.store.Erase({.stream = "ann"}));
  CHECK_FALSE(b.HasInFiles("SECRET"));
  CHECK(c.HasInFiles("SECRET"));
  network.Heal();
  AwaitPosition(c, a.Add("bob", "later"));
  AwaitInSync();
  CHECK_FALSE(c.HasInFiles("SECRET"));
  CHECK(ReadAll(c.store) == Texts{"kept", "later"});
}

TEST_CASE_METHOD(ReplicatedSecret, "a new leader meets the deadline of its predecessor's Hide",
                 "[once][promise:event-erasure]") {
  const absl::Time deadline = manual.Now() + absl::Minutes(2);
  AwaitPosition(b, Must(a.store.Hide({{.stream = "ann"}}, absl::Minutes(2))).position);
  CHECK(ReadAll(b.store) == Texts{"kept"});
  network.Isolate("a");
  StoreReplica& leader = AwaitSuccessor();
  CHECK(leader.HasInFiles("SECRET"));
  REQUIRE(Await([&] { return Must(leader.store.Describe()).unfinished_erasures.empty(); }));
  CHECK(manual.Now() <= deadline);
  CHECK_FALSE(b.HasInFiles("SECRET"));
  CHECK_FALSE(c.HasInFiles("SECRET"));
}

}  // namespace
}  // namespace eventlog::test
