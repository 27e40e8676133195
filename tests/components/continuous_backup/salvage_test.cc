// Restoring what remains of a store with lost objects. [promise:salvage]
#include <random>

#include "components/continuous_backup/shipped_log.h"
#include "inspect/verifier.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

// The base has "clicks" and "orders". The points 3 to 6 each add two records to both, and the point
// 4 creates "late".
struct DamagedStore : ShippedLog {
  DamagedStore() {
    Append(std::string(100'000, 'c'), 25, "clicks");
    Append("order", 3, "orders");
    Open();
    Ship();
    for (int point = 3; point <= 6; ++point) {
      for (const char* const name : {"clicks", "orders"}) Append(std::to_string(point), 2, name);
      if (point >= 4) Append(std::to_string(point), 2, "late");
      Ship();
    }
  }

  // Salvages the store, and checks that exactly the reported records are missing.
  void Salvage() {
    std::vector<LostRecords> lost;
    Must(internal::RemoveTree(&disk, "restored", /*depth=*/2));
    Must(RestoreFromStore({.store = store,
                           .directory = "restored",
                           .file_system = &disk,
                           .salvage = true,
                           .on_loss = [&lost](const LostRecords& each) { lost.push_back(each); }}));
    CHECK(Must(inspect::VerifyUnused(&disk, "restored")).damage.empty());
    LogState expected = StateOf(&log);
    for (const LostRecords& each : lost) {
      for (int64_t offset = each.first_offset; offset < each.end_offset; ++offset) {
        CHECK(expected.erase(fmt::format("{}-{}/{}", each.topic, each.partition, offset)) == 1);
      }
    }
    {
      Log restored = OpenLog(OptionsFor("restored"));
      CHECK(StateOf(&restored) == expected);
    }
    Must(Restore({.salvage = true}));
  }
};

TEST_CASE_METHOD(DamagedStore, "a salvage of an intact store loses nothing", "[backup]") {
  Salvage();
  CHECK(losses + warnings == "");
}

TEST_CASE_METHOD(DamagedStore,
                 "a salvage keeps the other topics, and the intact batches of a chunk",
                 "[backup][not-tiny]") {
  const std::string chunk = LargestObject("chunks");
  const int fault = GENERATE(0, 1, 2);
  if (fault == 0) disk.Delete(chunk);
  if (fault == 1) disk.Replace(chunk, disk.Contents(chunk).substr(0, 350'000));
  if (fault == 2) disk.FlipBit(chunk, 8 * 150'000);
  CheckFails(Restore().status(), absl::StatusCode::kDataLoss, "--salvage");
  Salvage();
  CHECK_THAT(warnings, Catch::Contains(chunk.substr(chunk.find("chunks"))));
  CHECK_THAT(losses, Catch::Matchers::Matches(R"(clicks-0:\d+\.\.\d+ )"));
}

TEST_CASE_METHOD(DamagedStore,
                 "a salvage continues after a lost point, even one that creates a topic",
                 "[backup]") {
  GENERATE(false, true) ? disk.Delete(PointPath(4)) : disk.FlipBit(PointPath(4), 8 * 300);
  Salvage();
  CHECK(losses == "clicks-0:27..29 orders-0:5..7 late-0:0..2 ");
}

TEST_CASE_METHOD(DamagedStore,
                 "a salvage reports the end of a partition that only a lost point has",
                 "[backup]") {
  Append("last", 1, "orders");
  Ship();
  Append("other", 1, "late");
  Ship();
  disk.Delete(PointPath(7));
  Salvage();
  CHECK(losses == "orders-0:11..12 ");
}

TEST_CASE_METHOD(DamagedStore, "a salvage ends before a corrupt newest point", "[backup]") {
  const LogState before = StateOf(&log);
  const absl::Time time = Must(CheckStore({.store = store})).newest.time;
  Append("lost", 1, "orders");
  Ship();
  disk.FlipBit(PointPath(7), GENERATE(8 * 50, 8 * 250));
  CHECK(Must(Restore({.salvage = true})).time == time);
  CHECK_THAT(warnings, Catch::Contains(TimeText(time)) && Catch::Contains("are lost"));
  Log restored = OpenLog(OptionsFor("restored"));
  CHECK(StateOf(&restored) == before);
}

TEST_CASE_METHOD(DamagedStore,
                 "without the manifest, a salvage uses an earlier base or only the points",
                 "[backup]") {
  const bool has_earlier = GENERATE(false, true);
  for (int i = 0; has_earlier && i < 2; ++i) {
    clock.Advance(i == 0 ? kKeep : absl::ZeroDuration());
    Append("later", 1, "orders");
    Ship();
  }
  const std::string newest = disk.Contents(Objects("points").front());
  disk.Delete("store/" +
              internal::ChunkName(Must(internal::DecodePointHeader(newest)).base.manifest));
  if (GENERATE(false, true) && !has_earlier) disk.Delete(PointPath(2));  // the base's own point
  Salvage();
  CHECK(losses == (has_earlier ? "" : "clicks-0:0..25 orders-0:0..3 "));
}

TEST_CASE_METHOD(DamagedStore, "a salvage skips a lost part of a large point", "[backup][once]") {
  Append(std::string(100'000, 'b'), 100, "orders");
  Ship();
  disk.Delete(LargestObject("chunks"));
  CheckFails(CheckStore({.store = store}).status(), absl::StatusCode::kDataLoss, "is missing");
  Salvage();
  CHECK_THAT(losses, Catch::Matchers::Matches(R"(orders-0:\d+\.\.\d+ )"));
}

TEST_CASE_METHOD(DamagedStore, "a salvage reports exactly what random damage has lost",
                 "[backup][once]") {
  backup.Close();
  Ship();
  const std::vector<std::string> objects = Objects();
  for (uint64_t seed = 1; seed <= FromEnvironment("EVENTLOG_SEEDS", 30); ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    std::map<std::string, std::string> originals;
    while (originals.size() < 2) {
      const std::string& path = objects[random() % objects.size()];
      if (path == Objects("points").front() || path.ends_with(internal::PointName(2))) continue;
      const std::string bytes = originals.try_emplace(path, disk.Contents(path)).first->second;
      std::string damaged =
          bytes.substr(0, random() % 2 == 0 ? random() % bytes.size() : bytes.size());
      if (damaged.size() == bytes.size()) damaged[random() % bytes.size()] ^= 4;
      disk.Replace(path, damaged);
    }
    Salvage();
    for (const auto& [path, bytes] : originals) disk.Replace(path, bytes);
  }
}

TEST_CASE_METHOD(ShippedLog, "a restore rejects corrupt records in objects with valid checksums",
                 "[backup]") {
  Ship();
  Append("original value");
  Ship();
  const std::string bytes = disk.Contents(PointPath(3));
  std::string body = bytes.substr(internal::kPointFormat.header_bytes);
  body[body.find("original")] = 'O';
  disk.Replace(PointPath(3), internal::EncodePoint(Must(internal::DecodePointHeader(bytes)), body));
  CheckFails(Restore().status(), absl::StatusCode::kDataLoss, "checksum");
}

}  // namespace
}  // namespace eventlog::test
