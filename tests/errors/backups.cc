// The errors of Log::Backup and Log::Restore.
#include <string>

#include "base/bytes.h"
#include "errors/answers.h"
#include "eventlog/testing/fault_file_system.h"
#include "format/catalog_file.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

constexpr char kMethod[] = "Log::Backup";
constexpr char kRestore[] = "Log::Restore";

// A log with a record in a segment, and a disk that can be made to fail.
struct Copied {
  Copied() {
    const Topic topic = *log.OpenTopic("t");
    REQUIRE(topic.Append({.value = "v"}).ok());
    REQUIRE(topic.DeleteRecords(0, 0).ok());
    REQUIRE(log.Backup("first").ok());
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log = OpenLog({.directory = "log", .background_thread = false, .file_system = &files});
};

void ExpectOfTargets(Answers* answers) {
  Copied copied;
  answers->Expect(kMethod, ErrorReason::kInvalidOption, copied.log.Backup(""));
  answers->Expect(kMethod, absl::StatusCode::kAlreadyExists, copied.log.Backup("log"));
  answers->Expect(kMethod, ErrorReason::kDirectoryNotFound, copied.log.Backup("no/such/copy"));
  REQUIRE(copied.memory.CreateDirectory("copy.tmp").ok());
  const auto another = copied.memory.LockDirectory("copy.tmp");
  REQUIRE(another.ok());
  answers->Expect(kMethod, absl::StatusCode::kAlreadyExists, copied.log.Backup("copy"));
}

// `copy` writes to the directory "copy".
void ExpectOfCopying(const char* method, absl::Status (*copy)(Copied*), Answers* answers) {
  Copied copied;
  const auto copy_when = [&copied, copy](const char* failing, const absl::Status& error) {
    copied.files.Intercept([=](const FaultFileSystem::Call& call) {
      return call.name == failing && call.path.starts_with("copy") ? error : absl::OkStatus();
    });
    return copy(&copied);
  };
  absl::Status remote = absl::FailedPreconditionError("nfs");
  remote.SetPayload("eventlog/reason", absl::Cord("NOT_ON_THIS_FILE_SYSTEM"));
  answers->Expect(method, ErrorReason::kNotOnThisFileSystem, copy_when("LockDirectory", remote));
  absl::Status full = absl::ResourceExhaustedError("no space");
  full.SetPayload("eventlog/reason", absl::Cord("DISK_FULL"));
  answers->Expect(method, ErrorReason::kDiskFull, copy_when("WriteAt", full));
  answers->Expect(method, absl::StatusCode::kPermissionDenied,
                  copy_when("CreateDirectory", absl::PermissionDeniedError("not yours")));
  answers->Expect(method, absl::StatusCode::kInternal,
                  copy_when("WriteAt", absl::InternalError("the device is broken")));
}

void ExpectOfRestores(Answers* answers) {
  Copied copied;
  const auto expect = [&](auto error, const char* backup, const char* directory) {
    answers->Expect(kRestore, error, Log::Restore(backup, directory, &copied.files));
  };
  expect(ErrorReason::kInvalidOption, "first", "");
  expect(ErrorReason::kDirectoryNotFound, "missing", "copy");
  expect(absl::StatusCode::kAlreadyExists, "first", "log");
  REQUIRE(copied.memory.Remove("first/segments/1-0/00000000000000000000.log").ok());
  expect(ErrorReason::kDurableDataMissing, "first", "copy");
  std::string catalog = *internal::ReadWholeFile(&copied.memory, "first/catalog", 1 << 20);
  catalog[4] = 99;  // the version
  REQUIRE(internal::ReplaceFile(&copied.memory, "first/catalog", catalog).ok());
  expect(ErrorReason::kCorruptData, "first", "copy");
  internal::HeaderFormat newer = internal::kCatalogFormat;
  newer.version = 99;
  newer.header_bytes = internal::LoadLe<uint16_t>(catalog.data() + 6);
  internal::FinishHeader(catalog.data(), newer, /*seed=*/0);
  REQUIRE(internal::ReplaceFile(&copied.memory, "first/catalog", catalog).ok());
  expect(ErrorReason::kNewerFormat, "first", "copy");
  REQUIRE(internal::CreateDirectories(&copied.memory, "first/replica/segments").ok());
  expect(ErrorReason::kNotLeader, "first", "copy");
}

void ExpectOfLogs(Answers* answers) {
  answers->Expect(kMethod, absl::StatusCode::kFailedPrecondition,
                  OpenLog({.memory = true}).Backup("copy"));
  {
    Copied copied;
    copied.files.FailAll("SyncData", FaultFileSystem::Fault::kIoError);
    REQUIRE_FALSE(copied.log.OpenTopic("t")->Append({.value = "v"}).ok());
    answers->Expect(kMethod, ErrorReason::kPoisoned, copied.log.Backup("copy"));
  }
  Copied copied;
  REQUIRE(copied.memory.Remove("log/segments/1-0/00000000000000000000.log").ok());
  answers->Expect(kMethod, ErrorReason::kDurableDataMissing, copied.log.Backup("copy"));
  const auto catalog = copied.memory.OpenFile("log/catalog", FileSystem::Open::kExisting);
  const std::string_view damage = "damage";
  REQUIRE((*catalog)->WriteAt(20, {&damage, 1}).ok());
  answers->Expect(kMethod, ErrorReason::kCorruptData, copied.log.Backup("copy"));
}

}  // namespace

void ExpectOfBackups(Answers* answers) {
  ExpectOfTargets(answers);
  ExpectOfCopying(
      kMethod, [](Copied* copied) { return copied->log.Backup("copy"); }, answers);
  ExpectOfCopying(
      kRestore, [](Copied* copied) { return Log::Restore("first", "copy", &copied->files); },
      answers);
  ExpectOfRestores(answers);
  ExpectOfLogs(answers);
}

}  // namespace eventlog::test
