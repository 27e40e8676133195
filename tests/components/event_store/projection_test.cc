// The projection runner.
#include "eventlog/projection.h"

#include <atomic>

#include "absl/time/clock.h"
#include "components/event_store/stores.h"
#include "eventlog/dead_letter.h"
#include "eventlog/testing/manual_clock.h"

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

TEST_CASE_METHOD(CopyingView, "a projection stops at an erasure unless it handles it",
                 "[not-leader]") {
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

// Every third commit fails, in turn before and after it takes effect.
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
  database->stored = 99;
  CHECK(ReasonOf(run()) == ErrorReason::kBeyondHighWatermark);
}

}  // namespace
}  // namespace eventlog::test
