// Tests the memory that the log lets only the kernel access: the arena on file systems with shared
// blocks, and the segments from which key lookups gather records.
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <atomic>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/child_report.h"
#include "support/mappable_temp_dir.h"
#include "support/must.h"
#include "support/read_counter.h"
#include "support/worlds.h"
#include "system/limits/limited_log.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {
namespace {

namespace fs = std::filesystem;

// Has 1 to 300 bytes, so that records end at every alignment.
std::string NumberedValue(int64_t number) {
  return std::to_string(number) + std::string(static_cast<std::size_t>(number * 7 % 293), 'v');
}

// Returns the number of records of the topic "t", or -1 if they are not the numbered values.
int64_t CountNumbered(Log* log) {
  int64_t count = 0;
  for (const std::string& value : ReadTopic(log, "t")) {
    if (value != NumberedValue(count++)) return -1;
  }
  return count;
}

// Behaves like XFS on any file system.
struct SharedBlocks {
  SharedBlocks() {
    files.Intercept([](const FaultFileSystem::Call& call) {
      return call.name == "MapShared" ? absl::UnimplementedError("shared blocks")
                                      : absl::OkStatus();
    });
  }
  LogOptions Options(bool accept_sigbus = false) {
    return {.directory = directory.path(),
            .file_system = &files,
            .tuning = {.accept_sigbus = accept_sigbus}};
  }

  const MappableTempDir directory;
  FaultFileSystem files{FileSystem::Posix()};
};

Topic OpenProcessTopic(Log* log) {
  return *log->OpenTopic("t", {.durability = Durability::kProcess});
}

TEST_CASE("with shared blocks, acknowledged process records are visible and survive a kill",
          "[limits]") {
  SharedBlocks disk;
  const LogOptions options = disk.Options(/*accept_sigbus=*/GENERATE(false, true));
  void* const page = mmap(nullptr, 8, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  auto* const acknowledged = new (page) std::atomic<int64_t>(0);
  for (int64_t stored = 0; stored < 20'000;) {
    const pid_t child = fork();
    if (child == 0) {
      Log log = *Log::Open(options);
      const Topic topic = OpenProcessTopic(&log);
      for (int64_t i = stored; i < stored + 200'000; *acknowledged = ++i) {
        if (!topic.Append({.value = NumberedValue(i)}).ok()) _exit(1);
        if (i == stored && !log.DescribeTopic("t")->no_arena.empty()) _exit(1);
      }
      pause();
    }
    while (*acknowledged < stored + 1000 && waitpid(child, nullptr, WNOHANG) == 0) continue;
    kill(child, SIGKILL);
    REQUIRE(waitpid(child, nullptr, 0) == child);
    Log reader =
        Must(Log::Open({.directory = options.directory, .open_mode = OpenMode::kReadOnly}));
    CHECK(CountNumbered(&reader) >= *acknowledged);
    Log log = Must(Log::Open(options));
    stored = CountNumbered(&log);
    REQUIRE(stored >= *acknowledged);
  }
  munmap(page, 8);
}

TEST_CASE("with shared blocks, records that the arena cannot store go to the journal",
          "[limits][promise:shared-blocks]") {
  SharedBlocks disk;
  const int64_t kept_bytes = GENERATE(0, 8192);
  Log log = Must(Log::Open(disk.Options()));
  const Topic topic = OpenProcessTopic(&log);
  for (int64_t i = 0; i < 300; ++i) {
    // A store beyond the end of a file faults, like a store that needs space on a full disk.
    if (i == 10) {
      for (const auto& file : fs::directory_iterator(disk.directory / "arena")) {
        fs::resize_file(file, static_cast<std::uintmax_t>(kept_bytes));
      }
    }
    REQUIRE(Must(topic.Append({.value = NumberedValue(i)})).offset == i);
  }
  CHECK(CountNumbered(&log) == 300);
  Must(log.Close());
  log = Must(Log::Open(disk.Options()));
  CHECK(CountNumbered(&log) == 300);
}

// Appends before and after `restrict`, which makes every overwrite need space that is unavailable.
template <typename Restrict, typename Relieve>
std::string AppendWithoutSpace(const std::string& directory, Restrict restrict, Relieve relieve) {
  Log log = *Log::Open({.directory = directory});
  const Topic topic = OpenProcessTopic(&log);
  int64_t count = 0;
  const auto append = [&] { return topic.Append({.value = NumberedValue(count)}).status(); };
  for (; count < 100; ++count) {
    if (!append().ok()) return "an append failed although the disk had space";
  }
  if (!log.DescribeTopic("t")->no_arena.empty()) return "the arena is off";
  if (!restrict()) return "cannot restrict the disk";
  absl::Status refused;
  while (count < 1'000'000 && (refused = append()).ok()) ++count;
  if (refused.ok()) return "no append was rejected";
  relieve();
  if (!log.Reopen().ok()) return "cannot reopen the log";
  if (CountNumbered(&log) != count) return "wrong records after " + refused.ToString();
  return append().ok() ? "" : "an append failed after space was freed";
}

bool RunShell(const std::string& command) {
  return std::system(("PATH=$PATH:/usr/sbin:/sbin; (" + command + ") >/dev/null").c_str()) == 0;
}

TEST_CASE("a full disk after a copy or a snapshot of the arena raises no signal",
          "[limits][promise:shared-blocks]") {
  const std::string kind = GENERATE("xfs", "btrfs", "overlayfs");
  CAPTURE(kind);
  OnSmallDisk(kind == "btrfs" ? kind : "xfs", [&](const std::string& disk) -> std::string {
    const std::string in_disk = "cd '" + disk + "' && ";
    std::string make = "mkdir data";
    std::string copy = "cp -a --reflink=always data copy";
    if (kind == "btrfs") {
      make = "btrfs subvolume create data";
      copy = "btrfs subvolume snapshot data copy";
    } else if (kind == "overlayfs") {
      make +=
          " lower upper work && mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work "
          "none data";
      copy = "cp -a --reflink=always upper copy";
    }
    if (!RunShell(in_disk + make)) return "cannot prepare the disk";
    Ballast ballast(disk + "/ballast");
    const auto restrict = [&] {
      const bool is_copied = RunShell(in_disk + copy);
      ballast.Fill();
      return is_copied;
    };
    return AppendWithoutSpace(disk + "/data/log", restrict, [&] { ballast.Remove(); });
  });
}

TEST_CASE("a shared log can be opened on a full XFS disk", "[limits][promise:last-page]") {
  OnSmallDisk("xfs", [](const std::string& disk) -> std::string {
    const LogOptions options = {.directory = disk + "/log", .shared = true};
    {
      Log log = Must(Log::Open(options));
      Must(Must(log.OpenTopic("t")).Append({.value = "v"}));
    }
    Ballast ballast(disk + "/ballast");
    ballast.Fill();
    auto log = Log::Open(options);
    const absl::Status status = log.ok() ? log->DeleteTopic("t") : log.status();
    return status.ok() ? "" : status.ToString();
  });
}

TEST_CASE("an exceeded quota after a snapshot of the arena raises no signal",
          "[limits][promise:shared-blocks]") {
  OnSmallDisk("btrfs", [](const std::string& disk) -> std::string {
    const std::string btrfs = "cd '" + disk + "' && btrfs ";
    if (!RunShell(btrfs + "quota enable . && btrfs subvolume create data")) return "no quotas";
    return AppendWithoutSpace(
        disk + "/data/log",
        [&] {
          return RunShell(btrfs + "subvolume snapshot data copy && btrfs qgroup limit 64K data");
        },
        [&] { RunShell(btrfs + "quota disable ."); });
  });
}

// A segment with the interleaved records of 200 keys.
struct InterleavedKeys {
  static constexpr int64_t kKeys = 200;
  static constexpr int64_t kRecordsPerKey = 300;

  InterleavedKeys() {
    std::vector<std::string> texts(2 * kKeys);
    std::vector<ProducerRecord> records(kKeys);
    for (int64_t round = 0; round < kRecordsPerKey; ++round) {
      for (std::size_t key = 0; key < records.size(); ++key) {
        texts[2 * key] = std::to_string(key);
        texts[2 * key + 1] = NumberedValue(round * kKeys + static_cast<int64_t>(key));
        records[key] = {.key = texts[2 * key], .value = texts[2 * key + 1]};
      }
      EVENTLOG_ASSERT(topic.AppendAll(records).ok());
    }
    for (int64_t key = 0; key < 20; ++key) EVENTLOG_ASSERT(HasHistory(key));
  }
  bool HasHistory(int64_t key) const {
    ConsumerRecords history;
    if (!topic.History(std::to_string(key), 0, &history).ok()) return false;
    int64_t number = key;
    for (const auto& record : history) {
      if (record.value() != NumberedValue(number)) return false;
      number += kKeys;
    }
    return number == key + kKeys * kRecordsPerKey;
  }

  const MappableTempDir directory;
  ReadCounter files{FileSystem::Posix()};
  Log log = *Log::Open({.directory = directory.path(), .file_system = &files});
  const Topic topic = *log.OpenTopic("t", {.durability = Durability::kProcess, .key_index = true});
};

TEST_CASE("threads gather the histories of a busy segment with few reads", "[limits]") {
  InterleavedKeys keys;
  std::atomic<int> wrong = 0;
  const Reads reads = keys.files.During([&] {
    std::vector<std::jthread> threads;
    for (int thread = 0; thread < 4; ++thread) {
      threads.emplace_back([&] {
        for (int64_t key = 0; key < InterleavedKeys::kKeys; ++key) wrong += !keys.HasHistory(key);
      });
    }
  });
  CHECK(wrong == 0);
  CHECK(reads.calls < 4 * InterleavedKeys::kKeys * InterleavedKeys::kRecordsPerKey / 10);
}

TEST_CASE("a gathered read of a truncated segment is an error, not a signal", "[limits]") {
  const InterleavedKeys keys;
  for (const auto& file : fs::recursive_directory_iterator(keys.directory / "segments")) {
    if (file.path().extension() == ".log") fs::resize_file(file, 100'000);
  }
  ConsumerRecords history;
  CHECK(absl::IsDataLoss(keys.topic.History("7", 0, &history)));
}

TEST_CASE("histories are complete under a file size limit", "[limits]") {
  const rlim_t limit = GENERATE(rlim_t{0}, rlim_t{1000});
  const std::string report = ReportOfChild([&] {
    const InterleavedKeys keys;
    rlimit before;
    getrlimit(RLIMIT_FSIZE, &before);
    const rlimit limited = {limit, before.rlim_max};
    const bool is_complete = setrlimit(RLIMIT_FSIZE, &limited) == 0 && keys.HasHistory(7);
    setrlimit(RLIMIT_FSIZE, &before);
    return std::string(is_complete ? "" : "incomplete");
  });
  CHECK(report.empty());
}

}  // namespace
}  // namespace eventlog::test
