// Typed events, upcasting and snapshots.
#include "components/event_store/stores.h"
#include "eventlog/testing/manual_clock.h"

namespace eventlog::test {
namespace {

struct Paid {
  static constexpr std::string_view kType = "Paid";
  int32_t euros = 0;
  using Serde = MembersSerde<&Paid::euros>;
};
struct DepositedV1 {
  static constexpr std::string_view kType = "Deposited";
  int64_t euros = 0;
  using Serde = MembersSerde<&DepositedV1::euros>;
  using Previous = Paid;
  static absl::StatusOr<DepositedV1> Upcast(const Paid& old) {
    if (old.euros < 0) return absl::InvalidArgumentError("negative amount");
    return DepositedV1{old.euros};
  }
};
struct Deposited {
  static constexpr std::string_view kType = "Deposited";
  static constexpr int32_t kVersion = 2;
  int64_t cents = 0;
  using Serde = MembersSerde<&Deposited::cents>;
  using Previous = DepositedV1;
  static Deposited Upcast(const DepositedV1& old) { return {old.euros * 100}; }
  Texts Tags() const { return {"cents:" + std::to_string(cents)}; }
};
struct Emptied {
  static constexpr std::string_view kType = "Emptied";
};
struct Account {
  using Event = std::variant<Deposited, Emptied>;
  int64_t cents = 0;
  void Apply(const Deposited& event) { cents += event.cents; }
  void Apply(const Emptied& /*event*/) { cents = 0; }
};

TEST_CASE("an aggregate is folded from upcast events, and a repeated command is not decided") {
  const OpenStore open;
  Must(open.store.Append({EncodeEvent("a", Paid{1}), EncodeEvent("a", DepositedV1{2}),
                          EncodeEvent("a", Deposited{3})}));
  CHECK(ReadAll(open.store, {{.tags = {"cents:3"}}}).size() == 1);
  const Aggregates<Account> accounts(open.store);
  int64_t version = 0;
  CHECK(Must(accounts.Load("a", &version)).cents == 303);
  CHECK(version == 2);
  const auto empty = [](const Account& account) -> Aggregates<Account>::Decision {
    if (account.cents == 0) return absl::FailedPreconditionError("it is empty");
    return std::vector<Account::Event>{Emptied{}};
  };
  CHECK_FALSE(Must(accounts.Execute("a", "id", empty)).is_duplicate);
  CHECK(Must(accounts.Execute("a", "id", empty)).is_duplicate);
  CHECK(accounts.Execute("a", "other", empty).status().message() == "it is empty");
  CHECK(Must(accounts.Load("missing", &version)).cents == 0);
  CHECK(version == kNoStream);
}

TEST_CASE("an event that cannot be decoded is reported with its position and the cause") {
  const std::pair<NewEvent, std::string> cases[] = {
      {{"a", "Frozen"}, "type \"Frozen\", version 1: this type and version is unknown"},
      {{.stream = "a", .type = "Deposited", .schema_version = 3}, "version 3"},
      {{"a", "Deposited", "x"}, "truncated"},
      {EncodeEvent("a", Paid{-1}), "negative amount"}};
  for (const auto& [event, cause] : cases) {
    const OpenStore open;
    Must(open.store.Append({EncodeEvent("a", Emptied{}), event}));
    const absl::Status status = Aggregates<Account>(open.store).Load("a").status();
    CHECK(ActualOffset(status) == 1);
    CHECK_THAT(status.ToString(), Catch::Contains("position 1") && Catch::Contains(cause));
  }
}

TEST_CASE("a load starts from a snapshot of the same format and the same store") {
  ManualClock clock;
  OpenStore open({.memory = true, .clock = &clock});
  const auto load = [&](const std::string& format) {
    const Notebook notebook = Must(Aggregates<Notebook>(open.store, {2, format}).Load("a"));
    return notebook.text + "/" + std::to_string(notebook.applied);
  };
  for (const char* text : {"a", "b"}) open.Add("a", text);
  CHECK(load("1") == "ab/2");
  open.Add("a", "c");
  CHECK(load("1") == "abc/1");
  CHECK(load("2") == "abc/3");
  CHECK(load("2") == "abc/0");
  Must(open.log.DeleteTopic("events"));
  open.store = Must(EventStore::Open(open.log, "events"));
  for (const char* text : {"x", "y", "z"}) open.Add("a", text);
  CHECK(load("2") == "xyz/3");
}

TEST_CASE("a command never sees a snapshot that is newer than its other reads") {
  const OpenStore open;
  const Aggregates<Notebook> notebooks(open.store, {1, "1"});
  Must(open.store.Execute("", [&](Command& command) {
    EVENTLOG_ASSIGN_OR_RETURN(const Notebook a, notebooks.Load(command, "a"));
    Must(open.Other().Append({{"a", "Note", "x"}, {"b", "Note", "x"}}));
    Must(Aggregates<Notebook>(open.Other(), {1, "1"}).Load("b"));
    EVENTLOG_ASSIGN_OR_RETURN(const Notebook b, notebooks.Load(command, "b"));
    CHECK(a.text == b.text);
    return absl::OkStatus();
  }));
}

struct Incomplete {
  using Event = Notebook::Event;
  int32_t listed = 0, omitted = 0;
  using Serde = MembersSerde<&Incomplete::listed>;
  bool operator==(const Incomplete&) const = default;
  void Apply(const Note& /*note*/) { ++omitted; }
};

TEST_CASE("a snapshot that would lose a member is not saved") {
  const OpenStore open;
  open.Add("a", "");
  const Aggregates<Incomplete> aggregates(open.store, {1, "1"});
  for (int i = 0; i < 2; ++i) CHECK(Must(aggregates.Load("a")).omitted == 1);
  CHECK(absl::IsInvalidArgument(Must(open.store.Describe()).snapshot_error));
}

TEST_CASE("unusable snapshot options and oversized snapshots are reported") {
  const OpenStore open({.memory = true, .max_record_bytes = 1024});
  CHECK(absl::IsInvalidArgument(Aggregates<Account>(open.store, {1, "1"}).Load("a").status()));
  CHECK(absl::IsInvalidArgument(Aggregates<Notebook>(open.store, {1}).Load("a").status()));
  for (int i = 0; i < 3; ++i) open.Add("a", std::string(500, 'x'));
  CHECK(Must(Aggregates<Notebook>(open.store, {1, "1"}).Load("a")).text.size() == 1500);
  CHECK(ReasonOf(Must(open.store.Describe()).snapshot_error) == ErrorReason::kRecordTooLarge);
}

}  // namespace
}  // namespace eventlog::test
