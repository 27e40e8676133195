// A log and its store on a simulated disk, with a manual clock and a store that can fail.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "continuous_backup/object_format.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/lab/simulated_disk.h"
#include "support/must.h"
#include "support/worlds.h"

namespace eventlog::test {

inline void CheckFails(const absl::Status& status, absl::StatusCode code, const std::string& text) {
  INFO(status);
  CHECK(status.code() == code);
  CHECK_THAT(status.ToString(), Catch::Contains(text));
}

// Counts the requests to a store, and makes them fail. Set the hooks while no request runs.
class FaultStore final : public ObjectStore {
 public:
  using Hook = std::function<absl::Status(std::string_view method, const std::string& name)>;

  explicit FaultStore(std::shared_ptr<ObjectStore> inner) : inner_(std::move(inner)) {}

  Hook before;  // an error replaces the request
  Hook after;   // an error replaces the response of a PUT or DELETE
  bool overwrites = false;
  bool reports_sizes = true;
  std::size_t max_stored_bytes = SIZE_MAX;  // longer objects are truncated without an error
  std::atomic<int64_t> puts = 0;
  std::atomic<int64_t> put_bytes = 0;
  std::atomic<int64_t> requests = 0;

  std::string location() const override { return inner_->location(); }
  absl::Status PutIfAbsent(const std::string& name, std::string_view bytes) override {
    EVENTLOG_RETURN_IF_ERROR(Begin("PUT", name));
    ++puts;
    put_bytes += std::ssize(bytes);
    if (overwrites) inner_->Delete(name).IgnoreError();
    return End("PUT", name, inner_->PutIfAbsent(name, bytes.substr(0, max_stored_bytes)));
  }
  absl::StatusOr<std::string> Get(const std::string& name, int64_t max_bytes) override {
    EVENTLOG_RETURN_IF_ERROR(Begin("GET", name));
    return inner_->Get(name, max_bytes);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder, const std::string& from,
                                                int64_t limit) override {
    EVENTLOG_RETURN_IF_ERROR(Begin("LIST", folder));
    return inner_->List(folder, from, limit);
  }
  absl::StatusOr<std::vector<ListedObject>> ListWithSizes(const std::string& folder,
                                                          const std::string& from,
                                                          int64_t limit) override {
    if (!reports_sizes) return ObjectStore::ListWithSizes(folder, from, limit);
    EVENTLOG_RETURN_IF_ERROR(Begin("LIST", folder));
    return inner_->ListWithSizes(folder, from, limit);
  }
  absl::Status Delete(const std::string& name) override {
    EVENTLOG_RETURN_IF_ERROR(Begin("DELETE", name));
    return End("DELETE", name, inner_->Delete(name));
  }

 private:
  absl::Status Begin(std::string_view method, const std::string& name) {
    ++requests;
    return before ? before(method, name) : absl::OkStatus();
  }
  absl::Status End(std::string_view method, const std::string& name, absl::Status status) const {
    if (after) EVENTLOG_RETURN_IF_ERROR(after(method, name));
    return status;
  }

  const std::shared_ptr<ObjectStore> inner_;
};

// What a reader can observe: each partition's offsets and records, and the offsets of the group
// "g". Of a compacted topic, it has the latest value of each key.
using LogState = std::map<std::string, std::string>;

inline LogState StateOf(Log* log) {
  LogState state;
  for (const std::string& name : Must(log->ListTopics())) {
    const TopicOptions options = Must(log->DescribeTopic(name)).options;
    const Topic topic = Must(log->OpenTopic(name));
    for (int32_t number = 0; number < options.partitions; ++number) {
      const Watermarks marks = Must(topic.GetWatermarks(number));
      state[fmt::format("{}-{}", name, number)] =
          fmt::format("{} to {}", marks.log_start_offset, marks.high_watermark);
    }
    Consumer consumer = Must(log->NewConsumer({.topics = {name}}));
    ConsumerRecords records;
    do {
      Must(consumer.Poll(absl::ZeroDuration(), &records));
      for (const RecordView& record : records) {
        const bool by_key = options.cleanup_policy == CleanupPolicy::kCompact;
        state[fmt::format("{}-{}/{}", name, record.partition(),
                          by_key ? std::string(record.key()) : std::to_string(record.offset()))] =
            fmt::format("{} {} {} {}", record.offset(), absl::ToUnixMillis(record.timestamp()),
                        record.value().size(), record.value().substr(0, 24));
      }
    } while (!records.caught_up());
  }
  const auto offsets = log->CommittedOffsets("g");
  for (const auto& each : offsets.value_or(std::vector<TopicPartitionOffset>())) {
    state[fmt::format("g {}-{}", each.topic, each.partition)] = std::to_string(each.offset);
  }
  return state;
}

// Replaces the directory `target` of `to`.
inline void CopyDirectory(FileSystem* from, const std::string& source, FileSystem* to,
                          const std::string& target) {
  Must(internal::RemoveTree(to, target, /*depth=*/2));
  Must(internal::CreateDirectories(to, target));
  for (const std::string& name : Must(from->List(source))) {
    const auto bytes = internal::ReadWholeFile(from, source + "/" + name, int64_t{1} << 30);
    if (bytes.ok()) Must(internal::ReplaceFile(to, target + "/" + name, *bytes));
    if (!bytes.ok()) CopyDirectory(from, source + "/" + name, to, target + "/" + name);
  }
}

class ShippedLog {
 public:
  static constexpr absl::Duration kKeep = absl::Hours(1);

  ShippedLog() { Open(); }

  LogOptions OptionsFor(const std::string& directory) {
    return {.directory = directory,
            .max_write_bytes = 512 << 10,
            .max_record_bytes = 512 << 10,
            .clock = &clock,
            .file_system = &disk,
            .tuning = {.journal_bytes = 2 << 20}};
  }
  void Open(const std::string& directory = "log") {
    log = Log();
    log = OpenLog(OptionsFor(directory));
  }
  void Append(const std::string& value, int count = 1, const std::string& name = "t") {
    const Topic topic = Must(log.OpenTopic(name, {.segment_bytes = 1 << 20}));
    for (int i = 0; i < count; ++i) Must(topic.Append({.value = value}));
  }

  ContinuousBackupOptions BackupOptions(const std::string& directory = "log") {
    return {.directory = directory,
            .store = store,
            .keep = kKeep,
            .file_system = &disk,
            .clock = &clock};
  }
  void StartBackup(const ContinuousBackupOptions& options) {
    backup = Must(ContinuousBackup::Start(options));
  }
  absl::Status TryShip() {
    clock.Advance(absl::Seconds(1));
    return backup.CatchUp(absl::Minutes(1));
  }
  // Stores a point a second later, and returns its time.
  absl::Time Ship() {
    if (backup.Describe().state == ContinuousBackupDescription::State::kClosed) {
      StartBackup(BackupOptions());
    }
    Must(TryShip());
    return clock.Now();
  }

  absl::Time StartNewBase(ContinuousBackupOptions options = {}) {
    if (options.store == nullptr) options = BackupOptions();
    options.verify = true;
    StartBackup(options);
    return Ship();
  }

  absl::StatusOr<RestorePoint> Restore(StoreRestoreOptions options = {}) {
    if (options.directory.empty()) options.directory = "restored";
    if (options.store == nullptr) options.store = store;
    options.file_system = &disk;
    options.clock = &clock;
    warnings.clear();
    losses.clear();
    options.on_warning = [this](const std::string& text) { warnings += text + "\n"; };
    options.on_loss = [this](const LostRecords& lost) {
      losses += fmt::format("{}-{}:{}..{} ", lost.topic, lost.partition, lost.first_offset,
                            lost.end_offset);
    };
    if (options.topic.empty()) Must(internal::RemoveTree(&disk, options.directory, /*depth=*/2));
    return RestoreFromStore(options);
  }
  LogState RestoredState(absl::Time at = absl::InfiniteFuture()) {
    Must(Restore({.at = at}));
    Log restored = OpenLog(OptionsFor("restored"));
    CHECK(restored.recovery_report().text.empty());
    return StateOf(&restored);
  }

  // The paths of the store's files in this folder, sorted by name.
  std::vector<std::string> Objects(const std::string& folder = "") const {
    std::vector<std::string> files = disk.Files();
    std::erase_if(files, [&](const std::string& file) {
      return file.find("store/" + folder) == std::string::npos;
    });
    return files;
  }
  std::string LargestObject(const std::string& folder) const {
    return std::ranges::max(Objects(folder), {},
                            [this](const auto& path) { return disk.Contents(path).size(); });
  }
  bool StoreContains(std::string_view text) const {
    return std::ranges::any_of(Objects(), [&](const std::string& file) {
      return disk.Contents(file).find(text) != std::string::npos;
    });
  }

  ManualClock clock;
  SimulatedDisk disk;
  std::shared_ptr<FaultStore> store = std::make_shared<FaultStore>(DirectoryStore("store", &disk));
  Log log;
  ContinuousBackup backup;
  std::string warnings;  // of the last restore
  std::string losses;    // likewise
};

inline std::string PointPath(int64_t number) { return "store/" + internal::PointName(number); }

inline std::string TimeText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
}

}  // namespace eventlog::test
