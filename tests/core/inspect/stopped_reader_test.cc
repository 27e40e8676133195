// Pauses a reader between two of its file system calls while the log is appended to, emptied,
// compacted, killed, hit by a power loss or reopened. EVENTLOG_CRASH_SEED=N selects other calls,
// and EVENTLOG_CRASH_EVERY=1 pauses before every call in turn.
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "engine/storage/destroy.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "inspect/stored_log.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/lab/simulated_disk.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

// The log's location: a simulated disk or a real directory. Only the latter has a lock, from which
// a reader can tell that the log is open.
class Place {
 public:
  explicit Place(bool simulated) : simulated_(simulated) {
    // Use tmpfs, where thousands of fsyncs are free.
    if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
    directory_ = std::make_unique<test::TempDir>();
    reads_ = std::make_unique<FaultFileSystem>(files());
  }

  // Returns the next call before which to pause the reader, after `call`.
  int64_t NextStop(int64_t call) {
    return call + 1 + static_cast<int64_t>(dice_() % (2 * every_ - 1));
  }
  bool simulated() const { return simulated_; }
  FileSystem* files() { return simulated_ ? disk_.get() : FileSystem::Posix(); }
  std::string directory() const { return simulated_ ? "log" : *directory_ / "log"; }
  // The reader's view of the same files.
  FaultFileSystem* reads() { return reads_.get(); }

  void CutPower() {
    disk_ = disk_->AfterPowerLoss(test::SimulatedDisk::Survival::kSome, ++cuts_);
    reads_ = std::make_unique<FaultFileSystem>(disk_.get());
  }

 private:
  const bool simulated_;
  std::mt19937_64 dice_{test::FromEnvironment("EVENTLOG_CRASH_SEED", 1)};
  // Real files are slower, so pause less often.
  const uint64_t every_ = test::FromEnvironment("EVENTLOG_CRASH_EVERY", simulated_ ? 20 : 60);
  std::unique_ptr<test::SimulatedDisk> disk_ = std::make_unique<test::SimulatedDisk>();
  std::unique_ptr<const test::TempDir> directory_;
  std::unique_ptr<FaultFileSystem> reads_;
  uint64_t cuts_ = 0;
};

const std::vector<std::string> kTopics = {"disk", "process", "compacted", "aged"};
constexpr int64_t kKeys = 7;  // each record is superseded kKeys offsets later

// A log that is written from within the reader's intercepted calls, on the same thread. Each
// record's value is its offset.
class Writer {
 public:
  explicit Writer(Place* place) : place_(place) {
    Open();
    for (const std::string& topic : kTopics) Append(topic, 3);
    AppendEverywhere();
  }
  ~Writer() { Kill(); }

  // The acknowledged state that must have survived all events so far.
  int64_t end(const std::string& topic) const { return ends_.at(topic); }
  int64_t committed() const { return committed_; }
  // The queue has accepted all jobs below this offset.
  int64_t done() const { return done_; }

  void Append(const std::string& topic, int64_t count, std::size_t bytes = 0) {
    std::vector<Record> records;
    for (int64_t i = 0; i < count; ++i) {
      const int64_t offset = ends_[topic] + i;
      records.push_back({.key = std::to_string(offset % kKeys),
                         .value = std::to_string(offset) + std::string(bytes, ' ')});
    }
    const std::vector<ProducerRecord> views(records.begin(), records.end());
    REQUIRE(topics_.at(topic).AppendAll(views).ok());
    ends_[topic] += count;
  }
  void AppendEverywhere() {
    for (const std::string& topic : kTopics) Append(topic, 1);
    const std::vector<TopicPartitionOffset> committed = {{"disk", 0, ends_["disk"]}};
    REQUIRE(log_.AlterOffsets("group", committed).ok());
    committed_ = ends_["disk"];
    // The queue completes its oldest job.
    ConsumerRecords jobs;
    REQUIRE(queue_.Poll(absl::ZeroDuration(), &jobs).ok());
    REQUIRE(jobs.size() == 1);
    REQUIRE(queue_.Accept(jobs[0]).ok());
    done_ = jobs[0].offset() + 1;
  }
  void Checkpoint() {
    AppendEverywhere();
    clock_.Advance(absl::Minutes(2));
    REQUIRE(log_.RunMaintenance().ok());
    AppendEverywhere();
  }
  // Appends enough to cause bulk writes and to roll segments.
  void AppendBulk() {
    for (const std::string& topic : kTopics) Append(topic, 30, 10'000);
    AppendEverywhere();
  }
  void DeleteRecords() {
    AppendBulk();
    DeleteOldRecords();
  }
  void DeleteOldRecords() {
    for (const std::string& topic : kTopics) {
      REQUIRE(topics_.at(topic).DeleteRecords(0, ends_[topic] - 2).ok());
    }
  }
  void Expire() {
    AppendBulk();
    clock_.Advance(absl::Hours(2));
    REQUIRE(log_.RunMaintenance().ok());
    AppendEverywhere();
  }
  void Compact() {
    Checkpoint();
    AppendBulk();
    Checkpoint();
    REQUIRE(topics_.at("compacted").Compact().ok());
  }
  // Creates and deletes a topic that the reader does not use, twice under the same name.
  void MakeOtherTopics() {
    for (int i = 0; i < 2; ++i) {
      REQUIRE(log_.OpenTopic("passing")->Append({.value = "v"}).ok());
      REQUIRE(log_.DeleteTopic("passing").ok());
    }
    AppendEverywhere();
  }

  void Close() {
    AppendEverywhere();
    REQUIRE(log_.Close().ok());
  }
  void Kill() {
    calls_->Intercept([](const auto&) { return absl::UnavailableError("the process is gone"); });
    queue_ = ShareConsumer();
    topics_.clear();
    log_ = Log();
  }
  void CutPower() {
    AppendEverywhere();
    Kill();
    place_->CutPower();
    ends_["process"] = 0;
    done_ = 0;
  }
  void Open() {
    calls_ = std::make_unique<FaultFileSystem>(place_->files());
    auto opened = Log::Open({.directory = place_->directory(),
                             .max_write_bytes = 512 << 10,
                             .max_record_bytes = 64 << 10,
                             .clock = &clock_,
                             .file_system = calls_.get(),
                             .tuning = {.journal_bytes = 1 << 20}});
    INFO(opened.status().ToString());
    REQUIRE(opened.ok());
    log_ = *std::move(opened);
    for (const std::string& topic : kTopics) {
      TopicOptions options = {.segment_bytes = 64 << 10, .batch_bytes = 4 << 10};
      if (topic == "process") options.durability = Durability::kProcess;
      if (topic == "compacted") options.cleanup_policy = CleanupPolicy::kCompact;
      if (topic == "aged") options.retention = absl::Hours(1);
      auto made = test::Must(log_.OpenTopic(topic, options));
      topics_[topic] = std::move(made);
      const int64_t end = topics_[topic].GetWatermarks(0)->high_watermark;
      REQUIRE(end >= ends_[topic]);
      ends_[topic] = end;
    }
    auto queue = test::Must(log_.NewShareConsumer({.group = "queue", .topics = {"process"}}));
    queue_ = std::move(queue);
  }
  void StartAgain() {
    Close();
    Open();
    AppendEverywhere();
  }
  void KillAndOpen() {
    AppendEverywhere();
    Kill();
    Open();
    AppendEverywhere();
  }

 private:
  Place* const place_;
  std::unique_ptr<FaultFileSystem> calls_;
  ManualClock clock_;
  Log log_;
  std::map<std::string, Topic> topics_;
  ShareConsumer queue_;
  std::map<std::string, int64_t> ends_;
  int64_t committed_ = 0;
  int64_t done_ = 0;
};

struct Step {
  const char* name;
  void (Writer::*run)();                // runs while the reader is paused
  void (Writer::*prepare)() = nullptr;  // runs before the reader starts
};
constexpr Step kSteps[] = {{"append", &Writer::AppendEverywhere},
                           {"checkpoint", &Writer::Checkpoint},
                           {"append much", &Writer::AppendBulk},
                           {"delete records", &Writer::DeleteRecords},
                           {"expire", &Writer::Expire},
                           {"compact", &Writer::Compact},
                           {"make topics", &Writer::MakeOtherTopics},
                           {"start again", &Writer::StartAgain},
                           {"kill and open", &Writer::KillAndOpen},
                           {"open after a close", &Writer::Open, &Writer::Close},
                           {"open after a kill", &Writer::Open, &Writer::Kill}};
constexpr Step kOpenAfterPowerLoss = {"open after a power loss", &Writer::Open, &Writer::CutPower};

// Reads from *next to the end, and checks each record.
void ReadOn(const Writer& writer, StoredPartition* partition, int64_t* next) {
  const auto skip = [&](int64_t offset) {
    const bool superseded =
        partition->topic() == "compacted" && offset - 1 + kKeys < writer.end("compacted");
    REQUIRE((offset == *next || (offset > *next && superseded)));
    *next = offset;
  };
  while (*next < partition->end_offset()) {
    const auto read = partition->Read(*next);
    if (ReasonOf(read.status()) == ErrorReason::kBelowLogStart) {
      REQUIRE(*ActualOffset(read.status()) > *next);
      *next = *ActualOffset(read.status());
      continue;
    }
    INFO(read.status().ToString());
    REQUIRE(read.ok());
    REQUIRE(read->next_offset > *next);
    for (const StoredRecord& record : read->records) {
      skip(record.offset);
      REQUIRE(std::stoll(std::string(record.value.view())) == record.offset);
      ++*next;
    }
    skip(read->next_offset);
    REQUIRE(*next <= partition->end_offset());
  }
}

// Repeats `read`, pausing it before a later call each time to let the writer run this step.
template <typename Read>
void StopEverywhere(const Step& step, Place* place, Writer* writer, Read read) {
  bool stopped = true;
  for (int64_t call = place->NextStop(0); stopped; call = place->NextStop(call)) {
    stopped = false;
    writer->DeleteOldRecords();  // otherwise each read would take longer than the last
    if (step.prepare != nullptr) (writer->*step.prepare)();
    place->reads()->ResetCounts();
    place->reads()->Intercept([&](const FaultFileSystem::Call& next) {
      if (next.number == call) {
        stopped = true;
        (writer->*step.run)();
      }
      return absl::OkStatus();
    });
    INFO(step.name << " before call " << call);
    read();
    place->reads()->Heal();
    if (!stopped) (writer->*step.run)();
  }
}

TEST_CASE("StoredLog sees all previously acknowledged records despite concurrent changes",
          "[inspect][promise:tool-shows-all]") {
  Place place(GENERATE(true, false));
  Writer writer(&place);
  const auto look = [&] {
    std::map<std::string, int64_t> before;
    for (const std::string& topic : kTopics) before[topic] = writer.end(topic);
    const int64_t committed = writer.committed();
    const int64_t done = writer.done();
    const auto log = StoredLog::Read(place.reads(), place.directory());
    INFO(log.status().ToString());
    REQUIRE(log.ok());
    const auto groups = test::Must(log->ReadGroups());
    REQUIRE(groups.at("group").at(0).offset >= committed);
    const auto queues = test::Must(log->ReadQueues());
    const StoredLog::QueueState queue = queues.at("queue").at(0);
    for (const std::string& topic : kTopics) {
      auto partition = log->OpenPartition(**log->FindTopic(topic), 0);
      INFO(topic << " " << partition.status().ToString());
      REQUIRE(partition.ok());
      int64_t next = partition->log_start_offset();
      ReadOn(writer, &*partition, &next);
      REQUIRE(next >= before[topic]);
      if (topic == "process") REQUIRE(queue.waiting + queue.held + queue.failed <= next - done);
    }
  };
  for (const Step& step : kSteps) StopEverywhere(step, &place, &writer, look);
  if (place.simulated()) StopEverywhere(kOpenAfterPowerLoss, &place, &writer, look);
}

TEST_CASE("a tailing read-only consumer sees each record once, in order, despite log changes",
          "[inspect]") {
  Place place(GENERATE(true, false));
  Writer writer(&place);
  ManualClock clock;
  auto log = test::Must(Log::Open({.directory = place.directory(),
                                   .open_mode = OpenMode::kReadOnly,
                                   .clock = &clock,
                                   .file_system = place.reads()}));
  std::map<std::string, std::pair<Consumer, int64_t>> followed;
  for (const std::string& topic : kTopics) {
    followed[topic] = {
        *log.NewConsumer({.topics = {topic}, .auto_offset_reset = AutoOffsetReset::kEarliest}), 0};
  }
  ConsumerRecords records;
  const auto look = [&] {
    clock.Advance(ReaderSync::kWriterSyncTimeout);
    REQUIRE(log.RunMaintenance().ok());
    for (auto& [topic, each] : followed) {
      auto& [consumer, next] = each;
      do {
        const absl::Status polled = consumer.Poll(absl::ZeroDuration(), &records);
        INFO(topic << " " << polled.ToString());
        REQUIRE(polled.ok());
        const int64_t start = log.OpenTopic(topic)->GetWatermarks(0)->log_start_offset;
        for (const RecordView& record : records) {
          const int64_t offset = record.offset();
          const bool superseded = topic == "compacted" && offset - 1 + kKeys < writer.end(topic);
          REQUIRE((offset == next || (offset > next && (superseded || offset <= start))));
          REQUIRE(std::stoll(std::string(record.value())) == offset);
          next = offset + 1;
        }
      } while (!records.caught_up());
    }
  };
  for (const Step& step : kSteps) StopEverywhere(step, &place, &writer, look);
  look();
  look();  // the newest records were waiting for their fsync
  for (const auto& [topic, each] : followed) CHECK(each.second == writer.end(topic));
}

// --- A log or a topic that is deleted and recreated.

// Creates a log whose only topic has a few records with this value.
void MakeLog(Place* place, const char* value) {
  auto log =
      test::Must(Log::Open({.directory = place->directory(), .file_system = place->files()}));
  const auto topic = log.OpenTopic("t");
  for (int i = 0; i < 5; ++i) REQUIRE(topic->Append({.value = value}).ok());
}
void DeleteLog(Place* place) {
  REQUIRE(internal::DestroyLog(place->files(), place->directory()).ok());
}
void MakeOtherLog(Place* place) {
  DeleteLog(place);
  MakeLog(place, "new");
}
void MakeOtherTopic(Place* place) {
  {
    auto log =
        test::Must(Log::Open({.directory = place->directory(), .file_system = place->files()}));
    REQUIRE(log.DeleteTopic("t").ok());
  }
  MakeLog(place, "new");
}

// Returns the partition's distinct values, or the error that prevents reading it.
std::string Values(const absl::StatusOr<StoredLog>& log, absl::StatusOr<StoredPartition>* opened) {
  if (!log.ok()) return log.status().ToString();
  *opened = log->FindTopic("t").ok()
                ? log->OpenPartition(**log->FindTopic("t"), 0)
                : absl::StatusOr<StoredPartition>(log->FindTopic("t").status());
  std::string values;
  for (int64_t next = 0; opened->ok() && next < (*opened)->end_offset();) {
    const auto read = (*opened)->Read(next);
    if (!read.ok()) return read.status().ToString();
    for (const StoredRecord& record : read->records) {
      if (values != record.value.view()) values += record.value.view();
    }
    next = read->next_offset;
  }
  return opened->ok() ? values : opened->status().ToString();
}

TEST_CASE("a reader never mixes records of a deleted log or topic with those of its successor",
          "[inspect]") {
  using Change = void (*)(Place*);
  const Change change = GENERATE(as<Change>{}, DeleteLog, MakeOtherLog, MakeOtherTopic);
  Place place(GENERATE(true, false));
  const auto is_gone = [&](const std::string& text) {
    return text.find(change == MakeOtherTopic ? "UNKNOWN_TOPIC" : "DIRECTORY_NOT_FOUND") !=
           text.npos;
  };
  bool stopped = true;
  for (int64_t call = 1; stopped; ++call) {
    stopped = false;
    MakeLog(&place, "old");
    place.reads()->ResetCounts();
    place.reads()->Intercept([&](const FaultFileSystem::Call& next) {
      if (next.number == call) {
        stopped = true;
        change(&place);
      }
      return absl::OkStatus();
    });
    auto log = StoredLog::Read(place.reads(), place.directory());
    absl::StatusOr<StoredPartition> partition = absl::UnknownError("not opened");
    const std::string values = Values(log, &partition);
    INFO("before call " << call << ": " << values);
    CHECK((values == "old" || values == "new" || is_gone(values)));
    if (values == "old" && stopped) {  // a reader that continues gets an error
      absl::Status next = log->Refresh();
      if (next.ok()) next = partition->Refresh();
      CHECK(is_gone(next.ToString()));
    }
    place.reads()->Heal();
    if (change != DeleteLog || !stopped) DeleteLog(&place);
  }
}

}  // namespace
}  // namespace eventlog::inspect
