// Reruns unchanged tests on another kind of log. The environment variable EVENTLOG_PERMUTATION
// selects what Log::Open returns for a log that is neither shared nor read-only:
//
//   tiny     rolls a segment at every write, makes a checkpoint every 10 ms, and caches nothing
//   guest    a guest of a hidden owner in the same process
//   leader   the leader of a replicated log
//   remote   a client of a hidden server in the same process
//   disk     a log in a temporary directory instead of a memory log
//
// A log whose options rule out the permutation is opened as usual. tests/README.md explains how to
// exclude a test.
#include <stdio.h>
#include <stdlib.h>

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

#include "base/assert.h"
#include "client/handle_access.h"
#include "engine/test_overrides.h"
#include "eventlog/remote.h"
#include "eventlog/replica.h"
#include "eventlog/status_macros.h"
#include "support/direct_network.h"
#include "support/memory_directory.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

// What a permuted log needs until it is closed.
struct Companions {
  std::unique_ptr<TempDir> directory;
  Log owner;
  std::unique_ptr<DirectNetwork> network;
  LogServer server;
};

class PermutedLogs {
 public:
  Log Add(Log log, Companions companions) {
    const std::lock_guard lock(mutex_);
    ++count_;
    const void* const engine = internal::HandleAccess::State(log).get();
    companions_[engine != nullptr ? engine : internal::HandleAccess::Cluster(log).get()] =
        std::move(companions);
    return log;
  }
  void Remove(const void* log) {
    std::unique_lock lock(mutex_);
    const auto companions = companions_.extract(log);
    lock.unlock();  // closing the owner calls this again
  }
  int count() const { return count_.load(); }

 private:
  std::mutex mutex_;
  std::map<const void*, Companions> companions_;
  std::atomic<int> count_ = 0;
};

PermutedLogs& Permuted() {
  static auto* const logs = new PermutedLogs;
  return *logs;
}

// Moves a memory log to a temporary directory, unless its options are invalid.
Companions MoveToDisk(LogOptions* options) {
  Companions companions;
  if (!options->memory || !options->directory.empty() || options->file_system != nullptr ||
      options->open_mode != OpenMode::kCreateIfMissing) {
    return companions;
  }
  companions.directory = std::make_unique<TempDir>();
  options->memory = false;
  options->directory = *companions.directory / "log";
  return companions;
}

absl::StatusOr<Log> OpenTiny(LogOptions options) {
  const LogTuning defaults;
  const auto shrink = [&](auto LogTuning::* field, auto least) {
    if (options.tuning.*field == defaults.*field) options.tuning.*field = least;
  };
  shrink(&LogTuning::cache_bytes, 0);
  shrink(&LogTuning::max_open_files, 16);
  shrink(&LogTuning::checkpoint_interval, absl::Milliseconds(10));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(std::move(options)));
  return Permuted().Add(std::move(log), {});
}

absl::StatusOr<Log> OpenGuest(LogOptions options) {
  const bool is_manual = options.clock != nullptr && options.clock->IsManual();
  if (options.file_system != nullptr || !options.background_thread.value_or(!is_manual)) {
    return Log::Open(std::move(options));
  }
  Companions companions = MoveToDisk(&options);
  LogOptions of_owner = options;
  of_owner.shared = true;
  of_owner.observer = nullptr;
  absl::StatusOr<Log> owner = Log::Open(std::move(of_owner));
  if (!owner.ok() || !owner->is_owner()) {
    owner = Log();
    return Log::Open(std::move(options));  // returns the error that the test expects
  }
  companions.owner = *std::move(owner);
  options.shared = true;
  EVENTLOG_ASSIGN_OR_RETURN(Log guest, Log::Open(std::move(options)));
  return Permuted().Add(std::move(guest), std::move(companions));
}

absl::StatusOr<Log> OpenRemotely(LogOptions options) {
  const bool is_manual = options.clock != nullptr && options.clock->IsManual();
  if (is_manual || options.file_system != nullptr || !options.background_thread.value_or(true)) {
    return Log::Open(std::move(options));
  }
  Companions companions;
  companions.network = std::make_unique<DirectNetwork>();
  Transport* const network = companions.network.get();
  EVENTLOG_ASSIGN_OR_RETURN(companions.owner, Log::Open(std::move(options)));
  EVENTLOG_ASSIGN_OR_RETURN(companions.server,
                            LogServer::Start(companions.owner, {network, "log"}));
  EVENTLOG_ASSIGN_OR_RETURN(Log client, OpenRemote({network, {"log"}}));
  return Permuted().Add(std::move(client), std::move(companions));
}

class NoNetwork final : public Transport {
 public:
  absl::Status Serve(const std::string& /*address*/, Handler /*handler*/) override {
    return absl::OkStatus();
  }
  void Call(const std::string& /*address*/, std::string /*request*/, Answer answer) override {
    answer(absl::UnavailableError("there is no other replica"));
  }
};

absl::StatusOr<Log> OpenLeader(LogOptions options) {
  static auto* const network = new NoNetwork;
  if (options.recovery_mode != RecoveryMode::kRefuse) return Log::Open(std::move(options));
  EVENTLOG_ASSIGN_OR_RETURN(Replica replica,
                            Replica::Open(std::move(options), {.transport = network}));
  EVENTLOG_RETURN_IF_ERROR(replica.AwaitLeadership());
  return Permuted().Add(std::move(replica.log()), {});
}

absl::StatusOr<Log> OpenOnDisk(LogOptions options) {
  Companions companions = MoveToDisk(&options);
  if (companions.directory == nullptr) return Log::Open(std::move(options));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(std::move(options)));
  return Permuted().Add(std::move(log), std::move(companions));
}

bool InstallPermutation() {
  const char* const variable = getenv("EVENTLOG_PERMUTATION");
  if (variable == nullptr) return false;
  const std::string_view name = variable;
  if (const auto memory = MemoryDirectory()) setenv("TMPDIR", memory->c_str(), /*overwrite=*/0);
  internal::test_overrides = {.open = name == "tiny"     ? OpenTiny
                                      : name == "guest"  ? OpenGuest
                                      : name == "leader" ? OpenLeader
                                      : name == "remote" ? OpenRemotely
                                      : name == "disk"   ? OpenOnDisk
                                                         : nullptr,
                              .after_close = [](const void* log) { Permuted().Remove(log); },
                              .segment_bytes = name == "tiny" ? 1 : 0};
  EVENTLOG_ASSERT(internal::test_overrides.open != nullptr);
  atexit([] { printf("permuted %d logs\n", Permuted().count()); });
  return true;
}

[[maybe_unused]] const bool kIsPermuted = InstallPermutation();

}  // namespace
}  // namespace eventlog::test
