#include "engine/call.h"

#include <vector>

#include "base/error.h"
#include "engine/log_options.h"
#include "engine/topics/topic_manager.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/child_process.h"

namespace eventlog::internal {
namespace {

// An engine without handles.
struct BareEngine {
  static LogOptions Options(FileSystem* files, Observer observer) {
    LogOptions options = {.directory = "log", .background_thread = false};
    options.file_system = files;
    options.observer = std::move(observer);
    REQUIRE(ResolveOptions(&options).ok());
    return options;
  }
  explicit BareEngine(Observer observer = nullptr) : engine(Options(&files, std::move(observer))) {
    REQUIRE(engine.Open().ok());
    engine.notifier()->Dispatch();
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Engine engine;
};

TEST_CASE("a Call without an engine fails with kClosed", "[engine]") {
  const Call call(nullptr);
  CHECK(ReasonOf(call.status()) == ErrorReason::kClosed);
}

TEST_CASE("Gate::Shut does not succeed until an existing Call object is destroyed", "[engine]") {
  BareEngine bare;
  {
    const Call call(&bare.engine);
    CHECK(call.status().ok());
    CHECK_FALSE(bare.engine.gate()->Shut(ClosedError("the log"), absl::ZeroDuration()));
    const Call late(&bare.engine);
    CHECK(ReasonOf(late.status()) == ErrorReason::kClosed);
  }
  CHECK(bare.engine.gate()->Shut(ClosedError("the log"), absl::ZeroDuration()));
}

TEST_CASE("a Call in a forked child fails with kForked", "[engine]") {
  BareEngine bare;
  const int answer = test::RunInChild(
      [&] { return ReasonOf(Call(&bare.engine).status()) == ErrorReason::kForked ? 1 : 0; });
  CHECK(answer == 1);
}

TEST_CASE("the observer is notified of poisoning once, after the call that caused it", "[engine]") {
  std::vector<LogEvent::Kind> reported;
  BareEngine bare([&](const LogEvent& event) { reported.push_back(event.kind); });
  reported.clear();
  bare.files.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "SyncDirectory" ? absl::InternalError("EIO") : absl::OkStatus();
  });
  {
    const Call call(&bare.engine);
    CHECK_FALSE(bare.engine.topic_manager()->OpenTopic("t", {}).ok());
    CHECK(reported.empty());
  }
  CHECK(reported == std::vector{LogEvent::Kind::kStorageError, LogEvent::Kind::kPoisoned});
  {
    const Call next(&bare.engine);
  }
  CHECK(reported.size() == 2);
}

}  // namespace
}  // namespace eventlog::internal
