#include "support/lab/simulated_disk.h"

#include <algorithm>
#include <ctime>
#include <functional>
#include <set>

#include "core/io/file_io.h"
#include "eventlog/errors.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Open = FileSystem::Open;
using Survival = SimulatedDisk::Survival;

constexpr uint64_t kSeeds = 300;

// Creates a file whose contents and name are durable.
std::unique_ptr<File> MakeSynced(SimulatedDisk* disk, const std::string& path,
                                 std::string_view bytes) {
  auto file = MakeFile(disk, path, bytes);
  REQUIRE(file != nullptr);
  REQUIRE(file->SyncData().ok());
  REQUIRE(disk->SyncDirectory("/").ok());
  return file;
}

std::string Pattern(std::size_t sectors, char fill) { return std::string(512 * sectors, fill); }

// Returns the file's contents after a power loss, for many seeds; "none" if the file is lost.
std::multiset<std::string> Fates(const SimulatedDisk& disk, const std::string& path) {
  std::multiset<std::string> fates;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    const auto files = after->Files();
    const bool is_there = std::find(files.begin(), files.end(), path) != files.end();
    fates.insert(is_there ? after->Contents(path) : "none");
  }
  return fates;
}

bool Any(const std::multiset<std::string>& fates,
         const std::function<bool(const std::string&)>& is_it) {
  return std::any_of(fates.begin(), fates.end(), is_it);
}

bool All(const std::multiset<std::string>& fates,
         const std::function<bool(const std::string&)>& is_it) {
  return std::all_of(fates.begin(), fates.end(), is_it);
}

using Paths = std::vector<std::string>;

}  // namespace

TEST_CASE("a simulated power loss with Survival::kNothing keeps only synced data", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "synced");
  REQUIRE(Write(file.get(), 0, "SYNCED and longer").ok());
  auto nameless = MakeFile(&disk, "/b", "b");
  REQUIRE(nameless->SyncData().ok());
  REQUIRE(disk.Rename("/a", "/c").ok());

  const auto after = disk.AfterPowerLoss(Survival::kNothing, 0);
  CHECK(after->Files() == Paths{"/a"});
  CHECK(after->Contents("/a") == "synced");
  // The original disk is unaffected.
  CHECK(disk.Files() == Paths{"/b", "/c"});
  CHECK(Read(file.get(), 0, 100) == "SYNCED and longer");
  // The surviving data is durable.
  const auto again = after->AfterPowerLoss(Survival::kNothing, 0);
  CHECK(again->Contents("/a") == "synced");
}

TEST_CASE("a simulated power loss with Survival::kEverything keeps all written data", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", std::string(5000, 'a'));
  REQUIRE(file->Truncate(100).ok());
  REQUIRE(file->Truncate(9000).ok());
  REQUIRE(Write(file.get(), 8000, "bb").ok());
  REQUIRE(disk.CreateDirectory("/d").ok());
  REQUIRE(disk.Link("/a", "/d/a").ok());
  REQUIRE(disk.Remove("/a").ok());
  const std::string written = disk.Contents("/d/a");
  const auto after = disk.AfterPowerLoss(Survival::kEverything, 0);
  CHECK(after->Files() == Paths{"/d/a"});
  CHECK(after->Contents("/d/a") == written);
  CHECK(after->AfterPowerLoss(Survival::kNothing, 0)->Contents("/d/a") == written);
}

TEST_CASE("hard links still refer to the same file after a simulated power loss", "[lab]") {
  SimulatedDisk disk;
  MakeSynced(&disk, "/a", "text");
  REQUIRE(disk.Link("/a", "/b").ok());
  REQUIRE(disk.SyncDirectory("/").ok());
  const auto after = disk.AfterPowerLoss(Survival::kNothing, 0);
  after->Overwrite("/a", 0, "T");
  CHECK(after->Contents("/b") == "Text");
}

TEST_CASE("the outcome of a simulated power loss is determined by its seed", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(40, 'a'));
  for (int i = 0; i < 20; ++i) REQUIRE(Write(file.get(), i * 1000, std::string(900, 'b')).ok());
  std::set<std::string> seen;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const std::string after = disk.AfterPowerLoss(Survival::kSome, seed)->Contents("/a");
    CHECK(disk.AfterPowerLoss(Survival::kSome, seed)->Contents("/a") == after);
    seen.insert(after);
  }
  CHECK(seen.size() > kSeeds / 3);
}

TEST_CASE("a simulated power loss keeps, drops or tears each unsynced sector independently",
          "[lab]") {
  SimulatedDisk disk;
  const std::string old = Pattern(8, 'a');
  auto file = MakeSynced(&disk, "/a", old);
  REQUIRE(Write(file.get(), 0, Pattern(8, 'b')).ok());
  const auto fates = Fates(disk, "/a");

  const auto sector_is = [](const std::string& bytes, std::size_t sector, char fill) {
    return bytes.substr(512 * sector, 512) == Pattern(1, fill);
  };
  CHECK(Any(fates, [&](const auto& bytes) { return bytes == old; }));
  CHECK(Any(fates, [&](const auto& bytes) { return bytes == Pattern(8, 'b'); }));
  CHECK(Any(fates, [&](const auto& bytes) {  // a lost sector between two kept ones
    return sector_is(bytes, 2, 'b') && sector_is(bytes, 3, 'a') && sector_is(bytes, 4, 'b');
  }));
  const auto torn = [&](const std::string& bytes, char first, char last) {
    for (std::size_t i = 0; i < 8; ++i) {
      if (bytes[512 * i] == first && bytes[512 * i + 511] == last) return true;
    }
    return false;
  };
  CHECK(Any(fates, [&](const auto& bytes) { return torn(bytes, 'b', 'a'); }));
  CHECK(Any(fates, [&](const auto& bytes) { return torn(bytes, 'a', 'b'); }));
  CHECK(All(fates, [&](const auto& bytes) {  // each sector is torn at most once
    for (std::size_t i = 0; i < 8; ++i) {
      int seams = 0;
      for (std::size_t at = 512 * i + 1; at < 512 * (i + 1); ++at) {
        seams += bytes[at] != bytes[at - 1];
      }
      if (seams > 1) return false;
    }
    return bytes.size() == old.size();
  }));
}

TEST_CASE("a simulated power loss changes only bytes that have unsynced writes", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(4, 'a'));
  auto other = MakeSynced(&disk, "/b", "other");
  REQUIRE(Write(file.get(), 700, std::string(600, 'b')).ok());
  REQUIRE(Write(file.get(), 900, std::string(10, 'c')).ok());
  int changed = 0;
  for (const std::string& bytes : Fates(disk, "/a")) {
    CHECK(bytes.substr(0, 700) == std::string(700, 'a'));
    CHECK(bytes.substr(1300) == std::string(2048 - 1300, 'a'));
    changed += bytes != Pattern(4, 'a');
  }
  CHECK(changed > 0);
  CHECK(Fates(disk, "/b").count("other") == kSeeds);
}

TEST_CASE("either of two unsynced writes to a sector may survive a simulated power loss", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(1, 'a'));
  REQUIRE(Write(file.get(), 0, Pattern(1, 'b')).ok());
  REQUIRE(Write(file.get(), 0, Pattern(1, 'c')).ok());
  const auto fates = Fates(disk, "/a");
  for (const char fill : {'a', 'b', 'c'}) CHECK(fates.count(Pattern(1, fill)) > 0);
}

TEST_CASE("a file's new size and its new data survive a simulated power loss independently",
          "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "x");
  REQUIRE(Write(file.get(), 512, Pattern(2, 'b')).ok());
  const auto fates = Fates(disk, "/a");
  CHECK(fates.count("x") > 0);
  CHECK(fates.count("x" + std::string(512 + 1024 - 1, '\0')) > 0);
  CHECK(All(fates, [](const auto& bytes) {
    return bytes == "x" || bytes.substr(0, 512) == "x" + std::string(511, '\0');
  }));
  // Data that survived beyond the file size does not reappear when the file grows again.
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    if (after->Contents("/a") != "x") continue;
    REQUIRE((*after->OpenFile("/a", Open::kExisting))->Truncate(2000).ok());
    CHECK(after->Contents("/a") == "x" + std::string(1999, '\0'));
  }
}

TEST_CASE("an unsynced truncation may or may not survive a simulated power loss", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(2, 'a'));
  REQUIRE(file->Truncate(100).ok());
  auto fates = Fates(disk, "/a");
  CHECK(fates.count(Pattern(2, 'a')) > 0);
  CHECK(fates.count(std::string(100, 'a')) > 0);
  CHECK(std::set(fates.begin(), fates.end()).size() == 2);
  REQUIRE(file->SyncData().ok());
  fates = Fates(disk, "/a");
  CHECK(fates.count(std::string(100, 'a')) == kSeeds);
}

TEST_CASE("a synced file is unchanged by any simulated power loss", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(3, 'a'));
  REQUIRE(Write(file.get(), 100, Pattern(3, 'b')).ok());
  REQUIRE(file->SyncData().ok());
  const std::string synced = disk.Contents("/a");
  CHECK(Fates(disk, "/a").count(synced) == kSeeds);
}

TEST_CASE("a new file's name and its data survive a simulated power loss independently", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeFile(&disk, "/a", Pattern(1, 'a'));
  const auto fates = Fates(disk, "/a");
  CHECK(fates.count("none") > 0);
  CHECK(fates.count("") > 0);
  CHECK(fates.count(Pattern(1, '\0')) > 0);
  CHECK(fates.count(Pattern(1, 'a')) > 0);
  REQUIRE(file->SyncData().ok());
  const auto synced = Fates(disk, "/a");
  CHECK(std::set(synced.begin(), synced.end()) == std::set<std::string>{Pattern(1, 'a'), "none"});
}

TEST_CASE("after a simulated power loss a rename is atomic and a removed file may reappear",
          "[lab]") {
  SimulatedDisk disk;
  MakeSynced(&disk, "/a", "a");
  MakeSynced(&disk, "/b", "b");
  MakeSynced(&disk, "/old", "old");
  REQUIRE(disk.Rename("/a", "/b").ok());
  REQUIRE(disk.Remove("/old").ok());
  std::set<std::string> seen;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    std::string all;
    for (const std::string& path : after->Files()) all += path + "=" + after->Contents(path) + " ";
    seen.insert(all);
  }
  CHECK(seen ==
        std::set<std::string>{"/a=a /b=b ", "/a=a /b=b /old=old ", "/b=a ", "/b=a /old=old "});
  REQUIRE(disk.SyncDirectory("/").ok());
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/b"});
}

TEST_CASE("a simulated power loss keeps a directory change only with the changes it depends on",
          "[lab]") {
  SimulatedDisk disk;
  MakeSynced(&disk, "/b", "old");
  auto file = MakeFile(&disk, "/tmp", "new");
  REQUIRE(file->SyncData().ok());
  REQUIRE(disk.Rename("/tmp", "/b").ok());
  REQUIRE(disk.CreateDirectory("/d").ok());
  REQUIRE(MakeFile(&disk, "/d/f", "") != nullptr);
  std::set<std::string> of_b;
  bool lost_file = false;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    for (const std::string& path : after->Files()) {
      if (path == "/b") of_b.insert(after->Contents(path));
      CHECK((path == "/b" || path == "/tmp" || path == "/d/f"));
    }
    const auto inside = after->List("/d");
    lost_file = lost_file || (inside.ok() && inside->empty());
  }
  CHECK(of_b == std::set<std::string>{"old", "new"});
  CHECK(lost_file);
}

TEST_CASE("a renamed file always has some name after a simulated power loss", "[lab]") {
  SimulatedDisk disk;
  MakeSynced(&disk, "/a", "kept");
  REQUIRE(disk.CreateDirectory("/d").ok());
  MakeSynced(&disk, "/d/f", "moved");
  REQUIRE(disk.SyncDirectory("/d").ok());
  REQUIRE(disk.Rename("/a", "/c").ok());
  REQUIRE(MakeFile(&disk, "/a", "other") != nullptr);  // reuses the old name
  REQUIRE(disk.Rename("/a", "/b").ok());
  REQUIRE(disk.Rename("/c", "/e").ok());
  REQUIRE(disk.Rename("/d/f", "/f").ok());
  REQUIRE(disk.Remove("/d").ok());  // empty only if the rename survives
  REQUIRE(MakeFile(&disk, "/c", "") != nullptr);
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    std::set<std::string> found;
    for (const std::string& path : after->Files()) found.insert(after->Contents(path));
    CHECK(found.count("kept") == 1);
    CHECK(found.count("moved") == 1);
  }
}

TEST_CASE("syncing a simulated directory does not make other directories durable", "[lab]") {
  SimulatedDisk disk;
  REQUIRE(disk.CreateDirectory("/d").ok());
  REQUIRE(disk.SyncDirectory("/").ok());
  REQUIRE(MakeFile(&disk, "/a", "") != nullptr);
  REQUIRE(MakeFile(&disk, "/d/b", "") != nullptr);
  REQUIRE(disk.SyncDirectory("/d").ok());
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/d/b"});
  CHECK(disk.AfterPowerLoss(Survival::kEverything, 0)->Files() == Paths{"/a", "/d/b"});
}

TEST_CASE("a simulated rename between directories is durable only after both are synced", "[lab]") {
  SimulatedDisk disk;
  REQUIRE(disk.CreateDirectory("/d").ok());
  MakeSynced(&disk, "/a", "a");
  REQUIRE(disk.Rename("/a", "/d/a").ok());
  REQUIRE(disk.SyncDirectory("/d").ok());
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/a", "/d/a"});
  REQUIRE(disk.SyncDirectory("/").ok());
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/d/a"});
}

TEST_CASE("simulated power losses sometimes drop only one write, or keep only one", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(32, 'a'));
  for (int i = 0; i < 32; ++i) REQUIRE(Write(file.get(), i * 512, Pattern(1, 'b')).ok());
  int kept_one = 0;
  int lost_one = 0;
  int in_order = 0;  // earlier writes were kept and later ones lost
  for (const std::string& bytes : Fates(disk, "/a")) {
    const auto kept = std::count(bytes.begin(), bytes.end(), 'b');
    kept_one += kept == 512;
    lost_one += kept == 31 * 512;
    in_order +=
        kept > 1024 && kept < 30 * 512 && bytes.find("ab") == std::string::npos && kept % 512 == 0;
  }
  CHECK(kept_one > 16);
  CHECK(lost_one > 8);
  CHECK(in_order > 35);
}

TEST_CASE("simulated power losses sometimes roll the whole disk back to an earlier moment",
          "[lab]") {
  SimulatedDisk disk;
  auto first = MakeSynced(&disk, "/a", Pattern(1, '0'));
  auto second = MakeSynced(&disk, "/b", Pattern(1, '0'));
  for (char i = '1'; i <= '9'; ++i) {  // /a, then a name, then /b
    REQUIRE(Write(first.get(), 0, Pattern(1, i)).ok());
    REQUIRE(MakeFile(&disk, std::string("/") + i, "") != nullptr);
    REQUIRE(Write(second.get(), 0, Pattern(1, i)).ok());
  }
  std::set<std::string> moments;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto after = disk.AfterPowerLoss(Survival::kSome, seed);
    const std::string a = after->Contents("/a");
    const std::string b = after->Contents("/b");
    const auto names = static_cast<char>('0' + after->Files().size() - 2);
    if (a != Pattern(1, a[0]) || b != a || names != a[0]) continue;
    moments.insert(a);
  }
  CHECK(moments.size() >= 8);  // out of ten possible moments
}

TEST_CASE("a simulated kill keeps all written data but does not make it durable", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "a");
  REQUIRE(Write(file.get(), 1, "b").ok());
  REQUIRE(MakeFile(&disk, "/new", "new") != nullptr);
  auto lock = disk.LockDirectory("/");
  REQUIRE(lock.ok());

  const auto after = disk.AfterKill();
  CHECK(after->Files() == Paths{"/a", "/new"});
  CHECK(after->Contents("/a") == "ab");
  CHECK(after->LockDirectory("/").ok());
  CHECK(after->AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/a"});
  CHECK(after->AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == "a");
  REQUIRE((*after->OpenFile("/a", Open::kExisting))->SyncData().ok());
  CHECK(after->AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == "ab");
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == "a");
}

TEST_CASE("writes to copies of a simulated disk do not affect each other", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", std::string(10000, 'a'));
  const auto left = disk.AfterKill();
  const auto right = left->AfterPowerLoss(Survival::kEverything, 0);
  REQUIRE(Write(file.get(), 0, "0").ok());
  REQUIRE(Write((*left->OpenFile("/a", Open::kExisting)).get(), 5000, "1").ok());
  REQUIRE(Write((*right->OpenFile("/a", Open::kExisting)).get(), 9999, "22").ok());
  CHECK(disk.Contents("/a") == "0" + std::string(9999, 'a'));
  CHECK(left->Contents("/a") == std::string(5000, 'a') + "1" + std::string(4999, 'a'));
  CHECK(right->Contents("/a") == std::string(9999, 'a') + "22");
}

TEST_CASE("after a failed simulated fsync, later fsyncs succeed without writing the lost data",
          "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(16, 'a'));
  REQUIRE(Write(file.get(), 0, Pattern(16, 'b')).ok());
  disk.FailNextSync(Survival::kNothing, 0);
  CHECK(absl::IsInternal(file->SyncData()));
  CHECK(file->SyncData().ok());  // the pages are marked clean, as on Linux
  CHECK(disk.Contents("/a") == Pattern(16, 'b'));
  CHECK(disk.AfterKill()->Contents("/a") == Pattern(16, 'b'));
  for (const Survival survival : {Survival::kNothing, Survival::kEverything, Survival::kSome}) {
    CHECK(disk.AfterPowerLoss(survival, 1)->Contents("/a") == Pattern(16, 'a'));
  }
  SECTION("dropping the cache reveals the loss") {
    CHECK(file->DropCache().ok());
    CHECK(disk.Contents("/a") == Pattern(16, 'a'));
  }
  SECTION("a page that is written again becomes durable") {
    REQUIRE(Write(file.get(), 4096 + 100, "c").ok());
    CHECK(file->SyncData().ok());
    const std::string expected =
        Pattern(8, 'a') + std::string(100, 'b') + "c" + std::string(4096 - 101, 'b');
    CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == expected);
    CHECK(file->DropCache().ok());
    CHECK(disk.Contents("/a") == expected);
  }
  SECTION("an fsync by the next process does not write the lost pages either") {
    const auto after = disk.AfterKill();
    auto again = after->OpenFile("/a", Open::kExisting);
    REQUIRE(Write(again->get(), 0, Pattern(8, 'c')).ok());
    CHECK((*again)->SyncData().ok());
    CHECK(after->Contents("/a") == Pattern(8, 'c') + Pattern(8, 'b'));
    CHECK(after->AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") ==
          Pattern(8, 'c') + Pattern(8, 'a'));
  }
  SECTION("lost data does not reappear after a truncation") {
    REQUIRE(file->Truncate(10).ok());
    REQUIRE(file->Truncate(8192).ok());
    const std::string expected = std::string(10, 'b') + std::string(8182, '\0');
    CHECK(Fates(disk, "/a").count(expected) > 0);
    CHECK(file->SyncData().ok());
    CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == expected);
  }
}

TEST_CASE("a failed simulated fsync may write part of its data to the device", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(8, 'a'));
  REQUIRE(Write(file.get(), 0, Pattern(16, 'b')).ok());
  std::set<std::string> left;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const auto copy = disk.AfterKill();
    copy->FailNextSync(Survival::kSome, seed);
    CHECK_FALSE((*copy->OpenFile("/a", Open::kExisting))->SyncData().ok());
    CHECK(copy->Contents("/a") == Pattern(16, 'b'));
    left.insert(copy->AfterPowerLoss(Survival::kEverything, 0)->Contents("/a"));
    CHECK(left.rbegin()->size() == Pattern(16, 'b').size());
  }
  CHECK(left.count(Pattern(8, 'a') + Pattern(8, '\0')) == 1);
  CHECK(left.count(Pattern(16, 'b')) == 1);
  CHECK(left.size() > 20);
}

TEST_CASE("FailNextWrite causes one partial write on the simulated disk", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "aaaa");
  disk.FailNextWrite(2);
  CHECK(absl::IsInternal(Write(file.get(), 1, "bbbb")));
  CHECK(disk.Contents("/a") == "abba");
  CHECK(Write(file.get(), 4, "c").ok());
  CHECK(disk.Contents("/a") == "abbac");
}

TEST_CASE("a mapping of a simulated file stays coherent with reads and writes", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", std::string(6000, 'a'));
  CHECK(absl::IsFailedPrecondition(file->MapShared(6001).status()));
  CHECK(absl::IsFailedPrecondition(file->MapShared(0).status()));
  CHECK(absl::IsPermissionDenied((*disk.OpenFile("/a", Open::kReadOnly))->MapShared(10).status()));
  const auto mapped = file->MapShared(5000);
  REQUIRE(mapped.ok());
  CHECK(absl::IsFailedPrecondition(file->MapShared(5000).status()));
  auto other = disk.OpenFile("/a", Open::kExisting);
  REQUIRE(other.ok());
  CHECK(absl::IsUnimplemented((*other)->MapShared(5000).status()));
  CHECK(reinterpret_cast<uintptr_t>(mapped->data()) % 4096 == 0);
  CHECK(mapped->size() == 5000);

  REQUIRE(Write(other->get(), 10, "b").ok());
  CHECK((*mapped)[10] == 'b');
  (*mapped)[11] = 'c';
  CHECK(Read(other->get(), 9, 4) == "abca");
  disk.Overwrite("/a", 4000, "d");
  CHECK((*mapped)[4000] == 'd');
  REQUIRE((*other)->Truncate(100).ok());
  REQUIRE((*other)->Truncate(6000).ok());
  CHECK((*mapped)[4000] == '\0');
  (*mapped)[4999] = 'e';
  file.reset();
  CHECK(disk.Contents("/a").substr(4998, 3) == std::string("\0e\0", 3));
  CHECK((*other)->MapShared(100).ok());
}

TEST_CASE("simulated mmap writes all survive a kill, but a power loss may keep only some sectors",
          "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", Pattern(8, 'a'));
  const auto mapped = file->MapShared(4096);
  REQUIRE(mapped.ok());
  (*mapped)[0] = 'b';
  REQUIRE(file->SyncData().ok());
  const std::string synced = "b" + std::string(4095, 'a');
  for (std::size_t i = 1; i < 4096; ++i) (*mapped)[i] = 'c';
  const std::string stored = "b" + std::string(4095, 'c');
  CHECK(disk.AfterKill()->Contents("/a") == stored);
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Contents("/a") == synced);
  CHECK(disk.AfterPowerLoss(Survival::kEverything, 0)->Contents("/a") == stored);
  const auto fates = Fates(disk, "/a");
  CHECK(All(fates, [](const auto& bytes) { return bytes[0] == 'b'; }));
  CHECK(Any(fates, [](const auto& bytes) {  // only some sectors survive
    return bytes.substr(512, 512) == Pattern(1, 'c') && bytes.substr(1024, 512) == Pattern(1, 'a');
  }));
  CHECK(Any(fates, [](const auto& bytes) { return bytes[512] == 'c' && bytes[1023] == 'a'; }));
  (*mapped)[0] = 'd';
  CHECK(disk.AfterKill()->Contents("/a")[0] == 'd');
}

TEST_CASE("injected corruption is durable and visible through open file handles", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "abc");
  REQUIRE(disk.CreateDirectory("/d").ok());
  MakeSynced(&disk, "/d/b", "b");
  const auto durable = [&](const std::string& path) {
    return disk.AfterPowerLoss(Survival::kNothing, 0)->Contents(path);
  };
  disk.FlipBit("/a", 8 + 5);
  CHECK(Read(file.get(), 0, 9) == "aBc");
  CHECK(durable("/a") == "aBc");
  disk.Overwrite("/a", 2, "CD");
  CHECK(Read(file.get(), 0, 9) == "aBCD");
  CHECK(durable("/a") == "aBCD");
  disk.Replace("/a", "x");
  CHECK(Read(file.get(), 0, 9) == "x");
  CHECK(durable("/a") == "x");
  disk.Delete("/d/b");
  CHECK(disk.Files() == Paths{"/a"});
  CHECK(disk.AfterPowerLoss(Survival::kNothing, 0)->Files() == Paths{"/a"});
  disk.Delete("/a");
  CHECK(Read(file.get(), 0, 9) == "x");
  CHECK(disk.AfterPowerLoss(Survival::kEverything, 0)->Files().empty());
}

TEST_CASE("a full simulated disk fails writes with kDiskFull until space is freed", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "1234");
  auto other = MakeSynced(&disk, "/b", "1234");
  disk.SetCapacity(10);
  CHECK(Write(file.get(), 0, "12345").ok());
  CHECK(ReasonOf(file->Allocate(5, 2)) == ErrorReason::kDiskFull);
  CHECK(ReasonOf(Write(file.get(), 5, "67")) == ErrorReason::kDiskFull);
  CHECK(disk.Contents("/a") == "123456");  // the part that fit was written
  CHECK(Write(file.get(), 0, "abcdef").ok());
  CHECK(ReasonOf(Write(other.get(), 4, "5")) == ErrorReason::kDiskFull);
  CHECK(ReasonOf(disk.AfterKill()->OpenFile("/b", Open::kExisting).value()->Allocate(4, 1)) ==
        ErrorReason::kDiskFull);
  REQUIRE(disk.Remove("/a").ok());
  CHECK(ReasonOf(other->Allocate(4, 6)) == ErrorReason::kDiskFull);  // the file is still open
  file.reset();
  CHECK(other->Allocate(4, 6).ok());
  CHECK(ReasonOf(other->Allocate(10, 1)) == ErrorReason::kDiskFull);
  REQUIRE(other->Truncate(0).ok());
  CHECK(Write(other.get(), 0, "1234567890").ok());
}

TEST_CASE("a simulated disk without free inodes rejects new files and directories", "[lab]") {
  SimulatedDisk disk;
  auto file = MakeSynced(&disk, "/a", "1234");
  REQUIRE(disk.CreateDirectory("/d").ok());
  CHECK(disk.Inodes() == 3);  // including the root
  disk.SetInodes(3);
  CHECK(ReasonOf(disk.OpenFile("/b", Open::kCreateNew).status()) == ErrorReason::kDiskFull);
  CHECK(ReasonOf(disk.CreateDirectory("/e")) == ErrorReason::kDiskFull);
  CHECK(absl::IsAlreadyExists(disk.CreateDirectory("/d")));
  CHECK(absl::IsNotFound(disk.OpenFile("/b", Open::kExisting).status()));
  CHECK(Write(file.get(), 4, "5").ok());
  REQUIRE(disk.Remove("/a").ok());
  CHECK(ReasonOf(disk.CreateDirectory("/e")) == ErrorReason::kDiskFull);  // the file is still open
  file.reset();
  CHECK(disk.CreateDirectory("/e").ok());
  CHECK(ReasonOf(disk.AfterKill()->CreateDirectory("/f")) == ErrorReason::kDiskFull);
}

// Copying all data would far exceed the time limit, while sharing it needs a small fraction.
TEST_CASE("simulating a power loss is fast because it does not copy the synced data", "[lab]") {
  SimulatedDisk disk;
  std::vector<std::unique_ptr<File>> files;
  for (int i = 0; i < 8; ++i) {
    files.push_back(MakeSynced(&disk, "/" + std::to_string(i), std::string(4 << 20, 'a')));
  }
  REQUIRE(Write(files.back().get(), 100, std::string(300, 'b')).ok());
  constexpr int kCuts = 300;
  std::size_t left = 0;
  const std::clock_t begin = std::clock();
  for (uint64_t seed = 0; seed < kCuts; ++seed) {
    left += disk.AfterPowerLoss(Survival::kSome, seed)->Files().size();
  }
  const std::clock_t spent = std::clock() - begin;  // CPU time, independent of load
  CHECK(left == 8 * kCuts);
  CHECK(spent < CLOCKS_PER_SEC);
}

}  // namespace eventlog::test
