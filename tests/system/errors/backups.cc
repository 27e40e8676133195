// The errors of Log::Backup and Log::Restore.
#include <string>

#include "backup/replica_state.h"
#include "base/bytes.h"
#include "eventlog/testing/fault_file_system.h"
#include "format/catalog_file.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/worlds.h"
#include "system/errors/observed_errors.h"

namespace eventlog::test {
namespace {

constexpr char kMethod[] = "Log::Backup";
constexpr char kRestore[] = "Log::Restore";

// A log with a record in a segment, and a disk that can be made to fail.
struct BackupFixture {
  BackupFixture() {
    const Topic topic = *log.OpenTopic("t");
    REQUIRE(topic.Append({.value = "v"}).ok());
    REQUIRE(topic.DeleteRecords(0, 0).ok());
    REQUIRE(log.Backup("first").ok());
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log = OpenLog({.directory = "log", .background_thread = false, .file_system = &files});
};

void ExpectOfTargets(ObservedErrors* errors) {
  BackupFixture copied;
  errors->Expect(kMethod, ErrorReason::kInvalidOption, copied.log.Backup(""));
  errors->Expect(kMethod, absl::StatusCode::kAlreadyExists, copied.log.Backup("log"));
  errors->Expect(kMethod, ErrorReason::kDirectoryNotFound, copied.log.Backup("no/such/copy"));
  REQUIRE(copied.memory.CreateDirectory("copy.eventlog-new.tmp").ok());
  const auto another = copied.memory.LockDirectory("copy.eventlog-new.tmp");
  REQUIRE(another.ok());
  errors->Expect(kMethod, absl::StatusCode::kAlreadyExists, copied.log.Backup("copy"));
}

// `copy` writes to the directory "copy".
void ExpectOfCopying(const char* method, absl::Status (*copy)(BackupFixture*),
                     ObservedErrors* errors) {
  BackupFixture copied;
  const auto copy_when = [&copied, copy](const char* failing, const absl::Status& error) {
    copied.files.Intercept([=](const FaultFileSystem::Call& call) {
      return call.name == failing && call.path.starts_with("copy") ? error : absl::OkStatus();
    });
    return copy(&copied);
  };
  absl::Status remote = absl::FailedPreconditionError("nfs");
  remote.SetPayload("eventlog/reason", absl::Cord("NOT_ON_THIS_FILE_SYSTEM"));
  errors->Expect(method, ErrorReason::kNotOnThisFileSystem, copy_when("LockDirectory", remote));
  absl::Status full = absl::ResourceExhaustedError("no space");
  full.SetPayload("eventlog/reason", absl::Cord("DISK_FULL"));
  errors->Expect(method, ErrorReason::kDiskFull, copy_when("WriteAt", full));
  errors->Expect(method, absl::StatusCode::kPermissionDenied,
                 copy_when("CreateDirectory", absl::PermissionDeniedError("not yours")));
  errors->Expect(method, absl::StatusCode::kInternal,
                 copy_when("WriteAt", absl::InternalError("the device is broken")));
}

void ExpectOfRestores(ObservedErrors* errors) {
  BackupFixture copied;
  const auto expect = [&](auto error, const char* backup, const char* directory) {
    errors->Expect(kRestore, error, Log::Restore(backup, directory, &copied.files));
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

void ExpectOfLogs(ObservedErrors* errors) {
  errors->Expect(kMethod, absl::StatusCode::kFailedPrecondition,
                 OpenLog({.memory = true}).Backup("copy"));
  {
    BackupFixture copied;
    copied.files.FailAll("SyncData", FaultFileSystem::Fault::kIoError);
    REQUIRE_FALSE(copied.log.OpenTopic("t")->Append({.value = "v"}).ok());
    errors->Expect(kMethod, ErrorReason::kPoisoned, copied.log.Backup("copy"));
  }
  {
    BackupFixture copied;
    REQUIRE(internal::CreateDirectories(&copied.memory, "log/replica/segments").ok());
    REQUIRE(internal::MarkUnsettled(&copied.memory, "log").ok());
    errors->Expect(kMethod, absl::StatusCode::kUnavailable, copied.log.Backup("copy"));
  }
  BackupFixture copied;
  REQUIRE(copied.memory.Remove("log/segments/1-0/00000000000000000000.log").ok());
  errors->Expect(kMethod, ErrorReason::kDurableDataMissing, copied.log.Backup("copy"));
  const auto catalog = copied.memory.OpenFile("log/catalog", FileSystem::Open::kExisting);
  const std::string_view damage = "damage";
  REQUIRE((*catalog)->WriteAt(20, {&damage, 1}).ok());
  errors->Expect(kMethod, ErrorReason::kCorruptData, copied.log.Backup("copy"));
}

}  // namespace

void ExpectOfBackups(ObservedErrors* errors) {
  ExpectOfTargets(errors);
  ExpectOfCopying(
      kMethod, [](BackupFixture* copied) { return copied->log.Backup("copy"); }, errors);
  ExpectOfCopying(
      kRestore, [](BackupFixture* copied) { return Log::Restore("first", "copy", &copied->files); },
      errors);
  ExpectOfRestores(errors);
  ExpectOfLogs(errors);
}

}  // namespace eventlog::test
