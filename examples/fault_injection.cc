// Tests how a service that uses a log reacts to a full disk or a failed fsync, and that it loses no
// acknowledged record on power loss at any file system call. It needs no real disk.
//
//   fault_injection     exits with 1 when a check fails
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"

namespace {

using eventlog::FaultFileSystem;
using Fault = FaultFileSystem::Fault;

// The service under test.
class Payments {
 public:
  enum class Answer {
    kTaken,     // the payment is durable
    kTryLater,  // the payment is not in the log
    kStopped,   // unknown, because the disk must be repaired first
  };

  absl::Status Start(eventlog::LogOptions options) {
    EVENTLOG_ASSIGN_OR_RETURN(log_, eventlog::Log::Open(std::move(options)));
    EVENTLOG_ASSIGN_OR_RETURN(payments_, log_.OpenTopic("payments"));
    return absl::OkStatus();
  }

  Answer Take(std::string_view id) {
    const absl::Status appended =
        payments_.Append({.key = id, .value = std::string(1000, 'x')}).status();
    if (appended.ok()) return Answer::kTaken;
    if (eventlog::IsRetriable(appended)) return Answer::kTryLater;  // a full disk
    // A write or an fsync has failed, and the log is poisoned. After Reopen we can check which
    // records exist.
    if (!log_.Reopen().ok()) return Answer::kStopped;
    const absl::StatusOr<bool> is_there = IsTaken(id);
    if (!is_there.ok()) return Answer::kStopped;
    return *is_there ? Answer::kTaken : Answer::kTryLater;
  }

  absl::StatusOr<bool> IsTaken(std::string_view id) {
    EVENTLOG_ASSIGN_OR_RETURN(auto consumer, log_.NewConsumer({.topics = {"payments"}}));
    eventlog::ConsumerRecords records;
    do {
      EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
      for (const eventlog::RecordView& payment : records) {
        if (payment.key() == id) return true;
      }
    } while (!records.empty());
    return false;
  }

 private:
  eventlog::Log log_;
  eventlog::Topic payments_;
};

int failures = 0;

void Check(bool holds, std::string_view what) {
  if (holds) return;
  std::cerr << "FAILED: " << what << "\n";
  ++failures;
}

void CheckTaken(Payments* service, const std::vector<std::string>& taken) {
  for (const std::string& id : taken) {
    Check(service->IsTaken(id).value_or(false), id + ", which was taken, is in the log");
  }
}

eventlog::LogOptions OptionsOn(eventlog::FileSystem* disk) {
  // A small journal fills up quickly. Without a background thread, runs are deterministic.
  return {.directory = "payments",
          .background_thread = false,
          .max_write_bytes = 512 << 10,
          .max_record_bytes = 256 << 10,
          .file_system = disk,
          .tuning = {.journal_bytes = 1 << 20}};
}

void TestRecoversFromAFullDisk() {
  eventlog::MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Payments service;
  Check(service.Start(OptionsOn(&disk)).ok(), "the service starts");
  // From now on no file can grow. The log first uses the space that it has reserved before.
  disk.FailAll("Allocate", Fault::kDiskFull);
  std::vector<std::string> taken;
  auto answer = Payments::Answer::kTaken;
  while (answer == Payments::Answer::kTaken && taken.size() < 10'000) {
    std::string id = "payment-" + std::to_string(taken.size());
    answer = service.Take(id);
    if (answer == Payments::Answer::kTaken) taken.push_back(std::move(id));
  }
  Check(answer == Payments::Answer::kTryLater, "a full disk returns kTryLater");
  Check(!taken.empty(), "payments are taken until the disk is full");
  disk.Heal();
  Check(service.Take("later") == Payments::Answer::kTaken, "payments resume when space is freed");
  CheckTaken(&service, {taken.front(), taken.back(), "later"});
}

void TestOutcomeOfAFailedSyncIsAccurate() {
  eventlog::MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Payments service;
  Check(service.Start(OptionsOn(&disk)).ok(), "the service starts");
  Check(service.Take("first") == Payments::Answer::kTaken, "the service takes a payment");
  disk.FailNext("SyncData", Fault::kIoError);
  const bool taken = service.Take("second") == Payments::Answer::kTaken;
  memory.CutPower();
  Payments after;
  Check(after.Start(OptionsOn(&memory)).ok(), "the service restarts after power loss");
  Check(after.IsTaken("second").value_or(!taken) == taken, "the reported outcome matches the log");
  CheckTaken(&after, {"first"});
}

void TestStopsOnABrokenDisk() {
  eventlog::MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Payments service;
  Check(service.Start(OptionsOn(&disk)).ok(), "the service starts");
  disk.FailAll("SyncData", Fault::kIoError);
  Check(service.Take("first") == Payments::Answer::kStopped, "the service stops on a broken disk");
  disk.Heal();
  Check(service.Take("first") == Payments::Answer::kTryLater,
        "the service recovers on a repaired disk");
  Check(service.Take("first") == Payments::Answer::kTaken, "the service takes payments again");
}

// Simulates power loss before the first file system call, then before the second, and so on.
void TestPaymentsSurvivePowerLoss() {
  bool finished = false;
  for (int64_t last = 0; !finished; ++last) {
    eventlog::MemoryFileSystem memory;
    FaultFileSystem disk(&memory);
    disk.Intercept([&](const FaultFileSystem::Call& call) {
      return call.number > last ? absl::UnavailableError("no power") : absl::OkStatus();
    });
    std::vector<std::string> taken;
    {
      Payments service;
      if (service.Start(OptionsOn(&disk)).ok()) {
        for (const char* id : {"first", "second", "third"}) {
          if (service.Take(id) == Payments::Answer::kTaken) taken.push_back(id);
        }
      }
      finished = disk.Count() <= last;
      memory.CutPower();
    }
    Payments after;
    Check(after.Start(OptionsOn(&memory)).ok(), "the service restarts after power loss");
    CheckTaken(&after, taken);
    Check(!finished || taken.size() == 3, "without power loss all payments are taken");
  }
}

}  // namespace

int main() {
  TestRecoversFromAFullDisk();
  TestOutcomeOfAFailedSyncIsAccurate();
  TestStopsOnABrokenDisk();
  TestPaymentsSurvivePowerLoss();
  std::cout << (failures == 0 ? "all checks hold\n" : "some checks failed\n");
  return failures == 0 ? 0 : 1;
}
