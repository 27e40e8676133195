#include "journal/journal_files.h"

#include "base/assert.h"
#include "base/error.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "format/journal_list.h"
#include "io/durable_file.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using internal::JournalFiles;
using internal::JournalListPath;
using internal::JournalPath;
using internal::kFirstJournalFileBytes;

const internal::Uuid kLogId = {{'l', 'o', 'g'}};

struct FilesFixture {
  explicit FilesFixture(int64_t max_bytes = 64 << 20)
      : files(&disk, "/log", max_bytes, [this](int64_t bytes) { reported_bytes = bytes; }) {
    EVENTLOG_ASSERT(memory.CreateDirectory("/log").ok());
    EVENTLOG_ASSERT(memory.CreateDirectory("/log/journal").ok());
    EVENTLOG_ASSERT(memory.SyncDirectory("/").ok() && memory.SyncDirectory("/log").ok());
    EVENTLOG_ASSERT(files.Open(kLogId).ok());
  }

  MemoryFileSystem memory;
  FaultFileSystem disk{&memory};
  int64_t reported_bytes = 0;
  JournalFiles files;
  uint64_t sequence = 0;

  // Writes a group, and returns whether that switched to another file.
  bool Write(int64_t bytes, bool sync = false) {
    bool left = false;
    bool sync_failed = false;
    EVENTLOG_ASSERT(files.Reserve(bytes, &left, &sync_failed).ok());
    const std::string group(static_cast<std::size_t>(bytes), 'g');
    EVENTLOG_ASSERT(files.Write(group, ++sequence, sync).ok());
    if (sync) EVENTLOG_ASSERT(files.Sync().ok());
    return left;
  }
  int64_t Size(uint64_t number) { return Size(JournalPath("/log", number)); }
  int64_t Size(const std::string& path) {
    auto file = memory.OpenFile(path, FileSystem::Open::kReadOnly);
    return file.ok() ? (*file)->Size().value() : -1;
  }
  // The numbers and sizes of the files in the list.
  std::vector<std::pair<uint64_t, int64_t>> Listed() {
    const auto bytes = internal::ReadWholeFile(&memory, JournalListPath("/log"), 1 << 20);
    EVENTLOG_ASSERT(bytes.ok());
    const auto list = internal::DecodeJournalList(*bytes);
    EVENTLOG_ASSERT(list.ok() && list->log_id == kLogId);
    std::vector<std::pair<uint64_t, int64_t>> files_listed;
    for (const auto& file : list->files) files_listed.emplace_back(file.number, file.bytes);
    return files_listed;
  }
};

TEST_CASE("the first journal file is complete and durable before it is used",
          "[journal][rule:R3]") {
  FilesFixture fixture;
  fixture.memory.CutPower();
  CHECK(fixture.Size(0) == kFirstJournalFileBytes);
}

using Files = std::vector<std::pair<uint64_t, int64_t>>;

TEST_CASE("a new journal file is durably added to the journal file list before it is used",
          "[journal]") {
  FilesFixture fixture;
  CHECK(fixture.Listed() == Files{{0, kFirstJournalFileBytes}});
  while (!fixture.Write(100 << 10)) {
  }
  fixture.memory.CutPower();
  const Files both = {{0, kFirstJournalFileBytes}, {1, 2 * kFirstJournalFileBytes}};
  CHECK(fixture.Listed() == both);
  CHECK(fixture.Size(1) == 2 * kFirstJournalFileBytes);
}

// A list that names a missing file would prevent the log from opening.
TEST_CASE("a new journal file is complete and durable before it is added to the file list",
          "[journal]") {
  FilesFixture fixture;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "Rename") fixture.memory.CutPower();
    return absl::OkStatus();
  });
  bool left = false;
  bool sync_failed = false;
  CHECK_FALSE(fixture.files.Reserve(300 << 10, &left, &sync_failed).ok());
  CHECK(fixture.Size(1) == 2 * kFirstJournalFileBytes);
}

TEST_CASE("if updating the journal file list fails, the next write creates the new file again",
          "[journal]") {
  FilesFixture fixture;
  const auto full = GENERATE(true, false);  // false: an error that may leave either list
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "Rename" || call.path != JournalListPath("/log") + ".tmp") {
      return absl::OkStatus();
    }
    return full ? internal::MakeError(ErrorReason::kDiskFull, "full")
                : absl::InternalError("broken");
  });
  bool left = false;
  bool sync_failed = false;
  CHECK_FALSE(fixture.files.Reserve(300 << 10, &left, &sync_failed).ok());
  CHECK(fixture.Size(1) == (full ? -1 : 2 * kFirstJournalFileBytes));
  CHECK(fixture.Listed() == Files{{0, kFirstJournalFileBytes}});
  fixture.disk.Heal();
  CHECK(fixture.Write(300 << 10));
  CHECK(fixture.Listed().back().first == (full ? 1 : 2));
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.Listed().size() == 2);
}

// Otherwise each failed attempt to list a file would leak it.
TEST_CASE("JournalFiles::Open removes files that are not in the list", "[journal]") {
  FilesFixture fixture;
  auto unlisted = fixture.memory.OpenFile(JournalPath("/log", 3), FileSystem::Open::kCreateNew);
  REQUIRE((*unlisted)->Truncate(8192).ok());
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.Size(3) == -1);
  CHECK(fixture.Size(0) == kFirstJournalFileBytes);
}

TEST_CASE("a transient error reading the journal list is not treated as a missing list",
          "[journal]") {
  FilesFixture fixture;
  fixture.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "OpenFile" && call.path == JournalListPath("/log")
               ? absl::ResourceExhaustedError("many open files")
               : absl::OkStatus();
  });
  CHECK(absl::IsResourceExhausted(fixture.files.Open(kLogId)));
  fixture.disk.Heal();
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.Listed() == Files{{0, kFirstJournalFileBytes}});
}

TEST_CASE("a missing or foreign journal list is rebuilt from the existing files", "[journal]") {
  FilesFixture fixture;
  const std::string path = JournalListPath("/log");
  const std::string other = internal::EncodeJournalList({{}, {{0, kFirstJournalFileBytes}}});
  REQUIRE(fixture.memory.Remove(path).ok());
  if (GENERATE(true, false)) REQUIRE(internal::ReplaceFile(&fixture.memory, path, other).ok());
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.Listed() == Files{{0, kFirstJournalFileBytes}});
}

TEST_CASE("journal files left by a killed process are fsynced before being added to the file list",
          "[journal]") {
  FilesFixture fixture;
  REQUIRE(fixture.memory.Remove(JournalListPath("/log")).ok());
  auto left = fixture.memory.OpenFile(JournalPath("/log", 1), FileSystem::Open::kCreateNew);
  REQUIRE((*left)->Truncate(8192).ok());
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "Rename") fixture.memory.CutPower();
    return absl::OkStatus();
  });
  CHECK_FALSE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.disk.Count("Rename") > 1);
  CHECK(fixture.Size(1) == 8192);
}

TEST_CASE("the journal file list is not rewritten if it is already correct", "[journal]") {
  FilesFixture fixture;
  fixture.disk.ResetCounts();
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.disk.Count("Rename") == 0);
}

TEST_CASE("each new journal file is twice as large as the largest existing one", "[journal]") {
  FilesFixture fixture;
  for (int i = 0; i < 3; ++i) {
    while (!fixture.Write(60 << 10)) {
    }
  }
  CHECK(fixture.Size(1) == 2 * kFirstJournalFileBytes);
  CHECK(fixture.Size(2) == 4 * kFirstJournalFileBytes);
  CHECK(fixture.Size(3) == 8 * kFirstJournalFileBytes);
}

TEST_CASE("new journal files are at most a quarter of journal_bytes, unless one write needs more",
          "[journal]") {
  FilesFixture fixture(2 << 20);
  for (int i = 0; i < 3; ++i) {
    while (!fixture.Write(60 << 10)) {
    }
  }
  CHECK(fixture.Size(3) == 512 << 10);
  CHECK(fixture.Write(1 << 20));
  CHECK(fixture.Size(4) >= 1 << 20);
  CHECK(fixture.Size(4) % 4096 == 0);
}

TEST_CASE("a journal file with unsynced bytes is fsynced before the next file is written",
          "[journal][rule:R3]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);
  std::vector<std::string> calls;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.path == JournalPath("/log", 0)) calls.emplace_back(call.name);
    return absl::OkStatus();
  });
  REQUIRE(fixture.Write(200 << 10));
  CHECK(calls == std::vector<std::string>{"SyncData"});
  fixture.memory.CutPower();
  auto file = fixture.memory.OpenFile(JournalPath("/log", 0), FileSystem::Open::kReadOnly);
  char byte = 0;
  REQUIRE((*file)->ReadAt(0, absl::MakeSpan(&byte, 1)).ok());
  CHECK(byte == 'g');
}

TEST_CASE("switching from an already fsynced journal file needs no further fsync", "[journal]") {
  FilesFixture fixture;
  fixture.Write(200 << 10, /*sync=*/true);
  int syncs = 0;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path == JournalPath("/log", 0)) ++syncs;
    return absl::OkStatus();
  });
  REQUIRE(fixture.Write(200 << 10));
  CHECK(syncs == 0);
}

TEST_CASE("JournalFiles::Reserve sets sync_failed if the fsync of the previous file fails",
          "[journal]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    return call.name == "SyncData" && call.path == JournalPath("/log", 0)
               ? absl::InternalError("broken")
               : absl::OkStatus();
  });
  bool left = false;
  bool sync_failed = false;
  CHECK_FALSE(fixture.files.Reserve(200 << 10, &left, &sync_failed).ok());
  CHECK(sync_failed);
  CHECK_FALSE(left);
}

TEST_CASE("failing to create a journal file changes nothing and leaves no file behind",
          "[journal]") {
  const std::string full =
      GENERATE(as<std::string>{}, "OpenFile", "Allocate", "WriteAt", "SyncData", "SyncDirectory");
  CAPTURE(full);
  FilesFixture fixture;
  fixture.Write(200 << 10, /*sync=*/true);
  const auto before = fixture.files.place();
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    const bool fails = call.name == full && call.path != JournalPath("/log", 0);
    return fails ? internal::MakeError(ErrorReason::kDiskFull, "full") : absl::OkStatus();
  });
  bool left = false;
  bool sync_failed = false;
  CHECK(internal::IsDiskFull(fixture.files.Reserve(200 << 10, &left, &sync_failed)));
  CHECK_FALSE(sync_failed);
  CHECK(fixture.files.place().file == before.file);
  CHECK(fixture.files.place().position == before.position);
  CHECK(fixture.Size(1) == -1);
  CHECK_FALSE(fixture.Write(8 << 10));  // smaller groups still fit
  fixture.disk.Heal();
  CHECK(fixture.Write(200 << 10));
}

TEST_CASE("a journal write that reports kDiskFull after storing all bytes fails with Internal",
          "[journal]") {
  FilesFixture fixture;
  bool left = false;
  bool sync_failed = false;
  REQUIRE(fixture.files.Reserve(8, &left, &sync_failed).ok());
  const bool whole = GENERATE(true, false);
  auto file = fixture.memory.OpenFile(JournalPath("/log", 0), FileSystem::Open::kExisting);
  REQUIRE((*file)->WriteAt(0, {whole ? "a group." : "a group"}).ok());
  fixture.disk.FailNext("WriteAt", FaultFileSystem::Fault::kDiskFull);
  const absl::Status written = fixture.files.Write("a group.", 1, /*pad=*/true);
  CHECK(internal::IsRefusal(written) == !whole);
  CHECK(absl::IsInternal(written) == whole);
}

TEST_CASE("opening the journal preallocates its files again, in case they were reflink-copied",
          "[journal]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);
  fixture.Write(200 << 10);
  std::vector<std::string> allocated;
  fixture.disk.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name != "Allocate") return absl::OkStatus();
    allocated.push_back(call.path);
    return internal::MakeError(ErrorReason::kDiskFull, "full");
  });
  REQUIRE(fixture.files.Open(kLogId).ok());
  allocated.resize(2);
  CHECK(allocated == std::vector<std::string>{JournalPath("/log", 0), JournalPath("/log", 1)});
}

TEST_CASE("a journal file is reused only after a checkpoint covers its last group",
          "[journal][rule:R4]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);  // 1, file 0
  fixture.Write(200 << 10);  // 2, file 1
  fixture.Write(200 << 10);  // 3, file 1
  const auto place = fixture.files.place();
  fixture.files.FreeBelow(1, {0, 0});  // covers nothing
  fixture.Write(200 << 10);            // 4, file 2: file 0 is not free
  CHECK(fixture.files.place().file == 2);
  fixture.files.FreeBelow(2, place);
  fixture.Write(1000 << 10);  // 5, too large for file 0: file 3
  CHECK(fixture.files.place().file == 3);
  fixture.Write(900 << 10);
  CHECK(fixture.Write(200 << 10));
  CHECK(fixture.files.place().file == 0);
  CHECK(fixture.files.place().position == 200 << 10);
}

TEST_CASE("the current journal file is never freed", "[journal]") {
  FilesFixture fixture;
  fixture.Write(10 << 10);
  fixture.files.FreeBelow(100, fixture.files.place());
  CHECK(fixture.files.live_bytes() == 0);
  CHECK_FALSE(fixture.Write(10 << 10));
  CHECK(fixture.files.place().position == 20 << 10);
  CHECK(fixture.files.live_bytes() == 10 << 10);
  fixture.files.FreeBelow(100, fixture.files.place());
  CHECK(fixture.Write(250 << 10));
  CHECK(fixture.files.place().file == 1);
}

TEST_CASE("live_bytes counts the journal bytes that no checkpoint covers", "[journal]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);
  CHECK(fixture.files.live_bytes() == 200 << 10);
  fixture.Write(200 << 10);
  CHECK(fixture.files.live_bytes() == kFirstJournalFileBytes + (200 << 10));
  fixture.files.FreeBelow(2, {1, 0});
  CHECK(fixture.files.live_bytes() == 200 << 10);
}

TEST_CASE("a spare journal file is created when the current one is half full and none is free",
          "[journal]") {
  FilesFixture fixture;
  CHECK_FALSE(fixture.files.WantsSpare());
  REQUIRE(fixture.files.PrepareSpare().ok());
  CHECK(fixture.Size(1) == -1);
  fixture.Write(130 << 10);
  CHECK(fixture.files.WantsSpare());
  REQUIRE(fixture.files.PrepareSpare().ok());
  CHECK(fixture.Size(1) == 2 * kFirstJournalFileBytes);
  CHECK_FALSE(fixture.files.WantsSpare());
  REQUIRE(fixture.files.PrepareSpare().ok());
  CHECK(fixture.Size(2) == -1);

  fixture.disk.ResetCounts();
  CHECK(fixture.Write(200 << 10));
  CHECK(fixture.files.place().file == 1);
  CHECK(fixture.disk.Count("OpenFile") == 0);
}

TEST_CASE("no spare journal file is created beyond the size limit or on a full disk", "[journal]") {
  FilesFixture small(512 << 10);
  small.Write(200 << 10);
  small.Write(200 << 10);
  CHECK_FALSE(small.files.WantsSpare());

  FilesFixture full;
  full.Write(200 << 10);
  full.disk.Intercept([](const FaultFileSystem::Call& call) {
    return call.name == "Allocate" ? internal::MakeError(ErrorReason::kDiskFull, "full")
                                   : absl::OkStatus();
  });
  CHECK(internal::IsDiskFull(full.files.PrepareSpare()));
  CHECK(full.Size(1) == -1);
  CHECK_FALSE(full.Write(8 << 10));
}

TEST_CASE("PrepareRoom creates a journal file only if the group would not fit", "[journal]") {
  FilesFixture fixture;
  fixture.Write(100 << 10);
  CHECK(fixture.files.room() == (256 - 100) << 10);
  REQUIRE(fixture.files.PrepareRoom((256 - 100) << 10).ok());
  CHECK(fixture.Size(1) == -1);
  REQUIRE(fixture.files.PrepareRoom(157 << 10).ok());
  CHECK(fixture.Size(1) == 2 * kFirstJournalFileBytes);
  REQUIRE(fixture.files.PrepareRoom(600 << 10).ok());  // larger than a file of the usual size
  CHECK(fixture.files.room() >= 600 << 10);
  fixture.disk.ResetCounts();
  CHECK(fixture.Write(600 << 10));
  CHECK(fixture.disk.Count("OpenFile") == 0);
}

TEST_CASE("the journal reports each change of its size", "[journal]") {
  FilesFixture fixture;
  CHECK(fixture.reported_bytes == kFirstJournalFileBytes);
  while (!fixture.Write(100 << 10)) {
  }
  CHECK(fixture.reported_bytes == 3 * kFirstJournalFileBytes);
  fixture.Write(300 << 10);
  REQUIRE(fixture.files.PrepareSpare().ok());
  CHECK(fixture.reported_bytes == 7 * kFirstJournalFileBytes);
  fixture.files.Close();
  CHECK(fixture.reported_bytes == 0);
}

TEST_CASE("the journal shrinks back to its size limit after a burst", "[journal]") {
  FilesFixture fixture(1 << 20);
  for (int i = 0; i < 20; ++i) fixture.Write(200 << 10);
  fixture.Write(3 << 20);
  REQUIRE(fixture.files.Shrink().ok());
  CHECK(fixture.reported_bytes > 7 << 20);  // no file is free yet
  fixture.Write(56, /*sync=*/true);         // a checkpoint's mark
  fixture.files.FreeBelow(fixture.sequence, fixture.files.last_place());
  const bool fails = GENERATE(false, true);
  if (fails) {
    fixture.disk.FailNext("Rename", FaultFileSystem::Fault::kDiskFull);
    CHECK(internal::IsDiskFull(fixture.files.Shrink()));
    CHECK(fixture.reported_bytes > 7 << 20);
  }
  REQUIRE(fixture.files.Shrink().ok());
  int64_t bytes = 0;
  for (const auto& [number, file_bytes] : fixture.Listed()) {
    CHECK(fixture.Size(number) == file_bytes);
    bytes += file_bytes;
  }
  CHECK(bytes <= 1 << 20);
  CHECK(bytes >= 512 << 10);
  CHECK(fixture.reported_bytes == bytes);
  CHECK(fixture.memory.List("/log/journal")->size() == fixture.Listed().size() + 1);
  fixture.Write(200 << 10);
  REQUIRE(fixture.files.Open(kLogId).ok());
}

TEST_CASE("a journal file beyond the size limit receives no second group", "[journal]") {
  FilesFixture fixture(1 << 20);
  fixture.Write(3 << 20);
  CHECK(fixture.Write(56));  // although it has a free block
}

TEST_CASE("a reopened journal reuses its existing files, starting with the lowest-numbered one",
          "[journal]") {
  FilesFixture fixture;
  fixture.Write(200 << 10);
  fixture.Write(200 << 10);
  fixture.files.Close();
  REQUIRE(fixture.files.Open(kLogId).ok());
  CHECK(fixture.files.place().file == 0);
  CHECK(fixture.files.place().position == 0);
  CHECK(fixture.files.live_bytes() == 0);
  fixture.Write(200 << 10);
  CHECK(fixture.Write(200 << 10));
  CHECK(fixture.files.place().file == 1);
  CHECK(fixture.Size(2) == -1);
}

TEST_CASE("a journal file that is too short for a group is not used", "[journal]") {
  FilesFixture fixture;
  fixture.files.Close();
  auto file = fixture.memory.OpenFile(JournalPath("/log", 0), FileSystem::Open::kExisting);
  REQUIRE((*file)->Truncate(100).ok());
  REQUIRE(fixture.files.Open(kLogId).ok());
  fixture.Write(100 << 10);
  CHECK(fixture.Size(fixture.files.place().file) == kFirstJournalFileBytes);
}

}  // namespace
}  // namespace eventlog::test
