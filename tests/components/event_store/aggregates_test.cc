// Typed events, upcasting and snapshots.
#include <stdexcept>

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

TEST_CASE("an aggregate is folded from upcast events, and a repeated command is not rejected") {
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
  CHECK(load("1") == "abc/1");  // each format keeps its snapshot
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
    Must(Concurrently([&] { return open.store.Append({{"a", "Note", "x"}, {"b", "Note", "x"}}); }));
    Must(Concurrently([&] { return notebooks.Load("b"); }));
    EVENTLOG_ASSIGN_OR_RETURN(const Notebook b, notebooks.Load(command, "b"));
    CHECK(a.text == b.text);
    return absl::OkStatus();
  }));
}

// Its implicit copy constructor does not compile.
struct Drawer {
  using Event = Notebook::Event;
  static inline int applied = 0;
  std::vector<std::unique_ptr<std::string>> notes;
  void Apply(const Note& note) {
    notes.push_back(std::make_unique<std::string>(note.text));
    ++applied;
  }
};

TEST_CASE("a command applies only the events since the cached state") {
  const OpenStore open;
  const Aggregates<Drawer> drawers(open.store, {.cached_states = 2});
  const auto add = [&](const std::string& stream) {
    Drawer::applied = 0;
    std::size_t size = 0;
    Must(drawers.Execute(stream, "", [&](const Drawer& drawer) {
      size = drawer.notes.size();
      return std::vector<Drawer::Event>{Note{"x"}};
    }));
    return std::to_string(size) + "/" + std::to_string(Drawer::applied);
  };
  for (const char* stream : {"a", "a", "a", "b", "c"}) open.Add(stream, "old", {stream, "old"});
  CHECK(add("a") == "3/4");
  open.Add("a", "");
  CHECK(add("a") == "5/2");
  CHECK(Must(drawers.Load("a")).notes.size() == 6);
  SECTION("a state that is held does not change") {
    const auto held = Must(drawers.Get("a"));
    add("a");
    CHECK(add("a") == "7/1");
    CHECK(held->notes.size() == 6);
  }
  SECTION("the least recently used state is dropped") {
    add("b"), add("c");
    CHECK(add("b") == "2/1");
    CHECK(add("a") == "6/7");
  }
  SECTION("an erasure invalidates it") {
    Must(open.Other().Hide({{.tag = "old"}}, absl::Hours(1)));
    CHECK(add("a") == "3/4");
    Must(open.Other().FinishErasures());
    CHECK(add("a") == "4/1");
  }
}

TEST_CASE("a command checks an expected version, and passes on the IDs of its cause") {
  const OpenStore open;
  const Aggregates<Notebook> notebooks(open.store);
  const auto write = [](const Notebook&) { return std::vector<Notebook::Event>{Note{"x"}}; };
  const CommandOptions first = {Headers({{kCorrelationId, "request"}}), kNoStream};
  Must(notebooks.Execute("a", "id", write, first));
  CHECK(Must(notebooks.Execute("a", "id", write, first)).is_duplicate);
  CHECK(ActualOffset(notebooks.Execute("a", "", write, first).status()) == 0);
  EventPage page;
  Must(open.store.Read({}, {}, &page));
  CHECK(page[0].command_id() == "id");
  Must(notebooks.Execute("a", "", write, {CausedBy(page[0]), 0}));
  Must(open.store.Read({}, {.after = 0}, &page));
  CHECK(page[0].correlation_id() == "request");
  CHECK(page[0].causation_id() == "0");
}

TEST_CASE("an aggregate is loaded as of a position or a time, and may skip unknown types") {
  const OpenStore open;
  for (const int second : {1, 2, 3}) {
    const absl::Time time = absl::FromUnixSeconds(second);
    Must(open.store.Append(
        {{.stream = "a", .type = "Note", .data = std::to_string(second), .timestamp = time},
         {.stream = "a", .type = "Unknown", .timestamp = time}}));
  }
  const Aggregates<Notebook> notebooks(open.store, {.skip_unknown_types = true});
  CHECK(Must(notebooks.LoadAt("a", kStartPosition)).text.empty());
  CHECK(Must(notebooks.LoadAt("a", 2)).text == "12");
  CHECK(Must(notebooks.LoadAt("a", absl::FromUnixMillis(1999))).text == "1");
  CHECK(Must(notebooks.LoadAt("a", absl::InfiniteFuture())).text == "123");
  Must(open.store.Append({{.stream = "a", .type = "Note", .schema_version = 2}}));
  CHECK(absl::IsInvalidArgument(notebooks.Load("a").status()));
}

struct Renamed {
  static constexpr std::string_view kType = "Renamed";
  std::string first, last;
  using Serde = MembersSerde<&Renamed::first>::Omitting<&Renamed::last>;
  bool operator==(const Renamed&) const = default;
};
struct Person {
  using Event = std::variant<Renamed>;
  void Apply(const Renamed& /*event*/) {}
};

TEST_CASE("an event that would lose a member is rejected, unless verify_events is false") {
  const OpenStore open;
  const auto rename = [&](const std::string& last, const AggregateOptions& options = {}) {
    const auto decide = [&](const Person&) {
      return std::vector<Person::Event>{Renamed{"a", last}};
    };
    return Aggregates<Person>(open.store, options).Execute("p", "", decide).status();
  };
  Must(rename(""));
  CHECK_THAT(rename("b").ToString(), Catch::Contains("omits a member"));
  CHECK(absl::IsInvalidArgument(open.store.Append({EncodeEvent("p", Renamed{"a", "b"})}).status()));
  CHECK(ReadAll(open.store).size() == 1);
  Must(rename("b", {.verify_events = false}));
}

struct Removed {
  static constexpr std::string_view kType = "Removed";
};
struct Pile {
  using Event = std::variant<Note, Removed>;
  Texts notes;
  int removals = 0;
  void Apply(const Note& note) { notes.push_back(note.text); }
  void Apply(const Removed& /*event*/) {
    ++removals;
    if (notes.empty()) throw std::out_of_range("the pile is empty");
    notes.pop_back();
  }
};

TEST_CASE("a command whose event cannot be applied stores nothing, and changes no cached state") {
  const OpenStore open;
  const Aggregates<Pile> piles(open.store);
  const auto execute = [&](const std::vector<Pile::Event>& events) {
    return piles.Execute("a", "", [&](const Pile&) { return events; });
  };
  const auto append = [&](const NewEvent& event) {
    return open.store.Execute("", [&](Command& command) {
      absl::Status loaded = piles.Load(command, "a").status();
      command.Append(EncodeEvent("a", Removed()));
      command.Append(event);
      return loaded;
    });
  };
  Must(execute({Note{"x"}}));
  CHECK_THROWS_AS(execute({Removed(), Removed()}), std::out_of_range);
  CHECK_THROWS_AS(append(EncodeEvent("a", Removed())), std::out_of_range);
  CHECK_THAT(append({"a", "Unknown"}).status().ToString(), Catch::Contains("could not be read"));
  CHECK(ReasonOf(execute({Note{std::string(2 << 20, 'x')}}).status()) ==
        ErrorReason::kRecordTooLarge);
  CHECK(ReadAll(open.store) == Texts{"x"});
  CHECK(Must(piles.Get("a"))->notes == Texts{"x"});
  CHECK(Must(piles.Get("a"))->removals == 0);
}

TEST_CASE("a load includes the events of its command, and those of a lost attempt are dropped") {
  const OpenStore open;
  const Aggregates<Pile> piles(open.store);
  int attempts = 0;
  Must(open.store.Execute("", [&](Command& command) {
    const auto before = Must(piles.Get(command, "a"));
    const std::size_t size = before->notes.size();
    for (std::size_t added = 1; added <= 2; ++added) {
      command.Append(EncodeEvent("a", Note{"own"}));
      command.Append(EncodeEvent("b", Note{"other"}));
      CHECK(Must(piles.Get(command, "a"))->notes.size() == size + added);
      CHECK(Must(piles.Load(command, "a")).notes.size() == size + added);
    }
    CHECK(before->notes.size() == size);
    if (++attempts == 1) open.Add("a", "rival");
    return absl::OkStatus();
  }));
  int64_t version = kNoStream;
  CHECK(Must(piles.Get("a", &version))->notes == Texts{"rival", "own", "own"});
  CHECK(version == 3);
}

struct Shelf {
  using Event = Notebook::Event;
  static inline int applied = 0;
  Texts notes;
  void Apply(const Note& note) {
    notes.push_back(note.text);
    ++applied;
  }
};

TEST_CASE("a command that keeps conflicting replays its stream only once") {
  const OpenStore open;
  const Aggregates<Shelf> shelves(open.store);
  Must(open.store.Append(std::vector<NewEvent>(100, {"a", "Note"})));
  Must(shelves.Get("a"));
  Shelf::applied = 0;
  int attempts = 0;
  Must(shelves.Execute("a", "", [&](const Shelf&) {
    if (++attempts < 5) open.Add("a", "rival");
    return std::vector<Shelf::Event>{Note{"own"}};
  }));
  CHECK(Shelf::applied < 200);
  CHECK(Must(shelves.Get("a"))->notes == ReadAll(open.store));
}

TEST_CASE("a repeated append may have stored its event under an earlier name") {
  const OpenStore open;
  Must(open.store.Append({EncodeEvent("a", Paid{1})}, {"id"}));
  CHECK(Must(open.store.Append({EncodeEvent("a", Deposited{100})}, {"id"})).is_duplicate);
}

struct Incomplete {
  using Event = Notebook::Event;
  int32_t listed = 0, omitted = 0;
  using Serde = MembersSerde<&Incomplete::listed>::Omitting<&Incomplete::omitted>;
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
