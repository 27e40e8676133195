// Erasures with a deadline, and the lists for operators.
#include <atomic>
#include <thread>

#include "components/event_store/stores.h"
#include "event_store/archive.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "support/lab/simulated_disk.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

bool HasText(SimulatedDisk& disk, const std::string& text) {
  return std::ranges::any_of(disk.Files(), [&](const std::string& file) {
    return disk.Contents(file).find(text) != std::string::npos;
  });
}

TEST_CASE("hidden events that are on disk after their deadline are reported and removed",
          "[once]") {
  using State = ErasureSummary::State;
  SimulatedDisk disk;
  ManualClock clock;
  const OpenStore open({.directory = "log", .clock = &clock, .file_system = &disk});
  open.Add("a", "SECRET", {"ann"}, "id");
  open.Add("a", "kept");
  open.Add("b", "SECRET", {"ann"});
  for (const char* format : {"1", "2"})
    Must(Aggregates<Notebook>(open.store, {1, format}).Load("a"));
  CHECK(Must(open.store.Hide({{.tag = "typo"}}, absl::Hours(48))).events == 0);
  CHECK(Must(open.store.Hide({{.tag = "ann"}, {.stream = "b"}}, absl::Hours(24))).events == 2);
  CHECK(Must(open.store.Hide({{.tag = "ann"}}, absl::Hours(72))).events == 0);
  CHECK(ReadAll(open.Other()) == Texts{"kept"});
  CHECK(Must(Aggregates<Notebook>(open.store, {1, "1"}).Load("a")).text == "kept");
  CHECK(HasText(disk, "SECRET"));
  CHECK(Must(open.store.Describe()).overdue_erasures.empty());
  CHECK(Must(open.store.Describe()).erasure_deadline == clock.Now() + absl::Hours(24));

  clock.Advance(absl::Hours(24));
  CHECK(Must(open.store.Describe()).overdue_erasures ==
        std::vector<Erasure>{{.stream = "b"}, {.tag = "ann"}});
  CHECK(Must(open.store.ListErasures())[0].state == State::kHidden);
  CHECK(Must(open.store.ListErasures())[1].state == State::kOverdue);
  Must(GENERATE(true, false) ? open.store.FinishErasures() : open.Other().Describe().status());
  CHECK_FALSE(HasText(disk, "SECRET"));
  CHECK(Must(open.store.Describe()).unfinished_erasures.empty());
  CHECK(Must(open.store.ListErasures())[3].state == State::kFinished);
  CHECK(open.Add("a", "", {}, "id") == 0);
  CHECK(
      absl::IsInvalidArgument(open.store.Hide({{.tag = "t"}}, absl::InfiniteDuration()).status()));
}

TEST_CASE("hundreds of waiting erasures hide exactly the earlier events", "[once]") {
  const OpenStore open;
  Texts expected;
  for (int i = 0; i < 300; ++i) {
    const std::string name = std::to_string(i);
    Must(open.store.Append({{name, "T", "hidden"}}));
    CHECK(Must(open.store.Hide({{.stream = name}}, absl::Hours(1))).events == 1);
    Must(open.store.Append({{name, "T", expected.emplace_back(name)}}));
  }
  CHECK(ReadAll(open.store) == expected);
  CHECK(ReadAll(open.Other()) == expected);
}

TEST_CASE(
    "a read finishes with the current events although each of its disk reads meets an erasure",
    "[once]") {
  SimulatedDisk disk;
  FaultFileSystem files(&disk);
  const LogOptions options = {.directory = "log",
                              .background_thread = false,
                              .file_system = &files,
                              .tuning = {.cache_bytes = 0}};
  {
    const OpenStore first(options);
    for (const std::string name : {"a", "b", "c", "d", "e", "f"}) first.Add(name, name);
  }
  const OpenStore open(options);
  const bool hides_old = GENERATE(false, true);
  const int appended = GENERATE(0, 1, 3);
  const EventRange range = {.before = GENERATE(int64_t{4}, int64_t{8}, EventRange().before),
                            .limit = GENERATE(1, 2, 6, 7, 100),
                            .backwards = GENERATE(false, true)};
  CAPTURE(hides_old, appended, range.before, range.limit, range.backwards);
  ReadAll(open.store, {}, range);  // loads the segment's index, which is read under a lock
  constexpr int kMaxErasures = 100;
  int erasures = 0;
  const auto change = [&] {
    ++erasures;
    for (int i = 0; i < appended; ++i) {
      const std::string data = fmt::format("{}-{}", erasures, i);
      EVENTLOG_RETURN_IF_ERROR(open.store.Append({{"new", "T", data}}).status());
    }
    return open.store.Hide({{.stream = hides_old ? "b" : "absent"}}, absl::Hours(1)).status();
  };
  files.Intercept([&, reader = std::this_thread::get_id()](const FaultFileSystem::Call& call) {
    const bool is_read = call.name == "ReadAt" && std::this_thread::get_id() == reader;
    return is_read && erasures < kMaxErasures ? Concurrently(change) : absl::OkStatus();
  });
  EventPage page;
  Must(open.store.Read({}, range, &page));
  files.Heal();
  CHECK((erasures > 0 && erasures < kMaxErasures));
  EventPage expected;
  Must(open.store.Read({}, range, &expected));
  CHECK(DataOf(page) == DataOf(expected));
  CHECK(page.next().limit == range.limit);
  CHECK(ReadAll(open.store, {}, page.next()) == ReadAll(open.store, {}, expected.next()));
  if (page.caught_up()) CHECK(ReadAll(open.store, {}, page.next()).empty());
}

TEST_CASE("reads in every process finish, and see one state, while events are hidden continuously",
          "[once]") {
  const TempDir directory;
  const OpenStore owner({.directory = directory.path(), .shared = true});
  const OpenStore guest({.directory = directory.path(), .shared = true});
  const bool removes = GENERATE(false, true);
  for (int i = 0; i < 500; ++i) Must(owner.store.Append({{"other", "T", "other"}}));
  Must(owner.store.Append({{"seat", "T", "0", {"0"}}}));
  // The seat always has its newest holder, and at times also the previous one.
  std::atomic<bool> has_failed = false;
  const std::jthread rival([&](const std::stop_token& stop) {
    for (int holder = 1; !stop.stop_requested() && !has_failed; ++holder) {
      const std::string name = std::to_string(holder);
      const auto added = owner.store.Append({{"seat", "T", name, {name}}});
      const auto hidden = owner.store.Hide({{.tag = std::to_string(holder - 1)}}, absl::Hours(1));
      has_failed = !added.ok() || !hidden.ok() ||
                   (removes && holder % 16 == 0 && !owner.store.FinishErasures().ok());
    }
  });
  for (int i = 0; i < 60; ++i) {
    EventPage page;
    Must((i % 2 == 0 ? owner : guest).store.Read({}, {.backwards = i % 3 == 0}, &page));
    Texts holders = DataOf(page);
    REQUIRE(page.caught_up());
    REQUIRE(std::erase(holders, "other") == 500);
    REQUIRE((holders.size() == 1 || holders.size() == 2));
    REQUIRE(std::abs(std::stoi(holders.front()) - std::stoi(holders.back())) + 1 ==
            std::ssize(holders));
  }
  CHECK(!has_failed);
}

TEST_CASE("an export finishes although an erasure begins at each of its entries", "[once]") {
  const OpenStore open;
  open.Add("a", "kept");
  int entries = 0;
  Must(event_store_internal::ExportStore(open.store, [&](const auto&) {
    if (++entries == 100) return absl::InternalError("the export does not finish");
    return open.store.Hide({{.stream = "b"}}, absl::Hours(1)).status();
  }));
}

TEST_CASE("an export keeps the ID of a command whose event is removed while it runs", "[once]") {
  using event_store_internal::ArchivedCommand;
  using event_store_internal::ArchiveEntry;
  const OpenStore open;
  const int64_t existing = GENERATE(0, 1);  // only passes that begin after 0 count their records
  if (existing > 0) open.Add("a", "first");
  Texts commands;
  Must(event_store_internal::ExportStore(open.store, [&](const ArchiveEntry& entry) {
    if (std::holds_alternative<event_store_internal::ArchiveBegin>(entry.content)) {
      // These records are exported in a second pass, in which the removal precedes the last read.
      Must(open.store.Append(std::vector<NewEvent>(2000, {"a", "T"})));
      open.Add("b", "secret", {}, "id");
      Must(open.store.Hide({{.stream = "b"}}, absl::Hours(1)));
    }
    if (entry.position == existing) Must(open.store.FinishErasures());
    if (const auto* const command = std::get_if<ArchivedCommand>(&entry.content)) {
      commands.push_back(command->id);
    }
    return absl::OkStatus();
  }));
  CHECK(commands == Texts{"id"});
}

TEST_CASE("names are listed in pages, and subscriptions with their lag") {
  OpenStore open;
  for (const char* stream : {"order-3", "cart-1", "order-1", "order-2", "order-1", ""}) {
    open.Add(stream, "", {"t"});
  }
  const auto list = [&](const NameQuery& query) {
    Texts names;
    for (const NameSummary& each : Must(open.store.ListNames(query))) {
      names.push_back(each.name + " " + std::to_string(each.events) + " " +
                      std::to_string(each.last_position));
    }
    return names;
  };
  CHECK(list({.prefix = "order-", .limit = 2}) == Texts{"order-1 2 4", "order-2 1 3"});
  CHECK(list({.after = "order-2"}) == Texts{"order-3 1 0"});
  CHECK(list({NameQuery::Kind::kType}) == Texts{"Note 6 5"});
  CHECK(list({NameQuery::Kind::kTag}) == Texts{"t 6 5"});
  Must(open.store.Subscribe({.name = "view", .after = 1}));
  const auto subscriptions = Must(open.store.ListSubscriptions());
  REQUIRE(subscriptions.size() == 1);
  CHECK(subscriptions[0].lag == 4);
  CHECK(Must(ListEventStores(open.log)) == Texts{"events"});
}

}  // namespace
}  // namespace eventlog::test
