// Power loss at every file system call of an upload, an expiry and a restore.
#include "components/continuous_backup/shipped_log.h"
#include "eventlog/testing/fault_file_system.h"

namespace eventlog::test {
namespace {

using Survival = SimulatedDisk::Survival;

TEST_CASE_METHOD(ShippedLog, "power loss in the store keeps the last or the next point",
                 "[backup][once]") {
  SimulatedDisk store_disk;
  FaultFileSystem calls(&store_disk);
  ContinuousBackupOptions options = BackupOptions();
  options.store = DirectoryStore("store", &calls);
  Append("first");
  StartBackup(options);
  Ship();
  int64_t crashes = 0;
  for (int round = 0; round < 8; ++round) {
    const LogState before = StateOf(&log);
    Append(std::to_string(round));
    if (round % 3 == 0) Open();
    if (round == 4) StartBackup(options);
    const LogState after = StateOf(&log);
    std::vector<std::unique_ptr<SimulatedDisk>> left;
    calls.Intercept([&](const FaultFileSystem::Call& call) {
      if (call.name == "ReadAt" || call.name == "Size" || call.name == "List")
        return absl::OkStatus();
      left.push_back(
          store_disk.AfterPowerLoss(Survival::kSome, static_cast<uint64_t>(call.number)));
      return absl::OkStatus();
    });
    Ship();
    calls.Heal();
    left.push_back(store_disk.AfterPowerLoss(Survival::kNothing, 1));
    for (const auto& each : left) {
      Must(Restore({.store = DirectoryStore("store", each.get())}));
      Log restored = OpenLog(OptionsFor("restored"));
      const LogState state = StateOf(&restored);
      CHECK((state == after || (state == before && each != left.back())));
      ++crashes;
    }
    clock.Advance(kKeep / 2);
  }
  CHECK(crashes > 100);
}

TEST_CASE_METHOD(ShippedLog, "an interrupted restore leaves no partial log, and can be repeated",
                 "[backup][promise:restore]") {
  Append("sealed");
  Open();
  Ship();
  Append("added", 1, "u");
  Ship();
  SimulatedDisk target;
  FaultFileSystem calls(&target);
  if (GENERATE(false, true)) Must(internal::CreateDirectories(&target, "new"));
  std::vector<std::unique_ptr<SimulatedDisk>> left;
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    left.push_back(target.AfterPowerLoss(Survival::kSome, static_cast<uint64_t>(call.number)));
    return absl::OkStatus();
  });
  Must(RestoreFromStore({.store = store, .directory = "new", .file_system = &calls}));
  left.push_back(target.AfterPowerLoss(Survival::kNothing, 1));
  CHECK(left.size() > 40);
  for (const auto& each : left) {
    LogOptions options = OptionsFor("new");
    options.file_system = each.get();
    options.open_mode = OpenMode::kExisting;
    if (!Log::Open(options).ok()) {
      CHECK(each != left.back());
      Must(RestoreFromStore({.store = store, .directory = "new", .file_system = each.get()}));
    }
    Log restored = OpenLog(options);
    CHECK(StateOf(&restored) == StateOf(&log));
  }
}

}  // namespace
}  // namespace eventlog::test
