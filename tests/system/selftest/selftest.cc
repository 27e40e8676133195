// Checks the library on this machine, through its public API.
//   selftest run DIRECTORY      runs all checks, and leaves their logs in this new directory
//   selftest verify DIRECTORY   verifies those logs, which another system may have written
// `run` starts this program again as `selftest write DIRECTORY single|shared WRITER`.
#include <array>
#include <atomic>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/event_store.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "processes.h"

namespace eventlog::selftest {
namespace {

constexpr int kKills = 100;
constexpr std::size_t kWriters = 3;
constexpr const char* kTopics[] = {"disk", "process"};

// How many records each writer has appended to each topic.
using Counts = std::array<std::atomic<int64_t>, kWriters>;

// Returns the counts of a log, which all processes share through a file.
absl::StatusOr<Counts*> MapCounts(const std::string& directory) {
  void* const memory = MapFile(directory + ".counts", sizeof(Counts));
  if (memory == nullptr) return absl::InternalError("cannot map " + directory + ".counts");
  return static_cast<Counts*>(memory);
}

absl::Status Expect(bool holds, const std::string& otherwise) {
  return holds ? absl::OkStatus() : absl::InternalError(otherwise);
}

// Appends the numbers 0, 1, 2, ... to the writer's partition of both topics, until it fails.
absl::Status Write(const LogOptions& options, std::size_t writer) {
  EVENTLOG_ASSIGN_OR_RETURN(Counts* const acknowledged, MapCounts(options.directory));
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(options));
  const auto partition = static_cast<int32_t>(writer);
  std::vector<std::pair<Topic, int64_t>> topics;
  for (const Durability durability : {Durability::kDisk, Durability::kProcess}) {
    EVENTLOG_ASSIGN_OR_RETURN(
        Topic topic,
        log.OpenTopic(kTopics[topics.size()], {.partitions = kWriters, .durability = durability}));
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks stored, topic.GetWatermarks(partition));
    EVENTLOG_RETURN_IF_ERROR(
        Expect(stored.high_watermark >= (*acknowledged)[writer], "an acknowledged record is lost"));
    topics.emplace_back(std::move(topic), stored.high_watermark);
  }
  for (bool is_first = true;; is_first = false) {
    for (auto& [topic, next] : topics) {
      const std::string value = std::to_string(next);
      ProducerRecord record = {.value = value, .partition = partition};
      // The owner may still be executing the last append of this writer's predecessor.
      if (is_first) record.expected_offset = next;
      const absl::Status appended = topic.Append(record).status();
      if (ReasonOf(appended) != ErrorReason::kConflict) EVENTLOG_RETURN_IF_ERROR(appended);
      ++next;
    }
    (*acknowledged)[writer] = std::min(topics[0].second, topics[1].second);
  }
}

absl::Status Verify(const std::string& directory, const Counts& acknowledged) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = directory}));
  for (const char* const topic : kTopics) {
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log.NewConsumer({.topics = {topic}}));
    std::array<int64_t, kWriters> next = {};
    ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      for (const RecordView& record : records) {
        const int64_t expected = next.at(static_cast<std::size_t>(record.partition()))++;
        EVENTLOG_RETURN_IF_ERROR(Expect(record.value() == std::to_string(expected),
                                        "a record is missing or duplicated"));
      }
    } while (!records.caught_up());
    for (std::size_t i = 0; i < kWriters; ++i) {
      EVENTLOG_RETURN_IF_ERROR(
          Expect(next[i] >= acknowledged[i], "an acknowledged record is lost"));
    }
  }
  return log.Close();
}

// Processes that run Write. The destructor kills them.
class Writers {
 public:
  Writers(std::string program, LogOptions options, Counts* acknowledged)
      : program_(std::move(program)),
        options_(std::move(options)),
        acknowledged_(acknowledged),
        processes_(options_.shared ? kWriters : 1) {
    for (std::size_t i = 0; i < processes_.size(); ++i) Start(i);
  }
  ~Writers() {
    for (const Process process : processes_) Kill(process);
  }
  Writers(const Writers&) = delete;
  Writers& operator=(const Writers&) = delete;

  // Waits until all writers make progress, and then replaces one.
  absl::Status KillOne(std::mt19937* random) {
    const absl::Time deadline = absl::Now() + absl::Minutes(1);
    for (std::size_t i = 0; i < processes_.size(); ++i) {
      for (const int64_t before = (*acknowledged_)[i]; (*acknowledged_)[i] == before;) {
        EVENTLOG_RETURN_IF_ERROR(Expect(absl::Now() < deadline, "a writer makes no progress"));
        absl::SleepFor(absl::Microseconds((*random)() % 3000));
      }
    }
    const std::size_t victim = (*random)() % processes_.size();
    const bool was_running = Kill(processes_[victim]);
    Start(victim);
    return Expect(was_running, "a writer has failed");
  }

 private:
  void Start(std::size_t writer) {
    processes_[writer] = Spawn({program_, "write", options_.directory,
                                options_.shared ? "shared" : "single", std::to_string(writer)});
  }

  const std::string program_;
  const LogOptions options_;
  Counts* const acknowledged_;
  std::vector<Process> processes_;
};

absl::Status KillWriters(const std::string& program, const LogOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(Counts* const acknowledged, MapCounts(options.directory));
  {
    Writers writers(program, options, acknowledged);
    std::mt19937 random(1);
    for (int i = 0; i < kKills; ++i) EVENTLOG_RETURN_IF_ERROR(writers.KillOne(&random));
  }
  return Verify(options.directory, *acknowledged);
}

// The second backup replaces the first.
absl::Status BackUp(const std::string& directory, const std::string& backup) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = directory}));
  for (int i = 0; i < 2; ++i) EVENTLOG_RETURN_IF_ERROR(log.Backup(backup));
  EVENTLOG_RETURN_IF_ERROR(Log::Restore(backup, backup + "-restored"));
  return log.Close();
}

// The path is too long for a socket address.
absl::Status EraseInGuest(const std::string& parent) {
  const std::string directory = parent + "/" + std::string(120, 'x');
  EVENTLOG_ASSIGN_OR_RETURN(const Log owner, Log::Open({.directory = directory, .shared = true}));
  EVENTLOG_ASSIGN_OR_RETURN(Log guest, Log::Open({.directory = directory, .shared = true}));
  EVENTLOG_ASSIGN_OR_RETURN(const EventStore store, EventStore::Open(guest, "events"));
  EVENTLOG_RETURN_IF_ERROR(store.Append({{"erased", "T"}, {"kept", "T"}}));
  EVENTLOG_ASSIGN_OR_RETURN(Log reader,
                            Log::Open({.directory = directory, .open_mode = OpenMode::kReadOnly}));
  EVENTLOG_ASSIGN_OR_RETURN(const EventStore followed, EventStore::Open(reader, "events"));
  EVENTLOG_RETURN_IF_ERROR(store.Erase({.stream = "erased"}));
  EventPage page;
  EVENTLOG_RETURN_IF_ERROR(followed.Read({}, {}, &page));
  return Expect(page.size() == 1 && page[0].stream() == "kept", "the reader has the wrong events");
}

int Main(const std::string& program, bool only_verifies, const std::string& directory) {
  int failures = 0;
  const auto report = [&failures](const std::string& check, const absl::Status& status) {
    std::cerr << check << ": " << status << "\n";
    if (!status.ok()) ++failures;
  };
  if (!only_verifies) {
    report("a new directory", FileSystem::Posix()->CreateDirectory(directory));
    if (failures > 0) return 1;
    report("100 kills of a writer", KillWriters(program, {.directory = directory + "/single"}));
    report("100 kills in a shared log",
           KillWriters(program, {.directory = directory + "/shared", .shared = true}));
    report("backups", BackUp(directory + "/shared", directory + "/backup"));
    report("an erasure in a guest", EraseInGuest(directory));
  }
  for (const char* const log : {"/single", "/shared", "/backup-restored"}) {
    report("the records in " + directory + log, Verify(directory + log, {kKills}));
  }
  return failures == 0 ? 0 : 1;
}

}  // namespace
}  // namespace eventlog::selftest

int main(int argc, char** argv) {
  namespace selftest = eventlog::selftest;
  const std::vector<std::string> words = selftest::CommandLine(argc, argv);
  if (words.size() == 3 && (words[1] == "run" || words[1] == "verify")) {
    return selftest::Main(words[0], words[1] == "verify", words[2]);
  }
  if (words.size() == 5 && words[1] == "write") {
    std::cerr << selftest::Write({.directory = words[2], .shared = words[3] == "shared"},
                                 std::stoul(words[4]) % selftest::kWriters)
              << "\n";
    return 1;
  }
  std::cerr << "usage: selftest run|verify DIRECTORY\n";
  return 2;
}
