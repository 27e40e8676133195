#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "eventlog/connector.h"
#include "eventlog/continuous_backup.h"
#include "eventlog/event_store.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_server.h"
#include "eventlog/replica.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/tcp_transport.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/child_process.h"
#include "support/forwarding_files.h"
#include "support/free_port.h"
#include "support/socket.h"
#include "support/temp_dir.h"

#ifdef __SANITIZE_THREAD__
// Two tests run destructors in a signal handler on purpose, as exit does, and exit without joining
// the library's threads.
extern "C" const char* __tsan_default_options() {
  return "report_signal_unsafe=0:report_thread_leaks=0";
}
#endif

namespace eventlog::test {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(60);

class DiscardingSink final : public SinkTask {
 public:
  absl::Status Put(absl::Span<const Record>, absl::Span<const TopicPartitionOffset>) override {
    return absl::OkStatus();
  }
};

// An application that has a handle of every kind that owns threads or descriptors.
struct Application {
  absl::Status Start(const std::string& directory, FileSystem* files = nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(log,
                              Log::Open({.directory = directory + "/log", .file_system = files}));
    EVENTLOG_ASSIGN_OR_RETURN(topic, log.OpenTopic("t"));
    EVENTLOG_ASSIGN_OR_RETURN(producer, log.NewProducer());
    EVENTLOG_ASSIGN_OR_RETURN(consumer, log.NewConsumer({.group = "c", .topics = {"t"}}));
    EVENTLOG_ASSIGN_OR_RETURN(worker, log.NewShareConsumer({.group = "w", .topics = {"t"}}));
    EVENTLOG_ASSIGN_OR_RETURN(store, EventStore::Open(log, "events"));
    EVENTLOG_ASSIGN_OR_RETURN(server, KafkaServer::Start(log));
    EVENTLOG_ASSIGN_OR_RETURN(sink, Connector::Start(log, std::make_unique<DiscardingSink>(),
                                                     {.name = "sink", .topics = {"t"}}));
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic("copy"));
    StreamsBuilder builder;
    builder.Stream<std::string, std::string>("t").To("copy");
    EVENTLOG_ASSIGN_OR_RETURN(streams, Streams::Start(log, builder, {.application_id = "s"}));
    EVENTLOG_ASSIGN_OR_RETURN(
        backup, ContinuousBackup::Start({.directory = directory + "/log",
                                         .store = DirectoryStore(directory + "/store")}));
    EVENTLOG_ASSIGN_OR_RETURN(broker, TestBroker::Start({}));
    EVENTLOG_ASSIGN_OR_RETURN(transport, NewTcpTransport({}));
    EVENTLOG_ASSIGN_OR_RETURN(leader,
                              Replica::Open({.directory = directory + "/leader"},
                                            {.transport = transport.get(), .address = address}));
    EVENTLOG_ASSIGN_OR_RETURN(owner,
                              Log::Open({.directory = directory + "/shared", .shared = true}));
    EVENTLOG_ASSIGN_OR_RETURN(guest,
                              Log::Open({.directory = directory + "/shared", .shared = true}));
    return absl::OkStatus();
  }

  // Waits for a response from each component.
  absl::Status Use() {
    EVENTLOG_RETURN_IF_ERROR(topic.Append({.key = "k", .value = "appended"}));
    EVENTLOG_RETURN_IF_ERROR(producer.Send(topic, {.key = "k", .value = "sent"}));
    EVENTLOG_RETURN_IF_ERROR(producer.Flush());
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(consumer.ReadyFd());
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(kTimeout, &records));
    EVENTLOG_RETURN_IF_ERROR(worker.Poll(kTimeout, &records));
    EVENTLOG_RETURN_IF_ERROR(store.Append({{.stream = "s", .type = "Used", .data = "{}"}}));
    EVENTLOG_RETURN_IF_ERROR(sink.CatchUp(kTimeout));
    EVENTLOG_RETURN_IF_ERROR(streams.CatchUp(kTimeout));
    EVENTLOG_RETURN_IF_ERROR(backup.CatchUp(kTimeout));
    broker->Reset();
    EVENTLOG_RETURN_IF_ERROR(leader.AwaitLeadership(kTimeout));
    EVENTLOG_ASSIGN_OR_RETURN(const Topic shared, guest.OpenTopic("t"));
    return shared.Append({.value = "from a guest"}).status();
  }

  const std::string address = "127.0.0.1:" + std::to_string(FreePort());
  Log log;
  Topic topic;
  Producer producer;
  Consumer consumer;
  ShareConsumer worker;
  EventStore store;
  KafkaServer server;
  Connector sink;
  Streams streams;
  ContinuousBackup backup;
  std::unique_ptr<TestBroker> broker;
  std::unique_ptr<Transport> transport;
  Replica leader;
  Log owner;
  Log guest;
};

// Runs `body` in a child process, which is killed if it hangs.
template <typename Body>
int RunWithAlarm(Body body) {
  return RunInChild([&] {
    alarm(120);
    return body();
  });
}

bool RespondsToHttp(const std::string& address) {
  Socket socket(address);
  socket.Write("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  return socket.Read(12) == "HTTP/1.1 200";
}

TEST_CASE("a forked child that destroys every handle does not affect its parent", "[embedding]") {
  const TempDir directory;
  auto application = std::make_unique<Application>();
  REQUIRE(application->Start(directory.path()) == absl::OkStatus());
  REQUIRE(application->Use() == absl::OkStatus());

  CHECK(RunWithAlarm([&] {
          for (const absl::Status& status :
               {application->backup.CatchUp(kTimeout), application->backup.Describe().error,
                application->leader.Promote(), application->transport->Serve("127.0.0.1:1", {})}) {
            if (ReasonOf(status) != ErrorReason::kForked) return 1;
          }
          application->backup.Close();
          application->server = KafkaServer();
          application.reset();
          return 0;
        }) == 0);

  CHECK(application->Use() == absl::OkStatus());
  CHECK(RespondsToHttp(application->server.address()));
  CHECK(RespondsToHttp(application->broker->address()));
  const auto transport = NewTcpTransport({}).value();
  const Topic replicated =
      application->leader.log().OpenTopic("r", {.durability = Durability::kReplicated}).value();
  const Replica follower = Replica::Open({.directory = directory.path() + "/follower"},
                                         {.transport = transport.get(),
                                          .address = "127.0.0.1:" + std::to_string(FreePort()),
                                          .leader = application->address})
                               .value();
  CHECK(replicated.Append({.value = "needs the follower"}).status() == absl::OkStatus());
}

TEST_CASE("no call of the library is a cancellation point", "[embedding]") {
  struct Work {
    TempDir directory;
    absl::Status result = absl::CancelledError("the thread was cancelled inside the library");
    std::unique_ptr<Application> application = std::make_unique<Application>();
  } work;
  const auto run = [](void* argument) -> void* {
    auto* const given = static_cast<Work*>(argument);
    const std::string& directory = given->directory.path();
    pthread_cancel(pthread_self());
    absl::Status status = given->application->Start(directory);
    if (status.ok()) status = given->application->Use();
    if (status.ok()) status = given->application->log.Backup(directory + "/backup");
    given->application.reset();
    status.Update(Log::Restore(directory + "/backup", directory + "/restored"));
    status.Update(RestoreFromStore({.store = DirectoryStore(directory + "/store"),
                                    .directory = directory + "/from-store"})
                      .status());
    status.Update(
        Log::Open({.directory = directory + "/log", .open_mode = OpenMode::kReadOnly}).status());
    status.Update(Log::Destroy(directory + "/log"));
    given->result = status;
    pthread_testcancel();
    return nullptr;
  };
  pthread_t thread;
  void* returned = nullptr;
  REQUIRE(pthread_create(&thread, nullptr, run, &work) == 0);
  REQUIRE(pthread_join(thread, &returned) == 0);
  CHECK(work.result == absl::OkStatus());
  CHECK(returned == PTHREAD_CANCELED);  // the request stayed pending
}

thread_local bool raises_in_sync = false;

class RaisingFiles final : public ForwardingFiles {
 public:
  RaisingFiles() : ForwardingFiles(FileSystem::Posix()) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    EVENTLOG_ASSIGN_OR_RETURN(auto file, ForwardingFiles::OpenFile(path, how));
    return std::make_unique<RaisingFile>(std::move(file));
  }

 private:
  struct RaisingFile final : ForwardingFile {
    using ForwardingFile::ForwardingFile;
    absl::Status SyncData() override {
      if (raises_in_sync) std::raise(SIGINT);
      return ForwardingFile::SyncData();
    }
  };
};

// Destroys the application in a signal handler, as exit does with static objects.
Application* destroyed_by_signal = nullptr;
void DestroyAndExit(int /*signal*/) {
  delete destroyed_by_signal;
  _exit(0);
}

std::multiset<std::string> ValuesIn(const std::string& directory) {
  Log log = Log::Open({.directory = directory + "/log"}).value();
  Consumer consumer = log.NewConsumer({.topics = {"t"}}).value();
  std::multiset<std::string> values;
  for (ConsumerRecords records; !records.caught_up();) {
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records) == absl::OkStatus());
    for (const RecordView& record : records) values.emplace(record.value());
  }
  return values;
}

TEST_CASE("a signal handler can exit during a call, and no acknowledged record is lost",
          "[embedding]") {
  const std::string call = GENERATE("Append", "Commit", "CreateTopic", "EventStore", "Close");
  CAPTURE(call);
  const TempDir directory;
  CHECK(RunWithAlarm([&] {
          Application& application = *(destroyed_by_signal = new Application);
          if (!application.Start(directory.path(), new RaisingFiles).ok()) return 1;
          if (!application.Use().ok()) return 2;
          std::signal(SIGINT, DestroyAndExit);
          raises_in_sync = true;
          // Another thread may lead the group commit.
          for (int i = 0; i < 1000; ++i) {
            absl::Status status;
            if (call == "Append")
              status = application.topic.Append({.key = "k", .value = "x"}).status();
            if (call == "Commit") status = application.consumer.Commit({{"t", 0, i % 2}});
            if (call == "CreateTopic")
              status = application.log.CreateTopic("n" + std::to_string(i)).status();
            if (call == "EventStore")
              status = application.store.Append({{.stream = "s", .type = "T"}}).status();
            if (call == "Close") status = application.log.Close();
            if (!status.ok()) return 3;
          }
          return 4;
        }) == 0);
  const std::multiset<std::string> values = ValuesIn(directory.path());
  CHECK(values.count("appended") == 1);
  CHECK(values.count("sent") == 1);
}

TEST_CASE("a signal handler that exits between calls flushes the producer", "[embedding]") {
  const TempDir directory;
  CHECK(RunWithAlarm([&] {
          Application& application = *(destroyed_by_signal = new Application);
          if (!application.Start(directory.path()).ok()) return 1;
          if (!application.log.AlterTopic("t", {.linger = absl::Seconds(50)}).ok()) return 2;
          if (!application.producer.Send(application.topic, {.key = "k", .value = "late"}).ok())
            return 3;
          std::signal(SIGINT, DestroyAndExit);
          return std::raise(SIGINT) + 4;
        }) == 0);
  CHECK(ValuesIn(directory.path()).count("late") == 1);
}

TEST_CASE("every thread of the library has a name", "[embedding]") {
  const auto names = [] {
    std::multiset<std::string> all;
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
      std::string name;
      if (std::getline(std::ifstream(task.path() / "comm"), name)) all.insert(name);
    }
    return all;
  };
  const TempDir directory;
  Application application;
  REQUIRE(application.Start(directory.path()) == absl::OkStatus());
  REQUIRE(application.Use() == absl::OkStatus());
  // These threads have done work for Use, so they have already set their names.
  for (const std::string name : {"backup", "conn", "net", "stream", "accept"}) {
    CHECK(names().contains("eventlog-" + name));
  }
}

}  // namespace
}  // namespace eventlog::test
