// Every call of job queues and event stores, with failing files and with unusable handles.
#include <cstring>
#include <string>
#include <variant>
#include <vector>

#include "eventlog/aggregates.h"
#include "eventlog/dead_jobs.h"
#include "eventlog/eventlog.h"
#include "eventlog/job_queue.h"
#include "eventlog/projection.h"
#include "eventlog/redrive.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "system/errors/failing_files.h"

namespace eventlog::test {
namespace {

struct Added {
  static constexpr std::string_view kType = "Added";
  std::vector<std::string> Tags() const { return {"t"}; }
};
struct Counter {
  using Event = std::variant<Added>;
  int64_t count = 0;
  using Serde = MembersSerde<&Counter::count>;
  void Apply(const Added& /*event*/) { ++count; }
};

// A log that has just been opened, so that every call must read its files.
struct Shop {
  explicit Shop(OpenMode mode = OpenMode::kExisting) {
    Open(OpenMode::kCreateIfMissing);
    REQUIRE(Fill() == absl::OkStatus());
    Open(mode);
  }

  void Open(OpenMode mode) {
    log.Close().IgnoreError();
    log = *Log::Open({.directory = "/log",
                      .open_mode = mode,
                      .background_thread = false,
                      .file_system = &files});
    store = *EventStore::Open(log, "events");
    jobs = *JobQueue::Open(*log.OpenTopic("mails"), "mailer");
  }
  // Of the jobs, the first was retried, the next two are dead, and the others are waiting.
  absl::Status Fill() {
    EVENTLOG_RETURN_IF_ERROR(log.CreateTopic(JobQueue::OutcomeTopicOf("mailer"),
                                             {.cleanup_policy = CleanupPolicy::kCompact}));
    for (int i = 0; i < 5; ++i) {
      EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("mails")->Append({.value = "mail"}));
      ids.push_back(*jobs.IdAt(0, i));
      if (i < 3) EVENTLOG_RETURN_IF_ERROR(RejectJob());
    }
    EVENTLOG_RETURN_IF_ERROR(dead.Retry({ids[0]}));
    for (const char* stream : {"a", "a", "a", "hidden", "b", "a"}) {
      EVENTLOG_RETURN_IF_ERROR(Add(stream, stream == std::string("b") ? "old" : ""));
    }
    EVENTLOG_RETURN_IF_ERROR(Project());
    return store.Hide({{.stream = "hidden"}}, absl::Hours(1)).status();
  }

  Number RejectJob() {
    EVENTLOG_ASSIGN_OR_RETURN(
        auto worker,
        log.NewShareConsumer(
            {.group = "mailer", .topics = {"mails"}, .retry_backoff = absl::Milliseconds(1)}));
    ConsumerRecords held;
    EVENTLOG_RETURN_IF_ERROR(worker.Poll(absl::Minutes(1), &held));
    return Done(worker.Reject(held[0], "no such address"));
  }
  Aggregates<Counter> Counters() const {
    return Aggregates<Counter>(store, {.snapshot_every = 2, .snapshot_format = "1"});
  }
  Number Add(const char* stream, const char* id) const {
    const auto decide = [](const Counter&) { return std::vector<Counter::Event>{Added()}; };
    return FieldOf(Counters().Execute(stream, id, decide), &CommitResult::position);
  }
  Number Read(const EventQuery& query, EventRange range = {}) const {
    EventPage page;
    EVENTLOG_RETURN_IF_ERROR(store.Read(query, range, &page));
    return std::ssize(page);
  }
  Number Project() const {
    EVENTLOG_ASSIGN_OR_RETURN(auto totals, store.Subscribe({.name = "totals"}));
    EventPage page;
    EVENTLOG_RETURN_IF_ERROR(totals.Poll(absl::ZeroDuration(), &page));
    return Done(totals.Commit());
  }
  std::string State() const {
    const JobCounts counts = *jobs.Count();
    return fmt::format("{} events, {} erasures, checkpoint {}, {} jobs, {} dead",
                       *Read({{.types = {"Added"}}}), store.Describe()->unfinished_erasures.size(),
                       store.ListSubscriptions()->at(0).checkpoint, counts.waiting + counts.delayed,
                       *dead.Count());
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  EventStore store;
  JobQueue jobs;
  DeadJobs dead{&log, {.group = "mailer"}};
  std::vector<std::string> ids;
};

using ShopCall = NamedCall<Shop>;
#define SHOP_CALL(...)                                             \
  ShopCall {                                                       \
    #__VA_ARGS__, [](Shop& shop) -> Number { return __VA_ARGS__; } \
  }

std::vector<ShopCall> Reads() {
  return {SHOP_CALL(shop.Read({})),
          SHOP_CALL(shop.Read({{.stream = "a"}, {.tags = {"t"}}}, {.backwards = true})),
          SHOP_CALL(shop.store.Version("a")),
          SHOP_CALL(FieldOf(shop.store.Describe(), &EventStoreDescription::head)),
          SHOP_CALL(SizeOf(shop.store.ListNames({}))),
          SHOP_CALL(SizeOf(shop.store.ListErasures())),
          SHOP_CALL(SizeOf(shop.store.ListSubscriptions())),
          SHOP_CALL(Done(shop.store.WaitFor("totals", 1, absl::ZeroDuration()))),
          SHOP_CALL(Done(shop.store.Subscribe({.after = 1}).status())),
          SHOP_CALL(FieldOf(shop.Counters().Load("a"), &Counter::count)),
          SHOP_CALL(FieldOf(shop.Counters().LoadAt("a", 1), &Counter::count)),
          SHOP_CALL(SizeOf(shop.jobs.IdAt(0, 3))),
          SHOP_CALL(FieldOf(shop.jobs.Describe(shop.ids[0]), &JobDescription::offset)),
          SHOP_CALL(FieldOf(shop.jobs.Describe(shop.ids[1]), &JobDescription::state)),
          SHOP_CALL(SizeOf(shop.jobs.List({.after = shop.ids[0]}))),
          SHOP_CALL(SizeOf(shop.jobs.List())),
          SHOP_CALL(FieldOf(shop.jobs.Count(), &JobCounts::waiting)),
          SHOP_CALL(SizeOf(shop.dead.List(10, shop.ids[1]))),
          SHOP_CALL(Done(shop.dead.Find(shop.ids[2]).status())),
          SHOP_CALL(shop.dead.Count())};
}

std::vector<ShopCall> Writes() {
  return {
      SHOP_CALL(shop.Add("a", "new")),
      SHOP_CALL(Done(shop.store.Append({{"c", "Added"}}, {"own", {{{{.tags = {"u"}}}}}}).status())),
      SHOP_CALL(shop.store.Erase({.stream = "a"})),
      SHOP_CALL(shop.store.EraseAll({{.tag = "t"}})),
      SHOP_CALL(FieldOf(shop.store.Hide({{.tag = "t"}}, absl::Hours(1)), &HiddenEvents::events)),
      SHOP_CALL(Done(shop.store.FinishErasures())),
      SHOP_CALL(shop.Project()),
      SHOP_CALL(shop.RejectJob()),
      SHOP_CALL(Done(shop.jobs.Cancel(shop.ids[0]).status())),
      SHOP_CALL(shop.jobs.Purge()),
      SHOP_CALL(Done(shop.dead.Retry({shop.ids[1]}))),
      SHOP_CALL(Done(shop.dead.Discard({shop.ids[1]}))),
      SHOP_CALL(shop.dead.Purge()),
      SHOP_CALL(FieldOf(Redrive(&shop.log, {.group = "mailer"}), &RedriveCounts::moved))};
}

TEST_CASE("a read of jobs or events returns an I/O error or the correct result", "[errors]") {
  const OpenMode mode = GENERATE(OpenMode::kExisting, OpenMode::kReadOnly);
  for (const ShopCall& call : Reads()) FailEachFileCall(call, mode);
}

TEST_CASE("a change of jobs or events can be retried after an I/O error", "[errors]") {
  for (const ShopCall& call : Writes()) FailEachFileCall(call, OpenMode::kExisting);
}

void CheckFail(const std::vector<ShopCall>& calls, Shop* shop, ErrorReason reason) {
  for (const ShopCall& call : calls) {
    const absl::Status status = call.run(*shop).status();
    CAPTURE(call.code, status);
    CHECK(ReasonOf(status) == reason);
  }
}

TEST_CASE("a read-only log rejects every change of jobs and events", "[errors]") {
  Shop shop(OpenMode::kReadOnly);
  CheckFail(Writes(), &shop, ErrorReason::kReadOnly);
}

TEST_CASE("job queues and event stores fail with kUnknownTopic after a deletion", "[errors]") {
  Shop shop;
  for (const char* topic : {"events", "mails"}) REQUIRE(shop.log.DeleteTopic(topic).ok());
  for (std::vector<ShopCall> calls : {Reads(), Writes()}) {
    std::erase_if(calls, [](const ShopCall& call) {  // the dead letters remain
      return strstr(call.code, "dead.") != nullptr || strstr(call.code, "Redrive") != nullptr;
    });
    CheckFail(calls, &shop, ErrorReason::kUnknownTopic);
  }
}

TEST_CASE("closed job queues, event stores and subscriptions return kClosed", "[errors]") {
  Shop shop;
  EventSubscription subscription = *shop.store.Subscribe({.name = "other"});
  REQUIRE(subscription.Seek(1).ok());
  REQUIRE(shop.log.Close().ok());
  if (GENERATE(false, true)) {
    shop.store = {};
    shop.jobs = {};
    subscription = {};
  }
  CheckFail(Reads(), &shop, ErrorReason::kClosed);
  CheckFail(Writes(), &shop, ErrorReason::kClosed);
  EventPage page;
  for (const absl::Status& status :
       {subscription.Poll(absl::ZeroDuration(), &page), subscription.ReadyFd().status(),
        subscription.Seek(0), subscription.Commit(), ListEventStores(shop.log).status(),
        Projection().CatchUp(absl::ZeroDuration())}) {
    CHECK(ReasonOf(status) == ErrorReason::kClosed);
  }
  subscription.Wakeup();
  CHECK(subscription.Close().ok());
}

Number StartProjection(const Shop& shop, ProjectionOptions options) {
  options.apply = [](const EventView&, WriteBatch&) { return absl::OkStatus(); };
  return Done(Projection::Start(shop.store, options).status());
}

Number NewWorker(Shop* shop, ShareConsumerOptions options) {
  options.group = "mailer";
  options.topics = {"mails"};
  return Done(shop->log.NewShareConsumer(options).status());
}

TEST_CASE("invalid arguments for jobs and events are rejected and change nothing", "[errors]") {
  static const std::string too_long(100'000, 'n');
  const ShopCall calls[] = {
      SHOP_CALL(shop.Read({{.stream = too_long}})),
      SHOP_CALL(shop.Read({{.types = {""}}})),
      SHOP_CALL(shop.Read({}, {.after = -2})),
      SHOP_CALL(shop.Read({}, {.before = -1})),
      SHOP_CALL(shop.store.Version("")),
      SHOP_CALL(shop.Add("", "id")),
      SHOP_CALL(shop.Add("a", too_long.c_str())),
      SHOP_CALL(Done(shop.store.Append({{"a", "Added"}}, {too_long}).status())),
      SHOP_CALL(Done(shop.store.Append({{"a", "Added", "", {}, -7}}).status())),
      SHOP_CALL(SizeOf(shop.store.ListNames({.limit = 0}))),
      SHOP_CALL(Done(shop.store.Hide({{.stream = too_long}}, absl::Hours(1)).status())),
      SHOP_CALL(Done(shop.store.Hide({{.stream = "a"}}, -absl::Hours(1)).status())),
      SHOP_CALL(Done(shop.store.WaitFor("", 0, absl::ZeroDuration()))),
      SHOP_CALL(Done(shop.store.Subscribe({.name = too_long}).status())),
      SHOP_CALL(Done(shop.store.Subscribe({.query = {{.types = {""}}}}).status())),
      SHOP_CALL(Done(shop.store.Subscribe({.max_poll_events = 0}).status())),
      SHOP_CALL(Done(EventStore::Open(shop.log, std::string(249, 'n')).status())),
      SHOP_CALL(Done(EventStore::Open(shop.log, "n", {.retry_timeout = -absl::Hours(1)}).status())),
      SHOP_CALL(Done(Projection::Start(shop.store, {}).status())),
      SHOP_CALL(StartProjection(shop, {.name = too_long})),
      SHOP_CALL(StartProjection(shop, {.retry_backoff = absl::ZeroDuration()})),
      SHOP_CALL(StartProjection(shop, {.retry_backoff = absl::InfiniteDuration()})),
      SHOP_CALL(StartProjection(shop, {.max_poll_events = 0})),
      SHOP_CALL(NewWorker(&shop, {.max_poll_records = 0})),
      SHOP_CALL(NewWorker(&shop, {.max_poll_records = 10'001})),
      SHOP_CALL(NewWorker(&shop, {.retry_backoff = absl::ZeroDuration()})),
      SHOP_CALL(NewWorker(&shop, {.retry_backoff = absl::Hours(2)})),
      SHOP_CALL(NewWorker(&shop, {.delivery_count_limit = 0})),
      SHOP_CALL(NewWorker(&shop, {.delivery_count_limit = 1'000'001})),
      SHOP_CALL(DeadJobs(&shop.log, {}).Count())};
  Shop unchanged;
  for (const ShopCall& call : calls) {
    const absl::Status status = call.run(unchanged).status();
    CAPTURE(call.code, status);
    CHECK(absl::IsInvalidArgument(status));
  }
  CHECK(unchanged.State() == Shop().State());
}

}  // namespace
}  // namespace eventlog::test
