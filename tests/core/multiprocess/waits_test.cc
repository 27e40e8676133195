// Tests that an unresponsive process never blocks other processes indefinitely or silently.
#include <future>
#include <string>

#include "core/multiprocess/processes.h"
#include "eventlog/metrics.h"
#include "format/file_names.h"
#include "multiprocess/owner/acceptor.h"

namespace eventlog::test {
namespace {

const Times kShortTimeouts = {.report_unresponsive = absl::Milliseconds(300),
                              .give_up = absl::Seconds(1)};

TEST_CASE("when the owner is stopped, writes time out with its PID and reads continue",
          "[shared][promise:shared-waits]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  EventRecorder events;
  Log guest = place.Open(events.observer(), kShortTimeouts);
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "before"}));
  Consumer member = Must(guest.NewConsumer({.group = "g", .topics = {"t"}}));
  ShareConsumer worker = Must(guest.NewShareConsumer({.group = "w", .topics = {"t"}}));
  owner.Stop();

  const absl::Status refused = topic.Append({.value = "withdrawn"}).status();
  CheckError(refused, ErrorReason::kTimedOut, owner.name());
  CheckError(refused, ErrorReason::kTimedOut, "nothing was changed");
  CHECK_THAT(events.Await(LogEvent::Kind::kOwnerSilent), Catch::Contains(owner.name()));
  CHECK_THAT(PrometheusText(guest), Catch::Contains("\neventlog_shared_owner_available 0"));
  CheckError(guest.NewConsumer({.group = "h", .topics = {"t"}}).status(), ErrorReason::kTimedOut);
  CheckError(internal::multiprocess::OpenShared(place.options(), kShortTimeouts).status(),
             ErrorReason::kLocked, owner.name() + ", which is not responding");
  ConsumerRecords records;
  Must(member.Poll(absl::ZeroDuration(), &records));
  CHECK(ValuesOf(records) == Values{"before"});
  Must(worker.Poll(absl::Milliseconds(10), &records));
  CHECK(records.empty());

  owner.Continue();
  Must(topic.Append({.value = "after"}));
  CHECK(ReadTopic(&guest, "t") == Values{"before", "after"});
  CHECK(events.Of(LogEvent::Kind::kOwnerSilent).size() == 1);
  Must(worker.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"before"});
}

TEST_CASE("an append blocked on a stopped owner completes once the owner resumes or is killed",
          "[shared]") {
  const bool is_killed = GENERATE(false, true);
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  EventRecorder events;
  Log guest = place.Open(events.observer(), {.report_unresponsive = absl::Milliseconds(100)});
  const Topic topic = Must(guest.OpenTopic("t"));
  owner.Stop();
  auto appended = std::async([&] { return topic.Append({.value = "once"}).status(); });
  events.Await(LogEvent::Kind::kOwnerSilent);
  is_killed ? owner.Kill() : owner.Continue();
  Must(appended.get());
  CHECK(ReadTopic(&guest, "t") == Values{"once"});
}

TEST_CASE("a caller can interrupt its wait for a stopped owner", "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  Log guest = place.Open({}, {.give_up = absl::InfiniteDuration()});
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "before"}));
  owner.Stop();
  {
    int asked = 0;
    const Interruptible outer([]() -> bool { abort(); });
    const Interruptible interruptible([&] {
      CheckError(guest.Close(), ErrorReason::kInCallback);
      return ++asked == 3;
    });
    CheckError(topic.Append({.value = "withdrawn"}).status(), ErrorReason::kTimedOut,
               "was interrupted; nothing was changed");
    CheckError(guest.NewConsumer({.group = "g", .topics = {"t"}}).status(), ErrorReason::kTimedOut);
    CHECK(asked == 3);
  }
  owner.Continue();
  Must(topic.Append({.value = "after"}));
  CHECK(ReadTopic(&guest, "t") == Values{"before", "after"});
}

TEST_CASE("a caller can interrupt Open while it waits for the process that holds the lock",
          "[shared]") {
  const SharedLogDir place;
  LogOptions options = place.options();
  options.shared = GENERATE(false, true);
  ChildWithLog holder(options);
  holder.Stop();
  options.shared = GENERATE(false, true);
  options.lock_timeout = absl::InfiniteDuration();
  int asked = 0;
  const Interruptible interruptible([&] { return ++asked == 3; });
  CheckError(Log::Open(options).status(), ErrorReason::kLocked);
  CHECK(asked == 3);
}

TEST_CASE("Close and destructors end all waits for a stopped owner", "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  EventRecorder events;
  Log guest = place.Open(events.observer(), {.report_unresponsive = absl::Milliseconds(100),
                                             .give_up = absl::InfiniteDuration()});
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "job"}));
  Producer producer = Must(guest.NewProducer());
  std::promise<absl::Status> sent;
  {
    Consumer member = Must(
        guest.NewConsumer({.group = "g", .topics = {"t"}, .auto_commit_interval = absl::Hours(1)}));
    ShareConsumer worker = Must(guest.NewShareConsumer({.group = "w", .topics = {"t"}}));
    ConsumerRecords records;
    Must(member.Poll(kLong, &records));
    Must(worker.Poll(kLong, &records));
    owner.Stop();
  }
  Must(producer.Send(topic, {.value = "sent"},
                     [&](const absl::StatusOr<RecordMetadata>& r) { sent.set_value(r.status()); }));
  CheckError(producer.Flush(absl::Milliseconds(50)), ErrorReason::kTimedOut);
  auto appended = std::async([&] { return topic.Append({.value = "appended"}).status(); });
  events.Await(LogEvent::Kind::kOwnerSilent);
  Must(guest.Close());
  CheckError(appended.get(), ErrorReason::kClosed);
  CheckError(sent.get_future().get(), ErrorReason::kClosed);
}

TEST_CASE("a guest's append times out and names the PID if a non-shared Open has taken the lock",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Times times = kShortTimeouts;
  times.for_others = absl::Milliseconds(500);
  Log guest = place.Open({}, times);
  const Topic topic = Must(guest.OpenTopic("t"));
  auto alone = std::async(std::launch::async, [&] {
    return Log::Open({.directory = place.directory(), .lock_timeout = kLong});
  });
  Must(owner.Close());
  Log intruder = Must(alone.get());
  CheckError(topic.Append({.value = "refused"}).status(), ErrorReason::kTimedOut,
             std::to_string(getpid()));
  Must(intruder.Close());
  Must(topic.Append({.value = "stored"}));
  CHECK(ReadTopic(&guest, "t") == Values{"stored"});
}

TEST_CASE("a guest that stalls mid-message or sends garbage does not block other guests",
          "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  const auto endpoint =
      Must(internal::SocketEndpoint::Find(internal::SocketPath(place.directory())));
  internal::LocalSocket stopped = Must(endpoint.Connect());
  std::string part;
  internal::AppendLe(&part, uint64_t{16} << 20);
  CHECK(stopped.Send(part + std::string(100'000, 'x')) > 0);
  internal::multiprocess::Channel mad(Must(endpoint.Connect()));
  mad.Send(internal::multiprocess::Welcome{77});

  Log guest = place.Open();
  Must(Must(guest.OpenTopic("t")).Append({.value = std::string(1'000'000, 'v')}));
  CHECK(Eventually([&] {
    mad.Receive();
    mad.Take();
    return mad.has_ended();
  }));
  Must(owner.Close());
}

TEST_CASE("after a failover, the partitions of a suspended guest are reassigned after a timeout",
          "[shared]") {
  const SharedLogDir place;
  const ConsumerOptions options = {.group = "g", .topics = {"t"}, .assignor = Assignor::kUniform};
  ChildWithLog stopped(place.options(), [&](Log* log, const ChildWithLog::Idle& idle) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer member, log->NewConsumer(options));
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(member.Poll(kLong, &records));
    return idle();
  });
  Log owner = place.Open();
  Log successor = place.Open({}, {.for_guests = absl::Milliseconds(200)});
  Must(Must(successor.OpenTopic("t")).Append({.value = "uncommitted"}));
  stopped.Begin();
  stopped.Stop();
  Consumer member = Must(successor.NewConsumer(options));
  Must(owner.Close());
  ConsumerRecords records;
  Must(member.Poll(kLong, &records));
  CHECK(ValuesOf(records) == Values{"uncommitted"});
}

TEST_CASE("Open waits for an owner that takes long to close", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  Must(Must(owner.OpenTopic("t")).Append({.value = "v"}));
  // Close waits for this poll, as it would for the fsyncs of many partitions.
  std::promise<void> is_polling;
  const auto slowly = [&](const RecordView&) {
    is_polling.set_value();
    absl::SleepFor(absl::Seconds(3));
    return true;
  };
  Consumer consumer = Must(owner.NewConsumer({.topics = {"t"}, .filter = slowly}));
  [[maybe_unused]] const auto polled = std::async(std::launch::async, [&] {
    ConsumerRecords records;
    consumer.Poll(kLong, &records).IgnoreError();
  });
  is_polling.get_future().wait();
  auto closed = std::async(std::launch::async, [&] { return owner.Close(); });
  REQUIRE(
      Eventually([&] { return ReasonOf(owner.ListTopics().status()) == ErrorReason::kClosed; }));

  Log next = place.Open({}, {.report_unresponsive = absl::Seconds(2)});
  CHECK(ReadTopic(&next, "t") == Values{"v"});
  Must(closed.get());
}

}  // namespace
}  // namespace eventlog::test
