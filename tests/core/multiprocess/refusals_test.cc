// Tests the errors for configurations and environments in which a log cannot be shared.
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "client/handle_access.h"
#include "core/multiprocess/processes.h"
#include "engine/engine.h"
#include "eventlog/testing/manual_clock.h"
#include "format/file_names.h"
#include "support/child_report.h"
#include "support/deny_system_call.h"
#include "support/no_threads.h"
#include "support/skip.h"

namespace eventlog::test {
namespace {

void LetAllUsersIn(const SharedLogDir& place) {
  namespace fs = std::filesystem;
  fs::permissions(fs::path(place.directory()).parent_path(), fs::perms::all);
}

std::string OpenInChild(const LogOptions& options, void (*before)()) {
  return ReportOfChild([&] {
    before();
    return Log::Open(options).status().ToString();
  });
}

TEST_CASE("options that conflict with shared are rejected before any file is created", "[shared]") {
  const SharedLogDir place;
  MemoryFileSystem files;
  ManualClock clock;
  const std::string path = place.directory();
  const std::vector<std::pair<LogOptions, std::string>> wrong = {
      {{.memory = true}, "a memory log"},
      {{.directory = path, .open_mode = OpenMode::kReadOnly}, "kReadOnly"},
      {{.directory = path, .file_system = &files}, "the POSIX file system"},
      {{.directory = path, .background_thread = false}, "background_thread"},
      {{.directory = path, .clock = &clock}, "even with a manual clock"}};
  for (auto [options, says] : wrong) {
    options.shared = true;
    CheckError(Log::Open(options).status(), ErrorReason::kInvalidOption, says);
  }
  CheckError(
      Log::Open({.directory = path, .open_mode = OpenMode::kExisting, .shared = true}).status(),
      ErrorReason::kDirectoryNotFound);
  CHECK_FALSE(std::filesystem::exists(path));
}

TEST_CASE("Open fails with kLocked unless both processes open the log as shared", "[shared]") {
  const SharedLogDir place;
  const LogOptions alone = {.directory = place.directory()};
  const bool first_shares = GENERATE(false, true);
  Log first = OpenLog(first_shares ? place.options() : alone);
  CHECK(std::filesystem::exists(internal::SocketPath(place.directory())) == first_shares);
  CheckError(Log::Open(first_shares ? alone : place.options()).status(), ErrorReason::kLocked,
             std::to_string(getpid()));
  CheckError(Log::Destroy(place.directory()), ErrorReason::kLocked);
}

TEST_CASE("Destroy removes the socket that a killed owner left behind", "[shared]") {
  const SharedLogDir place;
  ChildWithLog(place.options()).Kill();
  Must(Log::Destroy(place.directory()));
  CHECK_FALSE(std::filesystem::exists(place.directory()));
}

#ifndef __SANITIZE_THREAD__  // TSan forbids threads after a multithreaded fork
TEST_CASE("a forked child cannot use its parent's handles, but can open the log as a guest",
          "[shared]") {
  const SharedLogDir place;
  Log parent = place.Open();
  const Topic inherited = Must(parent.OpenTopic("t"));
  CHECK(ReportOfChild([&]() -> std::string {
          if (ReasonOf(inherited.Append({.value = "no"}).status()) != ErrorReason::kForked)
            return "no";
          absl::StatusOr<Log> own = Log::Open(place.options());
          if (!own.ok() || own->is_owner()) return "not a guest: " + own.status().ToString();
          return own->OpenTopic("t")->Append({.value = "of the child"}).status().ToString();
        }) == "OK");
  CHECK(ReadTopic(&parent, "t") == Values{"of the child"});
}
#endif

TEST_CASE("a shared log rejects other users, and admits root only as a guest", "[shared]") {
  if (geteuid() != 0) return test::Skip("needs root");
  const SharedLogDir place;
  LetAllUsersIn(place);
  SharedMemory<std::atomic<bool>> is_open;
  const pid_t owner = fork();
  if (owner == 0) {
    StopBeingRoot();
    const absl::StatusOr<Log> log = Log::Open(place.options());
    is_open->store(log.ok());
    absl::SleepFor(kLong);
    _exit(0);
  }
  REQUIRE(Eventually([&] { return is_open->load(); }));
  CHECK_THAT(OpenInChild(place.options(), [] { EVENTLOG_ASSERT(setresuid(7, 7, 7) == 0); }),
             Catch::StartsWith("PERMISSION_DENIED"));
  Log root = place.Open({}, {.give_up = absl::Milliseconds(500)});
  const Topic topic = Must(root.OpenTopic("t"));
  Must(topic.Append({.value = "of root"}));
  kill(owner, SIGKILL);
  waitpid(owner, nullptr, 0);
  CheckError(topic.Append({.value = "late"}).status(), ErrorReason::kTimedOut, "user 54321");
  CHECK_FALSE(root.is_owner());
}

TEST_CASE("an owner in a user namespace names it as the reason for rejecting root", "[shared]") {
  if (geteuid() != 0) return;
  const SharedLogDir place;
  LetAllUsersIn(place);
  enum Phase { kStarted, kUnshared, kMapped, kOpen, kUnsupported };
  SharedMemory<std::atomic<Phase>> phase;
  const pid_t owner = fork();
  if (owner == 0) {
    StopBeingRoot();
    phase->store(unshare(CLONE_NEWUSER) == 0 ? kUnshared : kUnsupported);
    Eventually([&] { return phase->load() == kMapped; });
    const absl::StatusOr<Log> log = Log::Open(place.options());
    phase->store(kOpen);
    absl::SleepFor(kLong);
    _exit(0);
  }
  REQUIRE(Eventually([&] { return phase->load() != kStarted; }));
  if (phase->load() == kUnshared) {
    std::ofstream("/proc/" + std::to_string(owner) + "/uid_map") << "0 54321 1";
    std::ofstream("/proc/" + std::to_string(owner) + "/gid_map") << "0 0 1";
    phase->store(kMapped);
    CHECK(Eventually([&] { return phase->load() == kOpen; }));
    CHECK_THAT(Log::Open(place.options()).status().ToString(),
               Catch::StartsWith("PERMISSION_DENIED") && Catch::Contains("user namespace"));
  }
  kill(owner, SIGKILL);
  waitpid(owner, nullptr, 0);
}

TEST_CASE("an inaccessible owner socket causes PermissionDenied rather than kLocked", "[shared]") {
  const SharedLogDir place;
  LetAllUsersIn(place);
  const std::string report = ReportOfChild([&] {
    StopBeingRoot();
    const absl::StatusOr<Log> owner = Log::Open(place.options());
    chmod(internal::SocketPath(place.directory()).c_str(), 0);
    return Log::Open(place.options()).status().ToString();
  });
  CHECK_THAT(report, Catch::StartsWith("PERMISSION_DENIED") && Catch::Contains("SELinux"));
}

TEST_CASE("a shared log whose path is too long for a socket works only with /proc mounted",
          "[shared]") {
  const TempDir parent;
  const LogOptions options = {.directory = parent / std::string(150, 'd'), .shared = true};
  const std::string without = OpenInChild(options, [] {
    const bool is_hidden =
        unshare(geteuid() == 0 ? CLONE_NEWNS : CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
        mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
        mount("none", "/proc", "tmpfs", 0, nullptr) == 0;
    if (!is_hidden) _exit(77);
  });
  if (without != " exited with 77") {
    CHECK_THAT(without, Catch::Contains("a socket path is limited to 107 unless /proc is mounted"));
  }
  Log owner = OpenLog(options);
  Log guest = OpenLog(options);
  Must(Must(guest.OpenTopic("t")).Append({.value = "v"}));
  CHECK(ReadTopic(&owner, "t") == Values{"v"});
}

TEST_CASE("a guest does not take over after the log's directory was moved or replaced",
          "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options());
  EventRecorder events;
  Log guest = place.Open(events.observer());
  const Topic topic = Must(guest.OpenTopic("t"));
  std::filesystem::rename(place.directory(), place.directory() + ".moved");
  const bool is_replaced = GENERATE(false, true);
  if (is_replaced) Must(OpenLog({.directory = place.directory()}).OpenTopic("t"));
  owner.Kill();
  CheckError(topic.Append({.value = "v"}).status(), ErrorReason::kDirectoryNotFound);
  CheckError(guest.ListTopics().status(), ErrorReason::kDirectoryNotFound);
  CHECK_THAT(events.Await(LogEvent::Kind::kNoOwner), Catch::Contains(place.directory()));
  CHECK(std::filesystem::exists(place.directory()) == is_replaced);
  CHECK_FALSE(guest.is_owner());
}

TEST_CASE("a guest's append above the owner's size limits fails with kRecordTooLarge", "[shared]") {
  const SharedLogDir place;
  LogOptions small = place.options();
  small.max_write_bytes = small.max_record_bytes = 64 << 10;
  Log owner = OpenLog(small);
  LogOptions large = place.options();
  large.max_write_bytes = large.max_record_bytes = 32 << 20;
  Log guest = OpenLog(large);
  const Topic topic = Must(guest.OpenTopic("t"));
  for (const std::size_t bytes : {100'000U, 20'000'000U}) {
    CheckError(topic.Append({.value = std::string(bytes, 'v')}).status(),
               ErrorReason::kRecordTooLarge);
  }
  const std::string value(40'000, 'v');
  CheckError(topic.AppendAll({{.value = value}, {.value = value}}), ErrorReason::kRecordTooLarge,
             "the owner's max_write_bytes");
  CHECK(Must(topic.Append({.value = "small"})).offset == 0);
}

TEST_CASE("opening a shared log reports a file system that does not support sockets", "[shared]") {
  const SharedLogDir place;
  const std::string report = OpenInChild(place.options(), [] {
    if (!DenySystemCall(SYS_bind, EOPNOTSUPP)) _exit(77);
  });
  if (report == " exited with 77") return;  // seccomp is unavailable in an emulator
  CHECK_THAT(report, Catch::Contains("NOT_ON_THIS_FILE_SYSTEM") &&
                         Catch::Contains("does not support Unix sockets"));
  Must(Log::Open({.directory = place.directory()}));
}

TEST_CASE("the guests of a poisoned owner are notified and can reopen the log", "[shared]") {
  const SharedLogDir place;
  Log owner = place.Open();
  EventRecorder events;
  Log guest = place.Open(events.observer());
  const Topic topic = Must(guest.OpenTopic("t"));
  internal::Engine* const engine = internal::HandleAccess::State(owner).get();
  const_cast<internal::Health&>(engine->health())
      .Poison(internal::Health::Failure::kJournal, absl::InternalError("a bad sector"))
      .IgnoreError();
  CheckError(topic.Append({.value = "refused"}).status(), ErrorReason::kPoisoned, "a bad sector");
  CHECK_THAT(events.Await(LogEvent::Kind::kPoisoned), Catch::Contains("a bad sector"));
  CheckError(guest.CheckWritable(), ErrorReason::kPoisoned);
  Must(guest.Reopen());
  Must(owner.CheckWritable());
  Must(topic.Append({.value = "stored"}));
  CHECK(ReadTopic(&guest, "t") == Values{"stored"});
}

TEST_CASE("opening a shared log fails with ResourceExhausted if no thread can be started",
          "[shared]") {
  const SharedLogDir place;
  LetAllUsersIn(place);
  CHECK_THAT(OpenInChild(place.options(), AllowNoFurtherThread),
             Catch::StartsWith("RESOURCE_EXHAUSTED") && Catch::Contains("thread"));
}

TEST_CASE("an owner out of file descriptors rejects new guests but serves existing ones",
          "[shared]") {
  const SharedLogDir place;
  ChildWithLog owner(place.options(), [](Log*, const ChildWithLog::Idle& idle) {
    const ScopedLimit few(RLIMIT_NOFILE, 100);
    while (open("/dev/null", O_RDONLY) >= 0) continue;
    return idle();
  });
  owner.Open();
  Log guest = place.Open();
  const Topic topic = Must(guest.OpenTopic("t"));
  Must(topic.Append({.value = "before"}));
  owner.Begin();
  const absl::Status opened = Log::Open(place.options()).status();
  CHECK(absl::IsResourceExhausted(opened));
  CHECK_THAT(opened.ToString(), Catch::Contains(owner.name()));
  std::atomic<int> stored = 0;
  {
    const auto append = [&] {
      for (int i = 0; i < 20; ++i) stored += topic.Append({.value = "v"}).ok() ? 1 : 0;
    };
    const std::jthread threads[] = {std::jthread(append), std::jthread(append)};
  }
  CHECK(stored == 40);
}

}  // namespace
}  // namespace eventlog::test
