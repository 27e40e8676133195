// Restoring one topic into a log that lacks it. [promise:topic-restore]
#include "components/continuous_backup/shipped_log.h"
#include "eventlog/testing/fault_file_system.h"
#include "inspect/verifier.h"

namespace eventlog::test {
namespace {

using absl::StatusCode;

// "orders" has the offsets 2 to 5 in one of its partitions. The group "g" has read up to offset 4,
// and the queue "q" has finished the offsets 2 and 4.
struct DeletedTopic : ShippedLog {
  DeletedTopic() {
    Append("other");
    const Topic topic =
        Must(log.OpenTopic("orders", {.partitions = 3, .retention = absl::Hours(999)}));
    for (int i = 0; i < 6; ++i) {
      Must(topic.Append({.value = std::to_string(i), .partition = 1}));
      if (i == 2) Must(topic.DeleteRecords(1, 2));
      if (i == 3) Ship();
    }
    Must(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"orders", 1, 4, -1, "note"}})));
    ShareConsumer worker = Must(log.NewShareConsumer({.group = "q", .topics = {"orders"}}));
    ConsumerRecords jobs;
    for (int taken = 0; taken < 4; taken += static_cast<int>(jobs.size())) {
      Must(worker.Poll(absl::ZeroDuration(), &jobs));
      for (const RecordView& job : jobs) {
        Must(job.offset() % 2 == 0 ? worker.Accept(job) : worker.Release(job, absl::Hours(1)));
      }
    }
    worker.Close();
    id = Must(log.DescribeTopic("orders")).topic_id;
    last_time = Ship();
    Must(log.DeleteTopic("orders"));
    Ship();
  }

  absl::Status RestoreTopic(absl::Time at = absl::InfiniteFuture(), const char* name = "orders") {
    return Restore({.directory = "log", .at = at, .topic = name}).status();
  }
  void CheckRestored(Log* restored) {
    CHECK(ReadTopic(restored, "orders") == std::vector<std::string>{"2", "3", "4", "5"});
    const TopicDescription description = Must(restored->DescribeTopic("orders"));
    CHECK(description.topic_id == id);
    CHECK(description.options.retention == absl::Hours(999));
    CHECK(description.partitions.at(1).watermarks.log_start_offset == 2);
    const auto offsets = Must(restored->CommittedOffsets("g"));
    REQUIRE(offsets.size() == 1);
    CHECK(offsets[0].offset == 4);
    CHECK(offsets[0].metadata == "note");
  }

  std::string id;
  absl::Time last_time;
};

TEST_CASE_METHOD(DeletedTopic,
                 "a deleted topic returns with its offsets, configs, groups and queues",
                 "[backup]") {
  Append("after the deletion");
  Append("new topic", 1, "new");
  Ship();
  log = Log();
  Must(RestoreTopic(GENERATE(false, true) ? last_time : absl::InfiniteFuture()));
  CHECK(Must(inspect::VerifyUnused(&disk, "log")).damage.empty());
  CHECK(absl::IsNotFound(disk.List("log/.eventlog-restore.tmp").status()));
  Open();
  CHECK(log.recovery_report().text.empty());
  CheckRestored(&log);
  CHECK(ReadTopic(&log, "t") == std::vector<std::string>{"other", "after the deletion"});

  ShareConsumer worker = Must(log.NewShareConsumer({.group = "q", .topics = {"orders"}}));
  ConsumerRecords jobs;
  Must(worker.Poll(absl::ZeroDuration(), &jobs));
  CHECK(jobs.empty());
  clock.Advance(absl::Hours(1));
  std::vector<int64_t> retried;
  for (int i = 0; i < 3; ++i) {
    Must(worker.Poll(absl::ZeroDuration(), &jobs));
    for (const RecordView& job : jobs) {
      retried.push_back(job.offset());
      Must(worker.Accept(job));
    }
  }
  CHECK(retried == std::vector<int64_t>{3, 5});
  worker.Close();

  CHECK(Must(Must(log.OpenTopic("orders")).Append({.value = "6", .partition = 1})).offset == 6);
  Ship();  // the backup continues
  CHECK(RestoredState() == StateOf(&log));
}

TEST_CASE_METHOD(DeletedTopic,
                 "a topic is restored only into a stopped, standalone log that lacks it",
                 "[backup]") {
  CHECK(ReasonOf(RestoreTopic()) == ErrorReason::kLocked);
  const LogState before = StateOf(&log);
  log = Log();
  CheckFails(RestoreTopic(absl::InfiniteFuture(), "t"), StatusCode::kAlreadyExists,
             "has the topic t");
  CheckFails(RestoreTopic(absl::InfiniteFuture(), "never"), StatusCode::kNotFound,
             "has the topic never");
  CheckFails(RestoreTopic(clock.Now()), StatusCode::kNotFound, "has no topic orders");
  CheckFails(RestoreTopic(clock.Now(), "__consumer_offsets"), StatusCode::kInvalidArgument,
             "internal");
  CHECK(ReasonOf(Restore({.directory = "none", .topic = "orders"}).status()) ==
        ErrorReason::kDirectoryNotFound);
  Open();
  CHECK(StateOf(&log) == before);
  log = Log();
  Must(internal::CreateDirectories(&disk, "log/replica/segments"));
  CHECK(ReasonOf(RestoreTopic()) == ErrorReason::kNotLeader);
}

TEST_CASE_METHOD(
    ShippedLog,
    "a point between the deletion of a topic's offsets and of the topic keeps the offsets",
    "[backup][not-tiny]") {
  Append("v", 3);
  Must(log.Write(WriteBatch().CommitOffsets({.group = "g"}, {{"t", 0, 2}})));
  const LogState before = StateOf(&log);
  Must(log.DeleteGroup("g"));
  Ship();
  Must(log.DeleteTopic("t"));
  Ship();
  log = Log();
  Must(Restore({.directory = "log", .topic = "t"}));
  Open();
  CHECK(StateOf(&log) == before);
}

TEST_CASE_METHOD(DeletedTopic,
                 "an interrupted topic restore adds all or nothing, and can be repeated",
                 "[backup][once]") {
  log = Log();
  FaultFileSystem calls(&disk);
  std::vector<std::unique_ptr<SimulatedDisk>> left;
  calls.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "ReadAt" || call.name == "Size" || call.name == "List")
      return absl::OkStatus();
    left.push_back(disk.AfterKill());
    left.push_back(
        disk.AfterPowerLoss(SimulatedDisk::Survival::kSome, static_cast<uint64_t>(call.number)));
    return absl::OkStatus();
  });
  StoreRestoreOptions restore = {.store = store,
                                 .directory = "log",
                                 .file_system = &calls,
                                 .topic = "orders",
                                 .clock = &clock};
  Must(RestoreFromStore(restore));
  left.push_back(disk.AfterPowerLoss(SimulatedDisk::Survival::kNothing, 1));
  int64_t complete = 0;
  for (const auto& each : left) {
    LogOptions options = OptionsFor("log");
    restore.file_system = options.file_system = each.get();
    Log opened = OpenLog(options);
    if (opened.DescribeTopic("orders").ok()) {
      ++complete;
    } else {
      CHECK(each != left.back());
      CHECK(opened.CommittedOffsets("g").value_or(std::vector<TopicPartitionOffset>()).empty());
      opened = Log();
      Must(RestoreFromStore(restore));
      opened = OpenLog(options);
    }
    CheckRestored(&opened);
  }
  CHECK(complete > 10);
  CHECK(complete + 100 < std::ssize(left));
}

}  // namespace
}  // namespace eventlog::test
