// The projection runner.
#include "eventlog/projection.h"

#include <atomic>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "components/event_store/stores.h"
#include "eventlog/dead_letter.h"
#include "eventlog/internal/view_notes.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "support/golden.h"

namespace eventlog::test {
namespace {

using ViewState = ProjectionDescription::State;
constexpr absl::Duration kPatience = absl::Minutes(1);

// Copies the data of events to the topic "view". It rejects "bad", and fails "flaky" twice.
struct CopyingView {
  ProjectionOptions Options() {
    const auto apply = [this](const EventView& event, WriteBatch& batch) {
      batch.Append(view, {.value = event.data()});
      if (event.data() == "bad") return absl::InvalidArgumentError("it is bad");
      const bool fails = event.data() == "flaky" && ++failures <= 2;
      return fails ? absl::UnavailableError("later") : absl::OkStatus();
    };
    return {.name = "copy", .apply = apply, .retry_backoff = absl::Milliseconds(1)};
  }
  Texts Read(const std::string& topic = "view") {
    Consumer consumer = Must(open.log.NewConsumer({.topics = {topic}}));
    Texts values;
    for (ConsumerRecords records; !records.caught_up();) {
      Must(consumer.Poll(absl::ZeroDuration(), &records));
      for (const RecordView& record : records) {
        values.emplace_back(record.headers().Last(DeadLetter::kOffset).value_or(record.value()));
      }
    }
    return values;
  }

  OpenStore open;
  Topic view = Must(open.log.OpenTopic("view"));
  std::atomic<int> failures = 0;
};

TEST_CASE_METHOD(CopyingView, "a projection cannot take the name of one of another store") {
  open.Add("s", "a");
  Projection first = Must(Projection::Start(open.store, Options()));
  Must(first.CatchUp(kPatience));
  ProjectionOptions options = Options();
  options.standby = true;
  const EventStore other = Must(EventStore::Open(open.log, "other"));
  CHECK_THAT(Projection::Start(other, options).status().ToString(),
             Catch::Contains("is in use for events"));
}

TEST_CASE_METHOD(CopyingView, "a projection retries errors, and a standby continues exactly once") {
  for (const char* data : {"a", "flaky", "b"}) open.Add("s", data);
  Projection first = Must(Projection::Start(open.store, Options()));
  CHECK(ReasonOf(Projection::Start(open.store, Options()).status()) == ErrorReason::kGroupActive);
  ProjectionOptions options = Options();
  options.standby = true;
  Projection second = Must(Projection::Start(open.store, options));
  Must(second.CatchUp(kPatience));
  CHECK(second.Describe().state == ViewState::kStandby);
  first.Close();
  CHECK(first.Describe().events == 3);
  open.Add("s", "c");
  Must(second.CatchUp(kPatience));
  CHECK(Read() == Texts{"a", "flaky", "b", "c"});
  open.Add("s", "bad");
  Must(open.log.Close());
  while (second.Describe().state != ViewState::kStopped) absl::SleepFor(absl::Milliseconds(1));
  CHECK(ReasonOf(second.Describe().error) == ErrorReason::kClosed);
}

TEST_CASE_METHOD(CopyingView, "a rejected event stops or blocks a projection, or is skipped") {
  open.Add("s", "a");
  Must(open.store.Append({{"s", "T", "b"}, {"s", "T", "bad"}, {"s", "T", "bad"}, {"s", "T", "c"}}));
  ProjectionOptions options = Options();
  options.on_rejection = GENERATE(OnRejection::kRetry, OnRejection::kStop, OnRejection::kSkip);
  options.dead_letter_topic = "skipped";
  Projection projection = Must(Projection::Start(open.store, options));
  if (options.on_rejection == OnRejection::kSkip) {
    Must(projection.CatchUp(kPatience));
    CHECK(Read() == Texts{"a", "b", "c"});
    CHECK(Read("skipped") == Texts{"2", "3"});
    CHECK(projection.Describe().skipped == 2);
    return;
  }
  while (projection.Describe().error.ok()) absl::SleepFor(absl::Milliseconds(1));
  const ProjectionDescription stuck = projection.Describe();
  CHECK(stuck.state ==
        (options.on_rejection == OnRejection::kStop ? ViewState::kStopped : ViewState::kRetrying));
  CHECK(ActualOffset(stuck.error) == 2);
  CHECK(stuck.checkpoint == 0);
  CHECK_THAT(projection.CatchUp(absl::ZeroDuration()).ToString(), Catch::Contains("it is bad"));
  CHECK(Read() == Texts{"a"});
}

TEST_CASE_METHOD(CopyingView, "a projection stops at an erasure unless it handles it") {
  open.Add("s", "a");
  open.Erase({.stream = "other"});
  ProjectionOptions options = Options();
  CHECK_THAT(Must(Projection::Start(open.store, options)).CatchUp(kPatience).ToString(),
             Catch::Contains("ProjectionOptions::erase"));
  options.erase = [this](const Erasure& erasure, WriteBatch& batch) {
    batch.Append(view, {.value = "-" + erasure.stream});
    return absl::OkStatus();
  };
  Must(Must(Projection::Start(open.store, options)).CatchUp(kPatience));
  CHECK(Read() == Texts{"a", "-other"});
}

TEST_CASE_METHOD(CopyingView, "a view in a topic has a query, a version and rebuilds") {
  open.Add("s", "a");
  open.Add("t", "b");
  ProjectionOptions options = Options();
  options.query = {{.stream = "s"}};
  Must(Must(Projection::Start(open.store, options)).CatchUp(kPatience));
  options.query.push_back({.stream = "s", .types = {"Note"}});  // selects the same events
  Must(Must(Projection::Start(open.store, options)).CatchUp(kPatience));
  options.query = {};
  CHECK(ReasonOf(Projection::Start(open.store, options).status()) == ErrorReason::kConfigMismatch);
  options.version = 2;
  CHECK(ReasonOf(Projection::Start(open.store, options).status()) == ErrorReason::kInvalidOption);
  options.reset = [this](WriteBatch& batch) {
    batch.Append(view, {.value = "reset"});
    return absl::OkStatus();
  };
  Projection projection = Must(Projection::Start(open.store, options));
  Must(projection.CatchUp(kPatience));
  Must(open.store.RebuildView("copy"));
  Must(projection.CatchUp(kPatience));
  CHECK(Read() == Texts{"a", "reset", "a", "b", "reset", "a", "b"});
  projection.Close();
  Must(open.store.DropView("copy", nullptr));
  CHECK(Must(open.store.ListSubscriptions()).empty());
}

TEST_CASE_METHOD(CopyingView, "the notes of a view match their golden file",
                 "[not-guest][not-leader][not-disk]") {
  ProjectionOptions options = Options();
  options.query = {{.stream = "a b", .tags = {"x&y|\xff%"}, .types = {"B", "A"}},
                   {.tags = {"t=1"}}};
  options.version = 7;
  options.reset = [](WriteBatch& /*batch*/) { return absl::OkStatus(); };
  for (int start = 0; start < 2; ++start) Must(Projection::Start(open.store, options)).Close();
  Must(open.store.RebuildView("copy"));
  std::string text;
  for (const auto& [key, note] : Must(internal::ReadViewNotes(open.log, "events", "copy"))) {
    text += fmt::format("{}\t{}\t{}\n", key, note.number, note.text);
  }
  absl::StrReplaceAll({{Must(open.log.DescribeTopic("events")).topic_id, "ID"}}, &text);
  CHECK(text == Golden("view_notes", text));
}

TEST_CASE("a rejected event costs other events no call unless it has added to the batch") {
  OpenStore open;
  Must(open.store.Append(std::vector<NewEvent>(100, {.type = "T"})));
  const Topic topic = Must(open.log.OpenTopic("view"));
  const bool adds = GENERATE(false, true);
  int calls = 0;
  const auto apply = [&](const EventView& event, WriteBatch& batch) {
    ++calls;
    if (adds) batch.Append(topic, {.value = "x"});
    return event.position() % 2 == 0 ? absl::OkStatus() : absl::InvalidArgumentError("odd");
  };
  Projection projection =
      Must(Projection::Start(open.store, {.apply = apply, .on_rejection = OnRejection::kSkip}));
  Must(projection.CatchUp(kPatience));
  CHECK(calls == (adds ? 150 : 100));
  CHECK(projection.Describe().skipped == 50);
  CHECK(Must(topic.GetWatermarks(0)).log_end_offset == (adds ? 50 : 0));
}

TEST_CASE("WaitFor waits for a projection in real time, and never advances a manual clock") {
  ManualClock clock;
  const OpenStore open({.memory = true, .clock = &clock});
  const absl::Time start = clock.Now();
  const auto apply = [](const EventView& /*event*/, WriteBatch& /*batch*/) {
    absl::SleepFor(absl::Milliseconds(5));
    return absl::OkStatus();
  };
  const Projection view = Must(Projection::Start(open.store, {.name = "view", .apply = apply}));
  for (int i = 0; i < 3; ++i) CHECK(open.store.WaitFor("view", open.Add("s", ""), kPatience).ok());
  CHECK(absl::IsDeadlineExceeded(open.store.WaitFor("other", 0, absl::Milliseconds(1))));
  CHECK(clock.Now() == start);
}

// It has only the required methods. Every third commit fails, in turn before and after it takes
// effect.
struct UnreliableDatabase final : ViewDatabase {
  absl::StatusOr<int64_t> Begin(std::string_view /*name*/) override {
    pending = text;
    return stored;
  }
  absl::Status Commit(std::string_view /*name*/, int64_t checkpoint) override {
    if (++commits % 6 != 0) text = pending, stored = checkpoint;
    return commits % 3 == 0 ? absl::UnavailableError("lost") : absl::OkStatus();
  }
  void Rollback() override {}

  std::string text, pending;
  int64_t stored = kStartPosition;
  int commits = 0;
};

TEST_CASE("the checkpoint in a view's database decides where a projection continues") {
  const OpenStore open;
  const auto database = std::make_shared<UnreliableDatabase>();
  const std::string letters = "abcdefghijklmnop";
  for (const char letter : letters) open.Add("s", {letter});
  const auto run = [&] {
    const auto apply = [&](const EventView& event, WriteBatch& /*batch*/) {
      database->pending += event.data();
      return absl::OkStatus();
    };
    EVENTLOG_ASSIGN_OR_RETURN(Projection projection,
                              Projection::Start(open.store, {.name = "view",
                                                             .apply = apply,
                                                             .database = database,
                                                             .retry_backoff = absl::Milliseconds(1),
                                                             .max_poll_events = 2}));
    return projection.CatchUp(kPatience);
  };
  Must(run());
  CHECK(database->text == letters);
  Must(open.store.WaitFor("view", 15, absl::ZeroDuration()));
  database->text = "abc", database->stored = 2;  // the database is restored
  Must(run());
  CHECK(database->text == letters);
  database->text = "", database->stored = kStartPosition;  // the view is emptied
  Must(run());
  CHECK(database->text == letters);
  database->stored = 99;
  CHECK(ReasonOf(run()) == ErrorReason::kBeyondHighWatermark);
}

}  // namespace
}  // namespace eventlog::test
