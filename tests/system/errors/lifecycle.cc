// Errors of handles that are closed, forked, busy or inside a callback, and of Log::Open.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <optional>
#include <thread>

#include "engine/storage/hand_over.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/no_threads.h"
#include "support/worlds.h"
#include "system/errors/handles.h"
#include "system/errors/observed_errors.h"

namespace eventlog::test {

void ExpectOfClosedHandles(ObservedErrors* errors) {
  Handles handles = MakeHandles({.memory = true});
  REQUIRE(handles.log.Close().ok());
  for (const auto& [method, status] : CallEverything(&handles)) {
    errors->Expect(method, ErrorReason::kClosed, status);
  }
}

void ExpectInForkedChild(ObservedErrors* errors) {
  for (const World world : {World::kMemoryLog, World::kMemoryFileSystem, World::kDirectory}) {
    Place place(world);
    std::optional<Handles> handles = MakeHandles(place.options());
    const auto call_everything = [&] {
      MethodResults called = CallEverything(&*handles);
      called.insert(called.end(), {{"Log::Close", handles->log.Close()},
                                   {"Consumer::Close", handles->consumer.Close()},
                                   {"Producer::Close", handles->producer.Close()}});
      return called;
    };
    const int wrong = RunInChild([&] {
      int count = 0;
      for (const auto& [method, status] : call_everything()) {
        count += ReasonOf(status) == ErrorReason::kForked ? 0 : 1;
      }
      handles.reset();  // destroying the handles must not affect the parent
      return count;
    });
    CHECK(wrong == 0);
    CHECK(handles->topic.Append({.value = "the parent goes on"}).ok());
    for (const auto& [method, status] : call_everything()) {
      if (wrong == 0) errors->Note(method, "FailedPrecondition", "kForked");
    }
  }
}

void ExpectWithoutThreads(ObservedErrors* errors) {
  const int wrong = RunInChild([] {
    Place place(World::kMemoryFileSystem);
    Log log = *Log::Open(place.options());
    AllowNoFurtherThread();
    return absl::IsResourceExhausted(log.NewProducer().status()) ? 0 : 1;
  });
  CHECK(wrong == 0);
  if (wrong == 0) errors->Note("Log::NewProducer", "ResourceExhausted", "");
}

namespace {

// Gives a closed log to another user or, without root privileges, makes it read-only.
void MakeInaccessible(const std::string& log) {
  constexpr uid_t kNobody = 65534;
  const bool done = geteuid() == 0 ? chown((log + "/lock").c_str(), kNobody, kNobody) == 0
                                   : chmod(log.c_str(), 0500) == 0;
  REQUIRE(done);
}

void ExpectOfDirectories(ObservedErrors* errors) {
  TempDir temp;
  errors->Expect("Log::Open", ErrorReason::kInvalidOption, Log::Open({}).status());
  const std::string missing = temp / "missing";
  errors->Expect("Log::Open", ErrorReason::kDirectoryNotFound,
                 Log::Open({.directory = missing, .open_mode = OpenMode::kExisting}).status());
  errors->Expect("Log::Destroy", ErrorReason::kDirectoryNotFound, Log::Destroy(missing));
  const std::string file = temp / "file";
  std::ofstream(file) << "not a directory";
  errors->Expect("Log::Destroy", absl::StatusCode::kFailedPrecondition, Log::Destroy(file));

  const std::string theirs = temp / "theirs";
  REQUIRE(OpenLog({.directory = theirs}).Close().ok());
  MakeInaccessible(theirs);
  errors->Expect("Log::Open", absl::StatusCode::kPermissionDenied,
                 Log::Open({.directory = theirs}).status());
  errors->Expect("Log::Destroy", absl::StatusCode::kPermissionDenied, Log::Destroy(theirs));
  errors->Expect("Log::Destroy", absl::StatusCode::kInternal,
                 Log::Destroy(temp / std::string(300, 'n')));

  const std::string moved = temp / "moved";
  REQUIRE(OpenLog({.directory = moved}).Close().ok());
  REQUIRE(internal::SetHandOver(FileSystem::Posix(), moved, internal::HandOver::kDone).ok());
  errors->Expect("Log::Open", ErrorReason::kReadOnly, Log::Open({.directory = moved}).status());

  const std::string held = temp / "held";
  Log log = OpenLog({.directory = held});
  errors->Expect("Log::Open", ErrorReason::kLocked, Log::Open({.directory = held}).status());
  errors->Expect("Log::Destroy", ErrorReason::kLocked, Log::Destroy(held));
}

absl::Status WithReason(absl::Status status, const char* reason) {
  status.SetPayload("eventlog/reason", absl::Cord(reason));
  return status;
}

// File system errors during Open.
void ExpectOfFileSystems(ObservedErrors* errors) {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  const auto open_when = [&](const char* failing, const absl::Status& error) {
    files.Intercept([=](const FaultFileSystem::Call& call) {
      return call.name == failing ? error : absl::OkStatus();
    });
    return Log::Open({.directory = "log", .file_system = &files}).status();
  };
  errors->Expect("Log::Open", absl::StatusCode::kInternal,
                 open_when("SyncData", absl::InternalError("the device is broken")));
  errors->Expect(
      "Log::Open", ErrorReason::kDiskFull,
      open_when("Allocate", WithReason(absl::ResourceExhaustedError("no space"), "DISK_FULL")));
  errors->Expect("Log::Open", ErrorReason::kNotOnThisFileSystem,
                 open_when("LockDirectory", WithReason(absl::FailedPreconditionError("nfs"),
                                                       "NOT_ON_THIS_FILE_SYSTEM")));
}

}  // namespace

void ExpectOfOpening(ObservedErrors* errors) {
  ExpectOfDirectories(errors);
  ExpectOfFileSystems(errors);
}

void ExpectOfTimeouts(ObservedErrors* errors) {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Handles handles = MakeHandles({.directory = "log", .file_system = &files});
  std::atomic<bool> stuck{true};
  std::atomic<bool> reached{false};
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path.find("journal") != std::string::npos) {
      reached = true;
      while (stuck) std::this_thread::yield();
    }
    return absl::OkStatus();
  });
  std::atomic<int> callbacks{0};
  REQUIRE(handles.producer
              .Send(handles.topic, {.value = "v"},
                    [&](const absl::StatusOr<RecordMetadata>&) { ++callbacks; })
              .ok());
  errors->Expect("Producer::Flush", ErrorReason::kTimedOut,
                 handles.producer.Flush(absl::Milliseconds(20)));
  std::thread appender([&] { static_cast<void>(handles.topic.Append({.value = "w"})); });
  while (!reached) std::this_thread::yield();
  errors->Expect("Producer::Close", ErrorReason::kTimedOut,
                 handles.producer.Close(absl::Milliseconds(20)));
  CHECK(callbacks == 1);
  errors->Expect("Log::Close", ErrorReason::kTimedOut, handles.log.Close(absl::Milliseconds(20)));
  stuck = false;
  appender.join();
  CHECK(handles.log.Close().ok());
  CHECK(callbacks == 1);
}

void ExpectOfCallbacks(ObservedErrors* errors) {
  Handles handles = MakeHandles({.memory = true, .background_thread = false});
  std::vector<std::pair<std::string, absl::Status>> inside;
  REQUIRE(handles.producer
              .Send(handles.topic, {.value = "v"},
                    [&](const absl::StatusOr<RecordMetadata>&) {
                      inside = {{"Producer::Flush", handles.producer.Flush()},
                                {"Producer::Close", handles.producer.Close()},
                                {"Log::Close", handles.log.Close()},
                                {"Log::Reopen", handles.log.Reopen()},
                                {"Log::RunMaintenance", handles.log.RunMaintenance()}};
                    })
              .ok());
  REQUIRE(handles.producer.Flush().ok());
  REQUIRE(inside.size() == 5);
  for (const auto& [method, status] : inside) {
    errors->Expect(method, ErrorReason::kInCallback, status);
  }
}

}  // namespace eventlog::test
