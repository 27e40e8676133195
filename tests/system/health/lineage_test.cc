// The lineage of a log, and requests to adopt a table.
#include "eventlog/lineage.h"

#include <memory>
#include <string>
#include <vector>

#include "components/connect/systems.h"
#include "components/replication/machines.h"
#include "core/multiprocess/processes.h"
#include "eventlog/continuous_backup.h"
#include "io/durable_file.h"

namespace eventlog::test {
namespace {

std::string LineageIn(const std::string& directory, OpenMode mode = OpenMode::kExisting,
                      FileSystem* disk = FileSystem::Posix()) {
  return Must(LineageOf(OpenLog({.directory = directory, .open_mode = mode, .file_system = disk})));
}

TEST_CASE("each new log has its own lineage, which a memory log marks") {
  const TempDir root;
  const std::string first = LineageIn(root / "first", OpenMode::kCreateIfMissing);
  CHECK(!first.starts_with(kMemoryLineagePrefix));
  CHECK(LineageIn(root / "first") == first);
  CHECK(LineageIn(root / "second", OpenMode::kCreateIfMissing) != first);
  Must(Log::Destroy(root / "first"));
  CHECK(LineageIn(root / "first", OpenMode::kCreateIfMissing) != first);

  Log memory = OpenLog({.memory = true});
  CHECK(Must(LineageOf(memory)).starts_with(kMemoryLineagePrefix));
  CHECK(Must(LineageOf(memory)) != Must(LineageOf(OpenLog({.memory = true}))));
  CHECK(Must(memory.ListGroups()).empty());
  Must(memory.Close());
  CheckError(LineageOf(memory).status(), ErrorReason::kClosed);
}

TEST_CASE("a read-only open, a guest and the owner have one lineage, whichever asks first") {
  const SharedLogDir place;
  Log owner = place.Open();
  const Log guest = place.Open();
  const std::string read_first = LineageIn(place.directory(), OpenMode::kReadOnly);
  CHECK(Must(LineageOf(GENERATE(true, false) ? guest : owner)) == read_first);
  CHECK(Must(LineageOf(owner)) == read_first);
  CHECK(LineageIn(place.directory(), OpenMode::kReadOnly) == read_first);
  Must(owner.Close());
  REQUIRE(Eventually([&] { return guest.is_owner(); }));
  CHECK(Must(LineageOf(guest)) == read_first);
}

TEST_CASE("a restored log has the lineage, even if its backup is older than the first use") {
  const TempDir root;
  Log log = OpenLog({.directory = root / "log"});
  Must(Must(log.OpenTopic("t")).Append({.value = "a"}));
  if (GENERATE(true, false)) Must(LineageOf(log));
  const auto store = DirectoryStore(root / "store");
  Must(log.Backup(root / "backup"));
  Must(Must(ContinuousBackup::Start({.directory = root / "log", .store = store})).CatchUp(kLong));
  const std::string lineage = Must(LineageOf(log));

  Must(Log::Restore(root / "backup", root / "restored"));
  Must(RestoreFromStore({.store = store, .directory = root / "downloaded"}));
  for (const char* copy : {"restored", "downloaded"}) {
    CHECK(LineageIn(root / copy, OpenMode::kReadOnly) == lineage);
    CHECK(LineageIn(root / copy) == lineage);
  }
}

TEST_CASE("the lineage survives a conversion to replicas, a promotion and a conversion back") {
  Machines machines;
  std::string lineage;
  if (GENERATE(true, false)) lineage = Must(LineageOf(OpenLog(machines.LogOn(&machines.disks[0]))));
  Replica first = machines.Open(&machines.disks[0], "a");
  Must(first.AwaitLeadership(kLong));
  Replica second = machines.Open(&machines.disks[1], "b", "a");
  if (lineage.empty()) {
    machines.Run(first, absl::Seconds(3));
    CHECK(absl::IsUnavailable(LineageOf(second.log()).status()));
    lineage = Must(LineageOf(first.log()));
  }
  machines.Run(first, absl::Seconds(3));
  REQUIRE(first.log().cluster_id() != second.log().cluster_id());
  CHECK(Must(LineageOf(first.log())) == lineage);
  CHECK(Must(LineageOf(second.log())) == lineage);

  first = Replica();
  Must(second.Promote());
  Must(second.AwaitLeadership(kLong));
  CHECK(Must(LineageOf(second.log())) == lineage);

  // Neither an operator nor the expiry of idle groups may delete it.
  second.log().DeleteGroup("__log").IgnoreError();
  second = Replica();
  Must(internal::RemoveTree(&machines.disks[1], "log/replica", /*depth=*/4));
  LogOptions options = machines.LogOn(&machines.disks[1]);
  options.tuning.offsets_retention = absl::Hours(1);
  Log standalone = OpenLog(options);
  for (int hour = 0; hour < 4; ++hour) {
    machines.clock.Advance(absl::Hours(1));
    Must(standalone.RunMaintenance());
  }
  CHECK(Must(LineageOf(standalone)) == lineage);
}

TEST_CASE("a follower's files and backup have the lineage before any process has asked for it") {
  Machines machines;
  MemoryFileSystem* const disk = &machines.disks[1];
  Replica leader = machines.Open(&machines.disks[0], "a");
  Replica follower = machines.Open(disk, "b", "a");
  Must(leader.AwaitLeadership(kLong));
  Must(leader.log().OpenTopic("t"));
  machines.Run(leader, absl::Seconds(15));
  const std::string read = LineageIn("log", OpenMode::kReadOnly, disk);
  Must(follower.log().Backup("backup"));
  Must(Log::Restore("backup", "restored", disk));
  const std::string lineage = Must(LineageOf(leader.log()));
  CHECK(read == lineage);
  CHECK(LineageIn("restored", OpenMode::kExisting, disk) == lineage);
}

TEST_CASE("a request to adopt is durable, reaches every writer, and ends once") {
  const SharedLogDir place;
  Log owner = place.Open();
  Log guest = place.Open();
  CheckError(AdoptTable(guest, ""), ErrorReason::kInvalidOption);
  Must(AdoptTable(guest, "inbox"));
  CHECK(Must(IsAdopting(owner, "inbox")));
  CHECK(!Must(IsAdopting(owner, "other")));
  Log reader = OpenLog({.directory = place.directory(), .open_mode = OpenMode::kReadOnly});
  CHECK(!Must(IsAdopting(reader, "inbox")));
  CheckError(AdoptTable(reader, "inbox"), ErrorReason::kReadOnly);
  Must(guest.Close());
  Must(owner.Close());

  owner = place.Open();
  guest = place.Open();
  CHECK(Must(IsAdopting(guest, "inbox")));
  Must(EndAdoption(owner, "inbox"));
  CHECK(!Must(IsAdopting(guest, "inbox")));
  Must(EndAdoption(guest, "inbox"));
}

class ContextKeepingSink final : public TargetTask {
 public:
  ContextKeepingSink(Target* target, std::vector<TaskContext>* contexts)
      : TargetTask(target), contexts_(contexts) {}
  void Initialize(const TaskContext& context) override { contexts_->push_back(context); }

 private:
  std::vector<TaskContext>* const contexts_;
};

TEST_CASE("a running connector reopens to adopt, and the request lasts until that succeeds") {
  ManualClock clock;
  Log log = OpenLog({.memory = true, .clock = &clock});
  Must(Must(log.OpenTopic("t")).Append({.value = "a"}));
  Target target;
  std::vector<TaskContext> contexts;
  Connector sink =
      Must(Connector::Start(log, std::make_unique<ContextKeepingSink>(&target, &contexts),
                            {.name = "sink", .topics = {"t"}}));
  Must(sink.CatchUp(kLong));
  REQUIRE(contexts.size() == 1);
  CHECK(contexts[0].name == "sink");
  CHECK(contexts[0].lineage == Must(LineageOf(log)));
  CHECK(contexts[0].topic_id("t") == Must(log.DescribeTopic("t")).topic_id);
  CHECK(!contexts[0].has_position);
  CHECK(!contexts[0].is_adopting);

  Must(AdoptTable(log, "sink"));
  int failures = 1;
  target.fault = [&failures](std::string_view call, bool /*done*/) {
    return call == "Open" && failures-- > 0 ? absl::UnavailableError("down") : absl::OkStatus();
  };
  Must(sink.CatchUp(kLong));
  REQUIRE(contexts.size() == 3);
  CHECK(contexts[2].is_adopting);
  CHECK(contexts[2].has_position);
  REQUIRE(contexts[2].offsets.size() == 1);
  CHECK(contexts[2].offsets[0].offset == 1);
  CHECK(!Must(IsAdopting(log, "sink")));
}

TEST_CASE("a sink on a read-only log ignores the position of the writer's sink with its name") {
  const TempDir root;
  Log log = OpenLog({.directory = root / "log"});
  Must(Must(log.OpenTopic("t")).Append({.value = "a"}));
  std::vector<TaskContext> contexts;
  const auto copy = [&contexts](Log& from) {
    Target target;
    target.offsets.emplace();
    Must(Must(Connector::Start(from, std::make_unique<ContextKeepingSink>(&target, &contexts),
                               {.name = "sink", .topics = {"t"}}))
             .CatchUp(kLong));
  };
  copy(log);
  Log reader = OpenLog({.directory = root / "log", .open_mode = OpenMode::kReadOnly});
  copy(reader);
  REQUIRE(contexts.size() == 2);
  CHECK(contexts[1].lineage == contexts[0].lineage);
  CHECK(!contexts[1].has_position);
  CHECK(contexts[1].offsets.empty());
}

}  // namespace
}  // namespace eventlog::test
