// Workloads that back up the log. A restored backup must have everything that was acknowledged
// before it.
#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>

#include "absl/time/clock.h"
#include "eventlog/continuous_backup.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

class BackupWorkload : public Workload {
 public:
  BackupWorkload(MemberLog* member, WorkloadFacts* facts, uint64_t seed, std::string name)
      : Workload(member, facts, seed), name_(std::move(name)) {}

  absl::Status Open() final { return OpenTopic(name_, &topic_); }
  absl::Status Change() final {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    SeriesChecker checker(&facts_.series[0], {});
    checker.Begin(is_current());
    const std::string restored = PathOf("restored");
    std::filesystem::remove_all(restored);
    EVENTLOG_RETURN_IF_ERROR(BackUpAndRestore(restored));
    EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = restored}));
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log.NewConsumer({.topics = {name_}}));
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(
        &consumer, [&](const RecordView& record) { return checker.Add(record.value()); }));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t checked, checker.End());
    checked_ = std::max(checked_, checked);
    absl::SleepFor(absl::Milliseconds(50));  // leaves CPU time for the other workloads
    return absl::OkStatus();
  }
  absl::StatusOr<int64_t> Check() final { return checked_; }

 protected:
  virtual absl::Status BackUpAndRestore(const std::string& restored) = 0;
  // The path is the same for the next process in this member's place.
  std::string PathOf(std::string_view what) const {
    return fmt::format("{}/{}-{}-{}", member_.plan().directory, name_, what, member_.index());
  }
  // Whether the previous backup may have records that the log has lost.
  bool must_force() const { return member_.facts().restores > 0 && checked_ == 0; }

 private:
  const std::string name_;
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  int64_t checked_ = 0;
};

class Snapshots final : public BackupWorkload {
 public:
  Snapshots(MemberLog* member, WorkloadFacts* facts, uint64_t seed)
      : BackupWorkload(member, facts, seed, "backup") {}

 private:
  absl::Status BackUpAndRestore(const std::string& restored) override {
    EVENTLOG_RETURN_IF_ERROR(log_.Backup(PathOf("copy"), {.force = must_force()}));
    return Log::Restore(PathOf("copy"), restored);
  }
};

class RestorePoints : public BackupWorkload {
 public:
  RestorePoints(MemberLog* member, WorkloadFacts* facts, uint64_t seed,
                std::string name = "continuous")
      : BackupWorkload(member, facts, seed, std::move(name)) {}

 private:
  virtual absl::Status Restore(StoreRestoreOptions options) {
    return RestoreFromStore(options).status();
  }
  absl::Status BackUpAndRestore(const std::string& restored) override {
    const auto store = DirectoryStore(PathOf("store"));
    if (!backup_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(backup_,
                                ContinuousBackup::Start({.directory = log_.options().directory,
                                                         .store = store,
                                                         .interval = absl::Milliseconds(200),
                                                         .force = must_force()}));
    }
    EVENTLOG_RETURN_IF_ERROR(backup_->CatchUp(absl::Seconds(40)));
    return Restore({.store = store, .directory = restored});
  }

  std::optional<ContinuousBackup> backup_;
};

// Restores only its topic, into a new log. The fault `restore` also restores the topics of all
// other workloads one by one.
class TopicRestores final : public RestorePoints {
 public:
  TopicRestores(MemberLog* member, WorkloadFacts* facts, uint64_t seed)
      : RestorePoints(member, facts, seed, "single") {}

 private:
  absl::Status Restore(StoreRestoreOptions options) override {
    EVENTLOG_RETURN_IF_ERROR(Log::Open({.directory = options.directory}));
    options.topic = "single";
    return RestoreFromStore(options).status();
  }
};

}  // namespace

std::unique_ptr<Workload> NewBackupWorkload(const WorkloadRequest& request) {
  if (request.feature == "Backup") return request.New<Snapshots>();
  if (request.feature == "Continuous backup") return request.New<RestorePoints>();
  if (request.feature == "Topic restore") return request.New<TopicRestores>();
  return nullptr;
}

}  // namespace eventlog::test::modes
