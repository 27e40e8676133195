// Tests copy-on-write file systems. After `cp -a`, a log shares its blocks with the copy, so a
// write to preallocated space may need new blocks.
#include <cstdlib>
#include <string>

#include "base/error.h"
#include "support/catch.h"
#include "system/limits/limited_log.h"
#include "system/limits/small_disk.h"

namespace eventlog::test {
namespace {

void Copy(const std::string& from, const std::string& to) {
  EVENTLOG_ASSERT(std::system(("cp -a '" + from + "' '" + to + "'").c_str()) == 0);
}

}  // namespace

TEST_CASE("a reflink-copied log rejects writes on a full disk and resumes when space is freed",
          "[limits][promise:shared-blocks]") {
  const std::string file_system = GENERATE(as<std::string>{}, "xfs", "btrfs");
  const bool use_copy = GENERATE(false, true);
  CAPTURE(file_system, use_copy);
  OnSmallDisk(file_system, [&](const std::string& disk) {
    LimitedLog log(disk + "/log");
    Ballast ballast(disk + "/ballast");
    log.Expect("Open", log.Open());
    log.Work(12);
    if (use_copy) {  // continue with the copy
      log.Expect("Close", log.application()->Close());
      Copy(disk + "/log", disk + "/copy");
      if (rename((disk + "/log").c_str(), (disk + "/original").c_str()) != 0 ||
          rename((disk + "/copy").c_str(), (disk + "/log").c_str()) != 0) {
        return std::string("cannot rename");
      }
      log.Expect("Open", log.Open());
    } else {
      Copy(disk + "/log", disk + "/copy");
    }
    if (log.refused() > 0) log.Fail("an operation was rejected although the disk had space");
    ballast.Fill();
    log.Work(12);
    if (log.refused() == 0) log.Fail("no operation was rejected on a full disk");
    if (!log.stopped().empty()) log.Fail("a full disk poisoned the log: " + log.stopped());
    log.Verify("on a full disk");
    absl::Status deleted = log.DeleteAll();
    deleted.Update(log.application()->DeleteTopic("deleted"));
    // On btrfs, a copy also shares the space that is reserved for deletions. Records that exist
    // only in the journal need more than that.
    const bool may_refuse = (file_system == "btrfs" || use_copy) && internal::IsDiskFull(deleted);
    if (!deleted.ok() && !may_refuse) log.Fail("a deletion: " + deleted.ToString());
    ballast.Remove();
    log.ExpectNoRejection("with space");
    log.Verify("with space");
    log.Expect("Restart", log.application()->Restart());
    log.Verify("after a restart");
    return log.wrong();
  });
}

}  // namespace eventlog::test
