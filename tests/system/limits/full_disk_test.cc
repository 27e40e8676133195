// Tests a completely full disk, using a small tmpfs.
#include <string>
#include <vector>

#include "support/catch.h"
#include "system/limits/limited_log.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {

TEST_CASE("a full disk rejects operations that need space, and they succeed once it is freed",
          "[limits][promise:full-disk]") {
  for (const int pages_left : {0, 1, 20, 100}) {
    CAPTURE(pages_left);
    OnSmallDisk("tmpfs", [&](const std::string& disk) {
      LimitedLog log(disk + "/log");
      Ballast ballast(disk + "/ballast");
      log.Expect("Open", log.Open());
      log.Work(12);
      if (log.refused() > 0) log.Fail("an operation was rejected although the disk had space");
      for (int i = 0; i < 3; ++i) {
        ballast.Fill(pages_left);
        log.Work(12);
        if (log.refused() == 0) log.Fail("no operation was rejected on a full disk");
        log.Verify("on a full disk");
        ballast.Remove();
        log.ExpectNoRejection("with space");
        log.Verify("with space");
        log.Expect("DeleteAll", log.DeleteAll());
      }
      log.Expect("Restart", log.application()->Restart());
      log.Verify("after a restart");
      return log.wrong();
    });
  }
}

TEST_CASE("deletion frees space even on a completely full disk", "[limits][promise:last-page]") {
  enum Way { kRecords, kTopic, kRetention };
  const Way way = GENERATE(kRecords, kTopic, kRetention);
  const bool reopened = GENERATE(false, true);
  CAPTURE(way, reopened);
  OnSmallDisk("tmpfs", [&](const std::string& disk) {
    LimitedLog log(disk + "/log");
    Ballast ballast(disk + "/ballast");
    log.Expect("Open", log.Open());
    log.Expect("AppendAll", log.application()->AppendAll({"deleted", 0}, 40, 8000));
    log.Expect("CreateTopic", log.application()->CreateTopic("aged", {.retention = absl::Hours(1),
                                                                      .segment_bytes = 64 << 10}));
    for (int i = 0; i < 2; ++i) {
      log.Expect("AppendAll", log.application()->AppendAll({"aged", 0}, 60, 8000));
    }
    log.Work(12);
    if (log.refused() > 0) log.Fail("an operation was rejected although the disk had space");
    ballast.Fill();
    log.Work(12);  // uses up the preallocated space
    if (reopened) {
      log.Kill();
      if (absl::Status opened = log.Open(); !opened.ok()) return "Open: " + opened.ToString();
    }
    ballast.Fill();
    for (int i = 0; i < 3; ++i) {
      absl::Status deleted;
      if (way == kRecords) deleted = log.DeleteAll();
      if (way == kTopic && i == 0) deleted = log.application()->DeleteTopic("deleted");
      if (way == kRetention) deleted = log.application()->Maintain(absl::Hours(2));
      if (!deleted.ok()) log.Fail("deletion: " + deleted.ToString());
      log.ExpectRoom("after a deletion");
    }
    log.Verify("after the deletions");
    log.Kill();
    if (absl::Status opened = log.Open(); !opened.ok()) log.Fail("Open: " + opened.ToString());
    log.Verify("after a kill");
    return log.wrong();
  });
}

TEST_CASE("a log can be reopened on a completely full disk", "[limits][promise:last-page]") {
  const bool killed = GENERATE(false, true);
  const int pages_left = GENERATE(0, 1, 3, 40);
  CAPTURE(killed, pages_left);
  OnSmallDisk("tmpfs", [&](const std::string& disk) {
    LimitedLog log(disk + "/log");
    Ballast ballast(disk + "/ballast");
    log.Expect("Open", log.Open());
    for (int i = 0; i < 4; ++i) {
      log.Work(5);
      ballast.Fill(pages_left);
      log.Work(i);
      if (killed) {
        log.Kill();
      } else {
        log.Expect("Close", log.application()->Close());
      }
      ballast.Fill();
      if (absl::Status opened = log.Open(); !opened.ok()) return "Open: " + opened.ToString();
      log.Verify("after it was opened on a full disk");
      ballast.Remove();
      log.ExpectNoRejection("with space");
      log.Expect("DeleteAll", log.DeleteAll());
    }
    return log.wrong();
  });
}

// Each partition needs its own file or another block, which takes more space than its records.
TEST_CASE("many small partitions are recovered on a completely full disk",
          "[limits][promise:last-page]") {
  const auto [partitions, value_bytes, rounds] =
      GENERATE(table<int32_t, std::size_t, int>({{300, 20, 1}, {40, 2000, 2}, {100, 2000, 2}}));
  CAPTURE(partitions);
  OnSmallDisk(
      "tmpfs", [count = partitions, bytes = value_bytes, kills = rounds](const std::string& disk) {
        LimitedLog log(disk + "/log");
        Ballast ballast(disk + "/ballast");
        log.Expect("Open", log.Open());
        log.Expect("CreateTopic", log.application()->CreateTopic("many", {.partitions = count}));
        std::vector<TopicPartition> places;
        for (int32_t i = 0; i < count; ++i) places.push_back({"many", i});
        for (int kill = 1; kill <= kills; ++kill) {
          if (absl::Status sent = log.application()->SendAll(places, bytes); !sent.ok()) {
            return "SendAll: " + sent.ToString();
          }
          log.Kill();
          if (kill == kills) ballast.Fill();
          if (absl::Status opened = log.Open(); !opened.ok()) return "Open: " + opened.ToString();
        }
        log.Verify("after it was opened on a full disk");
        return log.wrong();
      });
}

}  // namespace eventlog::test
