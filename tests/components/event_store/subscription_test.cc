// Subscriptions, checkpoints and WaitFor.
#include <future>

#include "components/event_store/stores.h"
#include "eventlog/testing/manual_clock.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

TEST_CASE("a poll ends with a complete commit", "[promise:event-order]") {
  const OpenStore open;
  for (const std::size_t size : {1U, 5000U, 1U, 1U, 3U}) {
    Must(open.store.Append(std::vector<NewEvent>(size, {"a", "T"})));
  }
  const EventQuery query = GENERATE(EventQuery(), EventQuery{{.stream = "a"}});
  auto subscription = Must(open.store.Subscribe({.query = query, .max_poll_events = 2}));
  for (const std::size_t size : {5001U, 2U, 3U, 0U}) CHECK(PollOnce(&subscription).size() == size);
}

TEST_CASE("a checkpoint passes skipped events, and the next subscription continues from it") {
  ManualClock clock;
  OpenStore open({.memory = true, .clock = &clock});
  SubscriptionOptions options = {.name = "view", .query = {{.stream = "a"}}};
  auto subscription = Must(open.store.Subscribe(options));
  CHECK(ReasonOf(open.store.Subscribe(options).status()) == ErrorReason::kGroupActive);
  open.Add("a", "0");
  const int64_t skipped = open.Add("b", "1");
  CHECK(PollOnce(&subscription) == Texts{"0"});
  CHECK(ActualOffset(open.store.WaitFor("view", skipped, absl::Milliseconds(1))) == kStartPosition);
  WriteBatch batch;
  Must(GENERATE(true, false) ? subscription.Commit() : subscription.CommitIn(&batch));
  Must(open.log.Write(batch));
  Must(open.store.WaitFor("view", skipped, absl::ZeroDuration()));
  Must(subscription.Close());
  CHECK(ReasonOf(subscription.Commit()) == ErrorReason::kClosed);

  open.Add("a", "2");
  subscription = Must(open.store.Subscribe(options));
  CHECK(PollOnce(&subscription) == Texts{"2"});
  Must(subscription.Close());

  options.after = kStartPosition;
  subscription = Must(open.store.Subscribe(options));
  CHECK(absl::IsDeadlineExceeded(open.store.WaitFor("view", 0, absl::ZeroDuration())));
  CHECK(PollOnce(&subscription) == Texts{"0", "2"});
  CHECK(ReasonOf(Must(open.store.Subscribe({})).Commit()) == ErrorReason::kNoGroup);
}

TEST_CASE("a writer waits for a projection in another process of a shared log") {
  const TempDir directory;
  OpenStore owner({.directory = directory.path(), .shared = true});
  OpenStore guest({.directory = directory.path(), .shared = true});
  const bool owner_writes = GENERATE(true, false);
  const OpenStore& writer = owner_writes ? owner : guest;
  auto subscription = Must((owner_writes ? guest : owner).store.Subscribe({.name = "view"}));
  std::atomic<std::size_t> seen = 0;
  auto projection = std::async(std::launch::async, [&] {
    for (EventPage page;;) {
      EVENTLOG_RETURN_IF_ERROR(subscription.Poll(absl::InfiniteDuration(), &page));
      seen += page.size();
      EVENTLOG_RETURN_IF_ERROR(subscription.Commit());
    }
  });
  for (std::size_t i = 1; i <= 50; ++i) {
    CHECK(writer.store.WaitFor("view", writer.Add("a", ""), absl::Minutes(1)).ok());
    CHECK(seen == i);
  }
  subscription.Wakeup();
  CHECK(ReasonOf(projection.get()) == ErrorReason::kWokenUp);
}

TEST_CASE("closing the log ends Poll and WaitFor") {
  OpenStore open;
  auto subscription = Must(open.store.Subscribe({}));
  EventPage page;
  const absl::Duration forever = absl::InfiniteDuration();
  auto poll = std::async(std::launch::async, [&] { return subscription.Poll(forever, &page); });
  auto wait = std::async(std::launch::async, [&] { return open.store.WaitFor("v", 0, forever); });
  CHECK(poll.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout);
  Must(open.log.Close());
  CHECK(ReasonOf(poll.get()) == ErrorReason::kClosed);
  CHECK(ReasonOf(wait.get()) == ErrorReason::kClosed);
}

}  // namespace
}  // namespace eventlog::test
