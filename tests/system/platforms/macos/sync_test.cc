// Tests which sync calls the platform layer of macOS makes. The layer reads EVENTLOG_MACOS_SYNC
// once per process, so each case runs in a child.
#include <stdlib.h>

#include <atomic>
#include <cerrno>

#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/temp_dir.h"
#include "system/platforms/macos/sync_hook.h"

namespace eventlog::test {
namespace {

using simulated::Sync;

// The exit code of a child has one bit for each of these.
constexpr int kFull = 1 << static_cast<int>(Sync::kFull);
constexpr int kBarrier = 1 << static_cast<int>(Sync::kBarrier);
constexpr int kPlain = 1 << static_cast<int>(Sync::kPlain);
constexpr int kFailed = 8;

// Creates a log and appends a durable record. Returns the kinds of sync calls from Open to the
// append's return. During the append, each call other than fsync(2) fails with `error`.
int SyncsOfAppend(const char* mode, int error = 0) {
  const TempDir directory;
  return RunInChild([&]() -> int {
    mode == nullptr ? unsetenv("EVENTLOG_MACOS_SYNC") : setenv("EVENTLOG_MACOS_SYNC", mode, 1);
    static std::atomic<int> seen = 0;
    static std::atomic<int> injected = 0;
    simulated::on_sync = [](Sync kind) {
      seen |= 1 << static_cast<int>(kind);
      return kind == Sync::kPlain ? 0 : injected.load();
    };
    Log log = Log::Open({.directory = directory / "log"}).value();
    Topic orders = log.OpenTopic("orders").value();
    injected = error;
    const bool is_appended = orders.Append({.value = "placed"}).ok();
    _exit(seen | (is_appended ? 0 : kFailed));  // without the syncs of Close
  });
}

TEST_CASE("macOS syncs files and directories only with F_FULLFSYNC by default") {
  CHECK(SyncsOfAppend(nullptr) == kFull);
}

TEST_CASE("only EVENTLOG_MACOS_SYNC=barrier selects F_BARRIERFSYNC") {
  CHECK(SyncsOfAppend("barrier") == kBarrier);
  for (const char* mode : {"", "full", "Barrier", "none"}) CHECK(SyncsOfAppend(mode) == kFull);
}

TEST_CASE("macOS falls back to fsync on a file system without F_FULLFSYNC") {
  for (const int error : {ENOTSUP, ENOTTY})
    CHECK(SyncsOfAppend(nullptr, error) == (kFull | kPlain));
}

TEST_CASE("a failed F_FULLFSYNC fails the append and is not retried with fsync") {
  CHECK(SyncsOfAppend(nullptr, EIO) == (kFull | kFailed));
  CHECK(SyncsOfAppend("barrier", EIO) == (kBarrier | kFailed));
}

}  // namespace
}  // namespace eventlog::test
