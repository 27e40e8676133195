// Random histories of a log and its backup. Every point within the retention period must restore
// the state that the log had then. EVENTLOG_SEEDS sets the number of histories.
// [promise:point-in-time]
#include <optional>
#include <random>

#include "components/continuous_backup/shipped_log.h"
#include "continuous_backup/shipper.h"
#include "support/environment.h"

namespace eventlog::test {
namespace {

class BackupHistory : ShippedLog {
 public:
  explicit BackupHistory(uint64_t seed) : random_(seed) {
    store->reports_sizes = seed % 3 != 0;
    RestartShipper();
  }

  void Run() {
    for (int round = 0; round < 40; ++round) {
      for (int i = Below(8); i >= 0; --i) ChangeLog();
      if (Below(12) == 0) RestartShipper();
      clock.Advance(Below(4) == 0 ? kKeep / 5 : absl::Seconds(1));
      store_faults_ = Below(4) == 0;
      ShipCompletely();
      points_[clock.Now()] = StateOf(&log);
      for (int i = Below(30); i > 0; --i) shipper_->Maintain().IgnoreError();
      store_faults_ = false;
      if (round % 10 == 9) CheckRetainedPoints();
      clock.Advance(absl::Seconds(1));
    }
  }

 private:
  int Below(int limit) { return static_cast<int>(random_() % static_cast<uint64_t>(limit)); }

  void RestartShipper() {
    const auto fail = [this](std::string_view, const std::string&) {
      return store_faults_ && Below(6) == 0 ? absl::UnavailableError("fault") : absl::OkStatus();
    };
    store->before = store->after = fail;
    shipper_.emplace(BackupOptions(), internal::BaseLimits{.points = 1 + Below(8)});
  }

  void ShipCompletely() {
    const int64_t cuts = shipper_->report().cuts;
    for (int attempt = 0; shipper_->report().complete.number <= cuts; ++attempt) {
      REQUIRE(attempt < 1000);
      const absl::Status shipped = shipper_->Ship().status();
      if (shipped.message() != "fault") Must(shipped);
      clock.Advance(absl::Milliseconds(1));
    }
  }

  void CheckRetainedPoints() {
    const absl::Time cutoff = clock.Now() - kKeep;
    while (points_.size() > 1 && std::next(points_.begin())->first <= cutoff) {
      points_.erase(points_.begin());
    }
    for (const auto& [time, state] : points_) REQUIRE(RestoredState(time) == state);
  }

  // The name tells the durability and whether the topic is compacted.
  Topic AnyTopic() {
    const int kind = Below(6);
    return Must(log.OpenTopic(
        "t" + std::to_string(kind),
        {.durability = kind % 2 == 0 ? Durability::kDisk : Durability::kProcess,
         .compression_type = kind % 3 == 0 ? CompressionType::kLz4 : CompressionType::kNone,
         .segment_bytes = kind == 1 ? 1 << 20 : 64 << 10,
         .batch_bytes = 4 << 10,
         .cleanup_policy = kind >= 4 ? CleanupPolicy::kCompact : CleanupPolicy::kDelete}));
  }

  void AppendSome(const Topic& topic, bool is_bulk) {
    const std::string key = std::to_string(Below(5));
    const std::string value = std::to_string(random_()) + std::string(is_bulk ? 20'000 : 700, '.');
    const std::vector<ProducerRecord> records(static_cast<std::size_t>(is_bulk ? 15 : 1 + Below(9)),
                                              {.key = key, .value = value});
    Must(topic.AppendAll(records));
  }

  void Commit(const Topic& topic) {
    const std::string value = std::to_string(random_());
    const TopicPartitionOffset offset = {"elsewhere", 0, Below(1000)};
    WriteBatch batch;
    batch.Append(topic, {.key = "atomic", .value = value});
    batch.CommitOffsets({.group = "g"}, {&offset, 1});
    Must(log.Write(batch));
  }

  // The shipper may keep running, as it would if only the writer had lost records.
  void Crash() {
    const auto left = Below(2) == 0
                          ? disk.AfterKill()
                          : disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, random_());
    log = Log();
    CopyDirectory(left.get(), "log", &disk, "log");
    Open();
  }

  void ChangeLog() {
    const Topic topic = AnyTopic();
    const std::string name(topic.name());
    const bool is_compacted = name >= "t4";
    const int action = Below(40);
    if (action < 20) return AppendSome(topic, /*is_bulk=*/action < 3);
    if (action < 25) return Commit(topic);
    if (action < 29 && is_compacted) return Must(topic.Compact());
    if (action < 29) {
      const int64_t end = Must(topic.GetWatermarks(0)).high_watermark;
      return Must(topic.DeleteRecords(0, std::max<int64_t>(end - 10 * Below(3), 0)));
    }
    if (action < 34) return Must(log.RunMaintenance());
    if (action == 34) return Must(log.DeleteTopic(name));
    if (action == 35 && !is_compacted) return Must(log.AlterTopic(name, {.partitions = 3}));
    action < 38 ? Open() : Crash();
  }

  std::mt19937_64 random_;
  std::optional<internal::Shipper> shipper_;
  bool store_faults_ = false;
  std::map<absl::Time, LogState> points_;
};

TEST_CASE("every retained point of a random history restores the log's state at its time",
          "[backup][once]") {
  for (uint64_t seed = 1; seed <= FromEnvironment("EVENTLOG_SEEDS", 6); ++seed) {
    INFO("seed " << seed);
    BackupHistory(seed).Run();
  }
}

TEST_CASE_METHOD(ShippedLog, "a backup without a retention period uses that of the store",
                 "[backup]") {
  ContinuousBackupOptions options = BackupOptions();
  options.keep = absl::InfiniteDuration();
  StartBackup(options);
  const absl::Time first = Ship();
  options.keep.reset();
  for (int i = 0; i < 3; ++i) {
    Append("v");
    StartBackup(options);
    Ship();
    clock.Advance(absl::Hours(1000));
  }
  CHECK(Must(CheckStore({.store = store})).oldest.time == first);
}

TEST_CASE_METHOD(ShippedLog, "a store stays bounded, and names its oldest restorable time",
                 "[backup]") {
  const Topic topic = Must(log.OpenTopic("t", {.segment_bytes = 64 << 10}));
  const absl::Time first = Ship();
  std::size_t most_objects = 0;
  for (int i = 0; i < 120; ++i) {
    Must(topic.Append({.value = std::string(50'000, 'v')}));
    Ship();
    Must(topic.DeleteRecords(0, i));
    clock.Advance(kKeep / 8);
    most_objects = std::max(most_objects, Objects().size());
  }
  CHECK(most_objects < 40);
  const StoreDescription described = Must(CheckStore({.store = store}));
  CHECK(described.oldest.time <= clock.Now() - kKeep);
  Must(Restore({.at = described.oldest.time}));
  for (const absl::Time expired : {first, described.oldest.time - absl::Milliseconds(1)}) {
    CheckFails(Restore({.at = expired}).status(), absl::StatusCode::kOutOfRange,
               TimeText(described.oldest.time));
  }
}

TEST_CASE_METHOD(ShippedLog, "the requests of a run do not grow with the number of earlier runs",
                 "[backup][once]") {
  std::vector<int64_t> requests;
  for (int run = 0; run < 400; ++run) {
    if (run % 100 == 0) store->requests = 0;
    Append("v");
    StartBackup(BackupOptions());
    Ship();
    Must(backup.FinishMaintenance(absl::Minutes(1)));
    clock.Advance(kKeep / 5);
    if (run % 100 == 99) requests.push_back(store->requests);
  }
  CHECK(requests[3] <= requests[1] + requests[1] / 20);
  CHECK(Objects("points").size() < 400 + 30);
  CHECK(RestoredState() == StateOf(&log));
}

}  // namespace
}  // namespace eventlog::test
