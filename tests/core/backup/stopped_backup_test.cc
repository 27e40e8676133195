// Pauses an external backup before each of its file system calls in turn, and modifies the log.
#include <stdlib.h>
#include <unistd.h>

#include <string>

#include "backup/backup.h"
#include "core/backup/copied_log.h"
#include "eventlog/testing/memory_file_system.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

using test::Acknowledged;
using test::CopiedLog;

struct Step {
  const char* name;
  void (CopiedLog::*run)();
};
constexpr Step kSteps[] = {{"append", &CopiedLog::AppendEverywhere},
                           {"append much", &CopiedLog::AppendBulk},
                           {"checkpoint", &CopiedLog::Checkpoint},
                           {"delete records", &CopiedLog::DeleteRecords},
                           {"expire", &CopiedLog::Expire},
                           {"compact", &CopiedLog::Compact},
                           {"start again", &CopiedLog::StartAgain},
                           {"kill", &CopiedLog::Kill},
                           {"make topics", &CopiedLog::MakeOtherTopics}};

TEST_CASE("a backup taken from outside the writer is consistent whatever the writer is doing",
          "[backup][promise:backup]") {
  const bool in_memory = GENERATE(true, false);  // an in-memory directory has no arena
  // Use tmpfs, where thousands of fsyncs are free.
  if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
  const test::TempDir place;
  MemoryFileSystem memory;
  FileSystem* const files = in_memory ? &memory : FileSystem::Posix();
  FaultFileSystem stopping(files);
  for (const Step& step : kSteps) {
    const std::string root = (in_memory ? "" : place.path() + "/") + step.name;
    CopiedLog log(files, root);
    bool stopped = true;
    const int64_t stride = in_memory ? 3 : 17;  // pause at one in this many calls
    for (int64_t call = 1 + (&step - kSteps) % stride; stopped; call += stride) {
      stopped = false;
      log.DeleteOldRecords();  // otherwise each backup would take longer than the last
      const Acknowledged before = log.acknowledged();
      stopping.ResetCounts();
      stopping.Intercept([&](const FaultFileSystem::Call& next) {
        if (next.number == call) {
          stopped = true;
          (log.*step.run)();
        }
        return absl::OkStatus();
      });
      INFO(step.name << " before call " << call);
      const std::string copy = root + " " + std::to_string(call);
      const absl::Status copied =
          BackUp({.file_system = &stopping, .log_directory = log.directory(), .directory = copy});
      INFO(copied.ToString());
      REQUIRE(copied.ok());
      CopiedLog::Verify(files, copy, before);
      REQUIRE(RemoveTree(files, copy, /*depth=*/2).ok());
    }
  }
}

}  // namespace
}  // namespace eventlog::internal
