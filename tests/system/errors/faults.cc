// Errors from failing devices, full disks and full producer buffers.
#include <atomic>
#include <functional>
#include <thread>

#include "eventlog/testing/fault_file_system.h"
#include "support/catch.h"
#include "support/worlds.h"
#include "system/errors/handles.h"
#include "system/errors/observed_errors.h"

namespace eventlog::test {
namespace {

using Fault = FaultFileSystem::Fault;

// A log on a disk that can be made to fail. It has the topic "t" with one record, the group "g"
// without a consumer, and a consumer of another group.
struct Faulty {
  Faulty() {
    handles = MakeHandles({.directory = "log",
                           .background_thread = false,
                           .max_write_bytes = 512 << 10,
                           .max_record_bytes = 256 << 10,
                           .file_system = &files,
                           .tuning = {.journal_bytes = 1 << 20}});
    REQUIRE(handles.topic.Append({.value = "v"}).ok());
    Poll(&handles.consumer);
    REQUIRE(handles.consumer.Commit().ok());
    REQUIRE(handles.consumer.Close().ok());
    handles.consumer = *handles.log.NewConsumer({.group = "other", .assignment = {{"t", 0}}});
  }

  void Poll(Consumer* consumer) {
    ConsumerRecords records;
    REQUIRE(consumer->Poll(absl::ZeroDuration(), &records).ok());
  }
  // Returns a consumer whose Close must commit.
  Consumer CommitsWhenClosed() {
    Consumer consumer = *handles.log.NewConsumer(
        {.group = "late", .topics = {"t"}, .auto_commit_interval = absl::Hours(1)});
    Poll(&consumer);
    return consumer;
  }
  // Returns a consumer whose Assign must commit.
  Consumer CommitsWhenMoved() {
    Consumer consumer = *handles.log.NewConsumer(
        {.group = "moved", .assignment = {{"t", 0}}, .auto_commit_interval = absl::Hours(1)});
    Poll(&consumer);
    return consumer;
  }
  Producer ProducerThatSent() {
    Producer producer = *handles.log.NewProducer();
    REQUIRE(producer.Send(handles.topic, {.value = "v"}).ok());
    return producer;
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Handles handles;
};

// An interceptor that fails every call that modifies the disk.
absl::Status Broken(const FaultFileSystem::Call& call) {
  const bool changes = call.name == "WriteAt" || call.name == "Allocate" ||
                       call.name == "SyncData" || call.name == "Rename" ||
                       call.name == "SyncDirectory" || call.name == "Truncate";
  return changes ? absl::InternalError("the device is broken") : absl::OkStatus();
}

// An interceptor under which the journal has space, but segments and replaced files do not.
absl::Status Full(const FaultFileSystem::Call& call) {
  const bool segment = call.name == "Allocate" && call.path.find("segments") != std::string::npos;
  const bool replaced = call.name == "WriteAt" && call.path.ends_with(".tmp") &&
                        call.path.find("journal") == std::string::npos;
  return segment || replaced ? FaultFileSystem::ErrorOf(Fault::kDiskFull, call) : absl::OkStatus();
}

using Call = std::function<absl::Status(Handles*)>;

// Returns one call for each method that writes.
std::vector<std::pair<std::string, Call>> Writers() {
  static const std::vector<TopicPartitionOffset> offsets = {{"t", 0, 0}};
  return {{"Log::OpenTopic", [](Handles* h) { return h->log.OpenTopic("opened").status(); }},
          {"Log::CreateTopic", [](Handles* h) { return h->log.CreateTopic("created").status(); }},
          {"Log::AlterTopic",
           [](Handles* h) {
             return h->log.AlterTopic("t", {.compression_type = CompressionType::kLz4});
           }},
          {"Log::DeleteTopic", [](Handles* h) { return h->log.DeleteTopic("t"); }},
          {"Log::Write",
           [](Handles* h) { return h->log.Write(WriteBatch().Append(h->topic, {.value = "v"})); }},
          {"Log::AlterOffsets", [](Handles* h) { return h->log.AlterOffsets("h", offsets); }},
          {"Log::DeleteGroup", [](Handles* h) { return h->log.DeleteGroup("g"); }},
          {"Log::HoldRecords", [](Handles* h) { return h->log.HoldRecords({"h", {"t"}}); }},
          {"Topic::Append", [](Handles* h) { return h->topic.Append({.value = "v"}).status(); }},
          {"Topic::AppendAll", [](Handles* h) { return h->topic.AppendAll({{.value = "v"}}); }},
          {"Topic::DeleteRecords", [](Handles* h) { return h->topic.DeleteRecords(0, 1); }},
          {"Topic::Compact", [](Handles* h) { return h->compacted.Compact(); }},
          {"Consumer::Commit", [](Handles* h) { return h->consumer.Commit(offsets); }},
          {"ShareConsumer::Poll",
           [](Handles* h) {
             ConsumerRecords another;
             return h->queue.Poll(absl::ZeroDuration(), &another);
           }},
          {"ShareConsumer::Accept", [](Handles* h) { return h->queue.Accept(h->job[0]); }},
          {"ShareConsumer::Release", [](Handles* h) { return h->queue.Release(h->job[0]); }},
          {"ShareConsumer::ExemptFromIsolation",
           [](Handles* h) { return h->queue.ExemptFromIsolation(h->job[0]); }},
          {"ShareConsumer::Reject", [](Handles* h) { return h->queue.Reject(h->job[0], "bad"); }}};
}

}  // namespace

void ExpectOfPoisonedLog(ObservedErrors* errors) {
  Faulty faulty;
  Handles& handles = faulty.handles;
  Consumer late = faulty.CommitsWhenClosed();
  Consumer moved = faulty.CommitsWhenMoved();
  Producer flushed = faulty.ProducerThatSent();
  Producer closed = faulty.ProducerThatSent();
  faulty.files.Intercept(Broken);
  REQUIRE_FALSE(handles.topic.Append({.value = "v"}).ok());
  for (const auto& [method, call] : Writers()) {
    errors->Expect(method, ErrorReason::kPoisoned, call(&handles));
  }
  const ErrorReason poisoned = ErrorReason::kPoisoned;
  errors->Expect("Consumer::Close", poisoned, late.Close());
  errors->Expect("Consumer::Assign", poisoned, moved.Assign({}));
  errors->Expect("Producer::Flush", poisoned, flushed.Flush());
  errors->Expect("Producer::Close", poisoned, closed.Close());
  errors->Expect("Producer::Send", poisoned, handles.producer.Send(handles.topic, {.value = "v"}));
  errors->Expect("Log::CheckWritable", poisoned, handles.log.CheckWritable());
  errors->Expect("Log::RunMaintenance", poisoned, handles.log.RunMaintenance());
  errors->Expect("Log::Reopen", poisoned, handles.log.Reopen());
  errors->Expect("Log::Close", poisoned, handles.log.Close());
}

// The call that first hits the broken device must report it, so let each method be the first once.
void ExpectOfBrokenDevice(ObservedErrors* errors) {
  for (const auto& [method, call] : Writers()) {
    Faulty faulty;
    faulty.files.Intercept(Broken);
    errors->Expect(method, ErrorReason::kPoisoned, call(&faulty.handles));
  }
}

void ExpectOfFullDisk(ObservedErrors* errors) {
  const ErrorReason full = ErrorReason::kDiskFull;
  Faulty faulty;
  Handles& handles = faulty.handles;
  Consumer late = faulty.CommitsWhenClosed();
  Consumer moved = faulty.CommitsWhenMoved();
  faulty.files.Intercept(Full);
  const std::string large(100 << 10, 'x');
  for (int i = 0; handles.topic.Append({.value = large}).ok(); ++i) REQUIRE(i < 1000);
  for (const auto& [method, call] : Writers()) errors->Expect(method, full, call(&handles));
  errors->Expect("Producer::Send", full, handles.producer.Send(handles.topic, {.value = "v"}));
  errors->Expect("Consumer::Close", full, late.Close());
  errors->Expect("Consumer::Assign", full, moved.Assign({}));
  errors->Expect("Log::Close", full, handles.log.Close());
}

// Records that a producer has accepted can still fail later.
void ExpectOfAcceptedRecords(ObservedErrors* errors) {
  Faulty faulty;
  Handles& handles = faulty.handles;
  const std::string large(200 << 10, 'x');
  const auto send = [&](Producer* producer) {
    for (int i = 0; i < 4; ++i) REQUIRE(producer->Send(handles.topic, {.value = large}).ok());
  };
  Producer flushed = *handles.log.NewProducer();
  Producer closed = *handles.log.NewProducer();
  send(&flushed);
  send(&closed);
  // Fail all writes, even to reserved space.
  for (const char* call : {"Allocate", "WriteAt"}) faulty.files.FailAll(call, Fault::kDiskFull);
  errors->Expect("Producer::Flush", ErrorReason::kDiskFull, flushed.Flush());
  errors->Expect("Producer::Close", ErrorReason::kDiskFull, closed.Close());
  faulty.files.Heal();

  closed = *handles.log.NewProducer();
  send(&flushed);
  send(&closed);
  REQUIRE(handles.log.DeleteTopic("t").ok());
  errors->Expect("Producer::Flush", ErrorReason::kUnknownTopic, flushed.Flush());
  errors->Expect("Producer::Close", ErrorReason::kUnknownTopic, closed.Close());
}

namespace {

// Poisons a log by failing the operation `failing` on a path that contains `part` during `call`.
// Then applies `damage`, and returns the result of Reopen.
absl::Status ReopenAfter(const char* failing, const char* part, const Call& call,
                         const std::function<void(Faulty*)>& damage) {
  Faulty faulty;
  faulty.files.Intercept([=](const FaultFileSystem::Call& made) {
    const bool fails = made.name == failing && made.path.find(part) != std::string::npos;
    return fails ? absl::InternalError("the device is broken") : absl::OkStatus();
  });
  REQUIRE_FALSE(call(&faulty.handles).ok());
  faulty.files.Heal();
  damage(&faulty);
  return faulty.handles.log.Reopen();
}

}  // namespace

void ExpectOfReopening(ObservedErrors* errors) {
  const auto append = [](Handles* h) { return h->topic.Append({.value = "v"}).status(); };
  errors->Expect("Log::Reopen", ErrorReason::kDiskFull,
                 ReopenAfter("WriteAt", "journal", append,
                             [](Faulty* faulty) { faulty->files.Intercept(Full); }));
  // After a failed write of the catalog or a segment, Reopen reads it from the device again.
  const auto create = [](Handles* h) {
    REQUIRE(h->topic.Append({.value = "kept"}).ok());
    REQUIRE(h->topic.DeleteRecords(0, 1).ok());  // makes a checkpoint: "t" has a segment
    return h->log.CreateTopic("u").status();
  };
  const auto spoil = [](Faulty* faulty) {
    auto file = faulty->memory.OpenFile("log/checkpoint", FileSystem::Open::kExisting);
    const std::string_view damage = "damage";
    REQUIRE((*file)->WriteAt(20, {&damage, 1}).ok());
  };
  const auto lose = [](Faulty* faulty) {
    const std::string segments = "log/segments/1-0/";
    const auto names = Must(faulty->memory.List(segments));
    for (const std::string& name : names) REQUIRE(faulty->memory.Remove(segments + name).ok());
  };
  errors->Expect("Log::Reopen", ErrorReason::kCorruptData,
                 ReopenAfter("Rename", "catalog", create, spoil));
  errors->Expect("Log::Reopen", ErrorReason::kDurableDataMissing,
                 ReopenAfter("Rename", "catalog", create, lose));
}

void ExpectOfProducers(ObservedErrors* errors) {
  MemoryFileSystem memory;
  FaultFileSystem files(&memory);
  Log log = OpenLog({.directory = "log", .file_system = &files});
  const Topic topic = *log.OpenTopic("t");
  std::atomic<bool> stuck{true};
  files.Intercept([&](const FaultFileSystem::Call& call) {
    if (call.name == "SyncData" && call.path.find("journal") != std::string::npos) {
      while (stuck) std::this_thread::yield();
    }
    return absl::OkStatus();
  });
  const std::string value(700, 'v');
  auto impatient = log.NewProducer({.buffer_bytes = 1024, .max_block = absl::ZeroDuration()});
  auto patient = log.NewProducer({.buffer_bytes = 1024, .max_block = absl::Milliseconds(10)});
  errors->Expect("Producer::Send", ErrorReason::kRecordTooLarge,
                 impatient->Send(topic, {.value = std::string(1024, 'v')}));
  REQUIRE(impatient->Send(topic, {.value = value}).ok());
  REQUIRE(patient->Send(topic, {.value = value}).ok());
  errors->Expect("Producer::Send", ErrorReason::kBufferFull,
                 impatient->Send(topic, {.value = value}));
  errors->Expect("Producer::Send", ErrorReason::kTimedOut, patient->Send(topic, {.value = value}));
  stuck = false;
  CHECK(impatient->Flush().ok());
  CHECK(patient->Flush().ok());
}

}  // namespace eventlog::test
