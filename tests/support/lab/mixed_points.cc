#include "support/lab/mixed_points.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>

#include "absl/time/clock.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "support/lab/mixed_writer.h"

namespace eventlog::test {
namespace {

constexpr absl::Duration kKeptTime = absl::Seconds(2);

// A time, and the steps that were acknowledged before the backup caught up and after that time.
struct CaughtUp {
  absl::Time time;
  std::array<int64_t, 2 * kStreams> before = {};
  std::array<int64_t, 2 * kStreams> after = {};
};

struct CatchUps {
  std::array<CaughtUp, 1024> recent = {};
  std::atomic<std::size_t> count = 0;
};

[[noreturn]] void RunBackupProcess(const std::string& directory, const MixedWriter& writer,
                                   CatchUps* catch_ups) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  auto backup = ContinuousBackup::Start({.directory = directory + "/log",
                                         .store = DirectoryStore(directory + "/store"),
                                         .interval = absl::Milliseconds(20),
                                         .keep = kKeptTime});
  absl::Status status = backup.status();
  while (status.ok()) {
    CaughtUp next;
    std::ranges::copy(writer.Acknowledged(), next.before.begin());
    status = backup->CatchUp(absl::Minutes(2));
    if (const auto described = backup->Describe(); status.ok() && described.errors > 0) {
      status = absl::InternalError(described.error.ToString() + " " + described.warning);
    }
    if (!status.ok()) break;
    absl::SleepFor(absl::Milliseconds(5));  // the time of a point is rounded
    next.time = absl::Now();
    absl::SleepFor(absl::Milliseconds(2));
    std::ranges::copy(writer.Acknowledged(), next.after.begin());
    catch_ups->recent[catch_ups->count % catch_ups->recent.size()] = next;
    ++catch_ups->count;
    absl::SleepFor(absl::Milliseconds(20));
  }
  fmt::print(stderr, "the backup failed: {}\n", status.ToString());
  _exit(1);
}

class PointCampaign {
 public:
  PointCampaign(const MixedPointOptions& options, MixedPointStats* stats)
      : options_(options), stats_(*stats), random_(options.seed) {}
  ~PointCampaign() { KillBackup(); }

  absl::Status Run() {
    writer_.AwaitAllStreams();
    StartBackup();
    for (int64_t round = 1; stats_.restores < options_.restores; ++round) {
      CaughtUp point;
      EVENTLOG_RETURN_IF_ERROR(writer_.Limit([&] { return AwaitPoint(&point); }));
      EVENTLOG_RETURN_IF_ERROR(writer_.Limit([&] { return Check(point); }));
      if (round % 9 == 0 || stats_.writer_kills == 0) {
        writer_.Kill();
        absl::SleepFor(absl::Microseconds(random_() % 60'000));
        writer_.Start();
        ++stats_.writer_kills;
      }
      if (random_() % 5 == 0 || stats_.backup_kills == 0) {
        KillBackup();
        StartBackup();
        ++stats_.backup_kills;
      }
    }
    return absl::OkStatus();
  }

 private:
  void StartBackup() {
    backup_ = fork();
    EVENTLOG_ASSERT(backup_ >= 0);
    if (backup_ == 0) RunBackupProcess(options_.directory, writer_, &*catch_ups_);
  }
  void KillBackup() const {
    if (backup_ < 0) return;
    kill(backup_, SIGKILL);
    waitpid(backup_, nullptr, 0);
  }

  const CaughtUp* ChoosePoint() {
    std::vector<const CaughtUp*> retained;
    for (std::size_t i = catch_ups_->count; i > 0 && retained.size() < 100; --i) {
      const CaughtUp& each = catch_ups_->recent[(i - 1) % catch_ups_->recent.size()];
      if (each.time > absl::Now() - kKeptTime) retained.push_back(&each);
    }
    return retained.empty() ? nullptr : retained[random_() % retained.size()];
  }

  absl::Status AwaitPoint(CaughtUp* point) {
    for (;;) {
      absl::SleepFor(absl::Microseconds(random_() % 60'000));
      if (!writer_.IsAlive()) return absl::InternalError("the writer has exited");
      if (waitpid(backup_, nullptr, WNOHANG) != 0) {
        backup_ = -1;
        return absl::InternalError("the backup has exited");
      }
      if (const CaughtUp* const chosen = ChoosePoint()) {
        *point = *chosen;
        return absl::OkStatus();
      }
    }
  }

  absl::Status Check(const CaughtUp& point) {
    const std::string directory = options_.directory + "/restored";
    std::filesystem::remove_all(directory);
    const absl::Status restored =
        RestoreFromStore({.store = DirectoryStore(options_.directory + "/store"),
                          .directory = directory,
                          .at = point.time})
            .status();
    if (!restored.ok() && point.time < absl::Now() - kKeptTime) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(restored);
    ++stats_.restores;
    return CheckMixedLog(directory, {point.before.begin(), point.before.end()},
                         {point.after.begin(), point.after.end()});
  }

  const MixedPointOptions& options_;
  MixedPointStats& stats_;
  std::mt19937_64 random_;
  SharedMemory<CatchUps> catch_ups_;
  MixedWriter writer_{options_.directory + "/log"};
  pid_t backup_ = -1;
};

}  // namespace

std::string RunMixedPoints(const MixedPointOptions& options, MixedPointStats* stats) {
  const absl::Status status = PointCampaign(options, stats).Run();
  if (!status.ok()) return fmt::format("restore {}: {}", stats->restores, status.ToString());
  std::filesystem::remove_all(options.directory);
  return "";
}

}  // namespace eventlog::test
