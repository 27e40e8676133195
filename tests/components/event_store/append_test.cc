// Appends, commands and the rejection of bad input.
#include <map>
#include <thread>

#include "absl/time/clock.h"
#include "components/event_store/stores.h"
#include "eventlog/managed_topic.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

TEST_CASE("an event is read back with all its fields") {
  const OpenStore open;
  const NewEvent full = {.stream = "a",
                         .type = "T",
                         .data = std::string("\0x", 2),
                         .tags = {"x", "y", "x"},
                         .schema_version = 3,
                         .metadata = Headers({{"user", "ann"}}),
                         .timestamp = absl::FromUnixSeconds(5)};
  CHECK(Must(open.store.Append({full, {.type = "Empty"}}, {"id"})).position == 1);
  EventPage page;
  Must(open.store.Read({}, {}, &page));
  REQUIRE(DataOf(page) == Texts{full.data, ""});
  CHECK(page[0].stream() == "a");
  CHECK(page[0].type() == "T");
  CHECK(page[0].tags() == std::vector<std::string_view>{"x", "y"});
  CHECK(page[0].schema_version() == 3);
  CHECK(page[0].metadata().view().size() == 1);
  CHECK(page[0].metadata().view().Last("user") == "ann");
  CHECK(page[0].timestamp() == full.timestamp);
  CHECK(page[0].commit_position() == 1);
  CHECK(page[1].stream().empty());
  CHECK(page[1].schema_version() == 1);
}

TEST_CASE("a wrong expected version rejects the whole commit and its jobs") {
  OpenStore open;
  open.Add("b", "0");
  open.Add("b", "1");
  open.Add("c", "2");
  const Topic jobs = Must(open.log.OpenTopic("jobs"));
  WriteBatch batch;
  batch.Append(jobs, {.value = "mail"});
  const auto append = [&](int64_t version) {
    return open.store
        .Append({{"a", "T", "3", {}, kNoStream}, {"b", "T", "4", {}, version}}, {.with = &batch})
        .status();
  };
  for (const int64_t wrong : {-1, 0, 2, 99}) {
    const absl::Status conflict = append(wrong);
    CHECK(ReasonOf(conflict) == ErrorReason::kConflict);
    CHECK(ActualOffset(conflict) == 1);
    CHECK(FailedIndex(conflict) == 1U);
  }
  Must(append(1));
  CHECK(ReadAll(open.store) == Texts{"0", "1", "2", "3", "4"});
  CHECK(Must(jobs.GetWatermarks(0)).high_watermark == 1);
}

TEST_CASE("concurrent repetitions of a command store it and its jobs once") {
  const TempDir directory;
  OpenStore open({.directory = directory.path()});
  const Topic jobs = Must(open.log.OpenTopic("jobs", {.key_index = true}));
  const std::vector<NewEvent> events(GENERATE(0U, 2U), {"a", "T"});
  const int64_t job_version = GENERATE(kAnyOffset, kNoRecord);
  std::vector<std::vector<int64_t>> positions(8);
  std::vector<std::jthread> threads;
  threads.reserve(positions.size());
  for (std::vector<int64_t>& own : positions) {
    threads.emplace_back([&] {
      for (int i = 0; i < 50; ++i) {
        WriteBatch batch;
        batch.Append(jobs,
                     {.key = std::to_string(i), .value = "", .expected_version = job_version});
        const auto result = open.store.Append(events, {std::to_string(i), {}, &batch});
        if (result.ok()) own.push_back(result->position);
      }
    });
  }
  threads.clear();
  for (const auto& own : positions) CHECK(own == positions[0]);
  CHECK(ReadAll(open.store).size() == 50 * events.size());
  CHECK(Must(jobs.GetWatermarks(0)).high_watermark == 50);
}

TEST_CASE("a command is retried exactly if what it has read changes") {
  const OpenStore open;
  const auto attempts_with = [&](const EventQuery& query, const std::function<void()>& change) {
    int attempts = 0;
    Must(open.store.Execute("", [&](Command& command) {
      EVENTLOG_RETURN_IF_ERROR(command.Read(query, [](auto&) { return absl::OkStatus(); }));
      if (++attempts == 1) change();
      command.Append({.type = "Done"});
      return absl::OkStatus();
    }));
    return attempts;
  };
  const EventQuery both = {{.tags = {"x", "y"}}};
  CHECK(attempts_with(both, [&] { open.Add("a", "", {"y", "z", "x"}); }) == 2);
  CHECK(attempts_with(both, [&] { open.Add("y", "", {"x"}), open.Add("x", "", {"y"}); }) == 1);
  CHECK(attempts_with({{.stream = "a", .types = {"Other"}}}, [&] { open.Add("a", ""); }) == 1);
  CHECK(attempts_with({}, [&] { open.Add("b", ""); }) == 2);
  CHECK(attempts_with(both, [&] { open.Erase({.stream = "a"}); }) == 2);
}

TEST_CASE("a command that reads the last event is retried if another one follows") {
  const OpenStore open;
  for (const char* number : {"1", "2"}) open.Add("invoices", number);
  Texts seen;
  Must(open.store.Execute("", [&](Command& command) {
    CHECK_FALSE(Must(command.Last({{.stream = "none"}})).has_value());
    seen.emplace_back(Must(command.Last({{.stream = "invoices"}}))->data());
    if (seen.size() == 1) open.Add("invoices", "3");
    command.Append({.type = "Done"});
    return absl::OkStatus();
  }));
  CHECK(seen == Texts{"2", "3"});
}

TEST_CASE("a handler cannot use its store through another handle, or from a nested command") {
  OpenStore open;
  const EventStore again = open.Other();
  const EventStore nested = Must(EventStore::Open(open.log, "nested"));
  const auto read = [&](Command&) { return again.Version("a").status(); };
  CHECK(ReasonOf(open.store.Execute("", read).status()) == ErrorReason::kInCallback);
  const auto nest = [&](Command&) { return nested.Execute("", read).status(); };
  CHECK(ReasonOf(open.store.Execute("", nest).status()) == ErrorReason::kInCallback);
  Must(nested.Execute("", read));
}

TEST_CASE("a command that always conflicts ends after retry_timeout") {
  const OpenStore open({.memory = true}, {.retry_timeout = absl::Milliseconds(5)});
  const auto result = open.store.Execute("id", [&](Command& command) {
    open.Add("a", "");
    return command.Read({}, [](auto&) { return absl::OkStatus(); });
  });
  CHECK(ReasonOf(result.status()) == ErrorReason::kConflict);
  CHECK_THAT(result.status().ToString(), Catch::Contains("retry_timeout"));
}

TEST_CASE("continuous appends or erasures in the owner do not starve a slow command in a guest") {
  const TempDir directory;
  const OpenStore owner({.directory = directory.path(), .shared = true});
  const OpenStore guest({.directory = directory.path(), .shared = true});
  const bool erases = GENERATE(false, true);
  Log log = owner.log.NewHandle();
  std::atomic<int> changes = 0;
  const std::jthread rival([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const auto store = EventStore::Open(log, "events");  // as a short-lived process does
      if (erases) {
        changes += store->Erase({.tag = "t"}).ok();
      } else {
        changes += store->Append({{"a", "T"}}).ok();
      }
    }
  });
  while (changes == 0) absl::SleepFor(absl::Milliseconds(1));
  Must(guest.store.Execute("id", [&](Command& command) {
    absl::SleepFor(absl::Milliseconds(200));
    return command.Read({{.stream = "a"}}, [](auto&) { return absl::OkStatus(); });
  }));
}

TEST_CASE("a handler cannot bypass its command") {
  const OpenStore open;
  Must(open.store.Execute("", [&](Command&) {
    for (const absl::Status& status :
         {open.store.Append({{"a", "T"}}).status(), open.store.Version("a").status(),
          Aggregates<Notebook>(open.store).Load("a").status()}) {
      CHECK(ReasonOf(status) == ErrorReason::kInCallback);
    }
    return absl::OkStatus();
  }));
  CHECK(ReadAll(open.store).empty());
}

TEST_CASE("a command's own errors and expected versions are not retried or remembered") {
  const OpenStore open;
  int attempts = 0;
  for (const absl::Status& outcome : {absl::AbortedError("no"), absl::OkStatus()}) {
    const auto result = open.store.Execute("id", [&](Command& command) {
      ++attempts;
      command.Append({"a", "T", "", {}, 7});
      return outcome;
    });
    CHECK(absl::IsAborted(result.status()));
  }
  CHECK(attempts == 2);
  CHECK(Must(open.store.Describe()).head == kStartPosition);
}

TEST_CASE("an invalid event is rejected with its index and the cause") {
  const OpenStore open;
  const std::pair<NewEvent, std::string> cases[] = {
      {{.stream = "a"}, "the type is empty"},
      {{"a", "T", "", Texts(65, "t")}, "65 tags; the limit is 64"},
      {{"a", "T", "", {""}}, "a tag is empty"},
      {{std::string(1025, 's'), "T"}, "stream name has 1025 bytes"},
      {{"", "T", "", {}, kNoStream}, "needs a stream"},
      {{"a", "T", "", {}, kNoRecord}, "expected_version is -3"},
      {{.type = "T", .schema_version = 0}, "schema_version is 0"},
      {{.type = "T", .metadata = Headers({{"@erasure", "started"}})}, "reserved"},
      {{"a", "T", std::string(2 << 20, 'x')}, "max_record_bytes"}};
  for (const auto& [event, cause] : cases) {
    const absl::Status status = open.store.Append({{"a", "T"}, event}).status();
    CHECK(absl::IsInvalidArgument(status));
    CHECK(FailedIndex(status) == 1U);
    CHECK_THAT(status.ToString(), Catch::Contains("event 1") && Catch::Contains(cause));
  }
  CHECK(ReadAll(open.store).empty());
}

TEST_CASE("invalid queries, positions and handles are rejected") {
  OpenStore open;
  EventPage page;
  CHECK(absl::IsInvalidArgument(open.store.Read({EventFilter()}, {}, &page)));
  CHECK(absl::IsInvalidArgument(open.store.Read({{.stream = "", .types = {"T"}}}, {}, &page)));
  CHECK(absl::IsInvalidArgument(open.store.Read({}, {.limit = 0}, &page)));
  CHECK(absl::IsInvalidArgument(open.store.Read({}, {.after = -2}, &page)));
  CHECK(absl::IsInvalidArgument(open.store.Erase({}).status()));
  CHECK(absl::IsInvalidArgument(open.store.Erase({"a", "b"}).status()));
  CHECK(absl::IsOutOfRange(open.store.Append({}, {.conditions = {{.after = 0}}}).status()));
  CHECK(absl::IsOutOfRange(open.store.Subscribe({.after = 0}).status()));
  CHECK(ReadAll(open.store, {}, {.after = INT64_MAX}).empty());
  CHECK(ReasonOf(EventStore().Read({}, {}, &page)) == ErrorReason::kClosed);
  Must(open.log.DeleteTopic("events"));
  CHECK(ReasonOf(open.store.Read({}, {}, &page)) == ErrorReason::kUnknownTopic);
  Must(open.log.Close());
  CHECK(ReasonOf(open.store.Append({}).status()) == ErrorReason::kClosed);
}

TEST_CASE("rare and frequent tags are read in pages from a large active segment") {
  const OpenStore open;
  std::vector<NewEvent> events(50'000, {.type = "T"});
  std::map<std::string, Texts> expected;
  for (std::size_t i = 0; i < events.size(); ++i) {
    events[i].data = std::to_string(i);
    for (const std::size_t every : {1U, 7U, 4095U, 4096U}) {
      if (i % every != 0) continue;
      expected[events[i].tags.emplace_back(std::to_string(every))].push_back(events[i].data);
    }
  }
  Must(open.store.Append(events));
  for (const auto& [tag, data] : expected) CHECK((ReadAll(open.store, {{.tags = {tag}}}) == data));
}

TEST_CASE("a page of large events is limited in size") {
  const OpenStore open;
  for (int i = 0; i < 300; ++i) open.Add("a", std::string(140'000, 'x'));
  for (const EventQuery& query : {EventQuery(), EventQuery{{.stream = "a"}}}) {
    for (const bool backwards : {false, true}) {
      EventPage page;
      Must(open.store.Read(query, {.backwards = backwards}, &page));
      CHECK(page.size() < 260);
      CHECK(ReadAll(open.store, query, page.next()).size() == 300 - page.size());
    }
  }
}

TEST_CASE("the topic of an event store rejects other writers, retention and compaction") {
  const TempDir directory;
  OpenStore owner({.directory = directory.path(), .shared = true});
  OpenStore guest({.directory = directory.path(), .shared = true});
  auto& [log, store] = GENERATE(true, false) ? owner : guest;
  owner.Add("a", "0");
  const Topic topic = Must(log.OpenTopic("events"));
  WriteBatch batch;
  batch.Append(topic, {.value = "forged"});
  for (const absl::Status& status :
       {topic.Append({.value = "x"}).status(), topic.AppendAll({{.value = "x"}}), log.Write(batch),
        Must(log.NewProducer()).Send(topic, {.value = "x"}), topic.DeleteRecords(0, 1),
        store.Append({}, {.with = &batch}).status()}) {
    CHECK(ReasonOf(status) == ErrorReason::kReservedTopic);
  }
  CHECK(absl::IsInvalidArgument(topic.Compact()));
  for (const TopicOptions& change :
       std::vector<TopicOptions>{{.partitions = 2},
                                 {.durability = Durability::kProcess},
                                 {.retention = absl::Hours(1)},
                                 {.retention_bytes = 1},
                                 {.cleanup_policy = CleanupPolicy::kCompact},
                                 {.key_index = false},
                                 {.configs = {{"managed", "false"}}}}) {
    CHECK(absl::IsInvalidArgument(log.AlterTopic("events", change)));
  }
  Must(log.AlterTopic("events", {.compression_type = CompressionType::kLz4}));
  CHECK(Must(topic.Latest("a")).value == "0");
  CHECK(Must(topic.GetWatermarks(0)).high_watermark == 1);
  Must(log.OpenTopic("plain", {.key_index = true}));
  CHECK(ReasonOf(EventStore::Open(log, "plain").status()) == ErrorReason::kConfigMismatch);
  Must(log.OpenTopic("own.snapshots", {.cleanup_policy = CleanupPolicy::kCompact}));
  CHECK(ReasonOf(EventStore::Open(log, "own").status()) == ErrorReason::kConfigMismatch);
}

TEST_CASE("a managed topic rejects arguments that would corrupt its index") {
  OpenStore open;
  const ManagedTopic topic = Must(ManagedTopic::Open(open.log, "own"));
  CHECK(absl::IsInvalidArgument(
      topic.Write({.records = {{.headers = {{"@a", "1"}, {"@a", "1"}}}}}).status()));
  CHECK(absl::IsInvalidArgument(topic.Write({.unless = {{Header{"plain", "1"}}}}).status()));
  CHECK(Must(topic.Write({.records = {{.value = "0"}, {.value = "1"}}})) == 1);
  CHECK(absl::IsInvalidArgument(topic.Erase({1, 0})));
  CHECK(absl::IsInvalidArgument(topic.Erase({2})));
  CHECK(absl::IsInvalidArgument(topic.Erase({-1})));
}

}  // namespace
}  // namespace eventlog::test
