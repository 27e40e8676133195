// Tests of connectors that run on their own thread: starting, closing, and closing their log.
#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using State = ConnectorDescription::State;

// A source whose Poll blocks until Wakeup.
class BlockingSource : public SourceTask {
 public:
  absl::Status Start(std::string_view /*position*/) override { return absl::OkStatus(); }
  absl::Status Poll(absl::Duration /*timeout*/, SourceRecords* /*out*/) override {
    woken_.wait(false);
    woken_ = false;
    return absl::OkStatus();
  }
  void Wakeup() override {
    woken_ = true;
    woken_.notify_all();
  }

 private:
  std::atomic<bool> woken_ = false;
};

TEST_CASE("Connector::Close interrupts a blocked source") {
  Log log = *Log::Open({.memory = true});
  auto connector = Connector::Start(log, std::make_unique<BlockingSource>(), {.name = "patient"});
  REQUIRE(connector->Close() == absl::OkStatus());
  CHECK(connector->Close() == absl::OkStatus());
  CHECK(connector->Describe().state == State::kClosed);
  CHECK(ReasonOf(connector->CatchUp(absl::Seconds(1))) == ErrorReason::kClosed);
}

// A sink whose Put blocks until Wakeup.
class Uploading : public SinkTask {
 public:
  explicit Uploading(std::atomic<int>* wakeups) : wakeups_(wakeups) {}
  absl::Status Put(absl::Span<const Record> /*records*/,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    wakeups_->wait(0);
    return absl::CancelledError("ended");
  }
  void Wakeup() override {
    ++*wakeups_;
    wakeups_->notify_all();
  }

 private:
  std::atomic<int>* const wakeups_;
};

TEST_CASE("CatchUp does not interrupt a sink that is storing records") {
  std::atomic<int> faults = 0;
  Log log = *Log::Open({.memory = true, .observer = [&faults](const LogEvent& event) {
                          if (event.kind == LogEvent::Kind::kConnectorError) ++faults;
                        }});
  REQUIRE(log.OpenTopic("t")->Append({.value = "1"}).ok());
  std::atomic<int> wakeups = 0;
  auto connector = Connector::Start(log, std::make_unique<Uploading>(&wakeups),
                                    {.name = "sink", .topics = {"t"}});
  for (int i = 0; i < 3; ++i) {
    CHECK(ReasonOf(connector->CatchUp(absl::Milliseconds(5))) == ErrorReason::kTimedOut);
  }
  CHECK(wakeups == 0);
  CHECK(connector->Close().ok());
  CHECK(wakeups > 0);
  CHECK(faults == 0);
}

TEST_CASE("a connector may outlive its log, and the log handle may be moved") {
  Target target;
  Connector connector;
  {
    Log opened = *Log::Open({.memory = true});
    connector = *Connector::Start(opened, std::make_unique<TargetTask>(&target),
                                  {.name = "sink", .topics = {"t"}});
    const Log log = std::move(opened);
    REQUIRE(const_cast<Log&>(log).OpenTopic("t")->Append({.value = "1"}).ok());
    REQUIRE(connector.CatchUp(absl::Seconds(30)) == absl::OkStatus());
  }
  CHECK(ReasonOf(connector.CatchUp(absl::Seconds(30))) == ErrorReason::kClosed);
  CHECK(connector.Describe().state == State::kClosed);
  CHECK(ReasonOf(connector.Describe().error) == ErrorReason::kClosed);
  CHECK(target.Values() == std::vector<std::string>{"1"});
}

TEST_CASE("a connector cannot be started on a closed log") {
  Target target;
  Log log;
  for (int i = 0; i < 2; ++i) {
    const auto started = Connector::Start(log, std::make_unique<TargetTask>(&target),
                                          {.name = "sink", .topics = {"t"}});
    CHECK(ReasonOf(started.status()) == ErrorReason::kClosed);
    log = *Log::Open({.memory = true});
    REQUIRE(log.Close().ok());
  }
}

TEST_CASE("a task that calls Close or CatchUp on its own connector gets an error") {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.OpenTopic("t")->Append({.value = "1"}).ok());
  Connector connector;
  Target target;
  std::atomic<bool> assigned = false;
  target.fault = [&](std::string_view, bool) {
    assigned.wait(false);
    CHECK(ReasonOf(connector.Close()) == ErrorReason::kInCallback);
    CHECK(ReasonOf(connector.CatchUp(absl::Seconds(1))) == ErrorReason::kInCallback);
    return absl::OkStatus();
  };
  connector = *Connector::Start(log, std::make_unique<TargetTask>(&target),
                                {.name = "sink", .topics = {"t"}});
  assigned = true;
  assigned.notify_all();
  CHECK(connector.CatchUp(absl::Seconds(30)) == absl::OkStatus());
}

TEST_CASE("connector calls fail with kForked in a forked child") {
  Log log = *Log::Open({.memory = true});
  auto connector = Connector::Start(log, std::make_unique<BlockingSource>(), {.name = "patient"});
  REQUIRE(connector.ok());
  const int result = RunInChild([&] {
    const bool refuses = ReasonOf(connector->CatchUp(absl::Seconds(1))) == ErrorReason::kForked &&
                         ReasonOf(connector->Close()) == ErrorReason::kForked &&
                         ReasonOf(connector->Describe().error) == ErrorReason::kForked;
    *connector = Connector();
    return refuses ? 0 : 1;
  });
  CHECK(result == 0);
}

TEST_CASE("a source and a sink tolerate concurrent Describe, CatchUp and Close calls") {
  Log log = *Log::Open({.memory = true});
  Origin origin = {.end = 3000, .most = 7};
  Target target;
  target.offsets.emplace();
  std::atomic<bool> stop = false;
  for (int round = 0; round < 5; ++round) {
    auto source = Connector::Start(log, std::make_unique<OriginTask>(&origin), {.name = "source"});
    auto sink = Connector::Start(log, std::make_unique<TargetTask>(&target),
                                 {.name = "sink", .topics = {"numbers"}, .max_poll_records = 5});
    REQUIRE(source.ok());
    REQUIRE(sink.ok());
    std::thread asking([&] {
      while (!stop) {
        static_cast<void>(sink->Describe());
        static_cast<void>(source->CatchUp(absl::Milliseconds(1)));
      }
    });
    static_cast<void>(sink->CatchUp(absl::Milliseconds(5)));
    if (round == 4) {
      CHECK(source->CatchUp(absl::Seconds(60)) == absl::OkStatus());
      CHECK(sink->CatchUp(absl::Seconds(60)) == absl::OkStatus());
    }
    REQUIRE(sink->Close().ok());
    stop = true;
    asking.join();
    stop = false;
  }
  CHECK(target.Values() == ReadTopic(&log, "numbers"));
  CHECK(target.rows.size() == 3000);
}

}  // namespace
}  // namespace eventlog::test
