// The console's routes with invalid parameters, failing files and a closed log.
#include <string>

#include "components/kafka/console_page.h"
#include "eventlog/event_store.h"
#include "eventlog/eventlog.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

struct ServedConsole {
  ServedConsole() {
    const LogOptions options = {.directory = "/log", .file_system = &files};
    log = *Log::Open(options);
    const EventStore store = *EventStore::Open(log, "shop");
    REQUIRE(store.Append({{"a", "Placed", "{}", {"t"}}, {"b", "Placed"}}).ok());
    REQUIRE(store.Hide({{.stream = "b"}}, absl::Hours(1)).ok());
    REQUIRE(log.OpenTopic("mails")->AppendAll({{.value = "a"}, {.value = "b"}}).ok());
    ShareConsumer worker = *log.NewShareConsumer({.group = "mailer", .topics = {"mails"}});
    ConsumerRecords held;
    REQUIRE(worker.Poll(absl::ZeroDuration(), &held).ok());
    REQUIRE(worker.Reject(held[0], "no such address").ok());
    REQUIRE(log.AlterOffsets("g", {TopicPartitionOffset{"mails", 0, 1}}).ok());
    REQUIRE(log.Close().ok());
    log = *Log::Open(options);
    server = *KafkaServer::Start(log, {.console = true});
  }

  MemoryFileSystem memory;
  FaultFileSystem files{&memory};
  Log log;
  KafkaServer server;
};

constexpr std::pair<const char*, const char*> kReads[] = {
    {"log", ""},
    {"records?topic=mails&partition=0&offset=0", ""},
    {"records?topic=mails&time_ms=1", ""},
    {"jobs?group=mailer&topic=mails", ""},
    {"dead?group=mailer&topic=mails", ""},
    {"store?store=shop", ""},
    {"names?store=shop&kind=tags", ""},
    {"events?store=shop", ""},
    {"events?store=shop&type=Placed", ""},
    {"plan", R"({"group": "g", "topic": "mails", "to": "time", "value": 1})"}};

TEST_CASE("the console reports a failed read instead of a wrong result", "[kafka][once]") {
  for (const auto& [route, body] : kReads) {
    for (int64_t failing = 1, calls = 1; failing <= calls; ++failing) {
      ServedConsole console;
      console.files.ResetCounts();
      console.files.Intercept([failing](const FaultFileSystem::Call& call) {
        if (call.number != failing) return absl::OkStatus();
        return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kIoError, call);
      });
      int status = 0;
      const auto response =
          Http(console.server.address(), std::string("POST /console/") + route, body, &status);
      calls = console.files.Count() + (status == 200 ? 0 : 1);
      console.files.Heal();
      CAPTURE(route, failing);
      const nlohmann::json correct = Post(console.server.address(), route, body);
      // The overview reports the error in place of a queue's count.
      if (response.dump().contains("Input/output error")) continue;
      REQUIRE(status == 200);
      CHECK(response == correct);
    }
  }
}

TEST_CASE("the console of a closed log reports that it is closed", "[kafka][once]") {
  ServedConsole console;
  REQUIRE(console.log.Close().ok());
  for (const auto& [route, body] : kReads) {
    int status = 0;
    CHECK_THAT(
        HttpText(console.server.address(), std::string("POST /console/") + route, body, &status),
        Catch::Contains("closed"));
    CHECK(status >= 400);
  }
}

TEST_CASE("the console rejects invalid parameters", "[kafka][once]") {
  const ServedConsole console;
  const std::string address = console.server.address();
  for (const char* route :
       {"records?partition=x", "records?offset=x", "records?time_ms=x", "records?wait_ms=x",
        "jobs?topic=mails", "dead?group=mailer&topic=mails&limit=0", "store?store=shop&x=1",
        "names?store=shop&kind=x", "events?store=shop&before=x", "events?store=shop&before=-5",
        "erase?store=shop"}) {
    Post(address, route, "", 400);
  }
  for (const char* body : {R"({"topic": 1})", R"({"to": 1})", R"({"value": "x"})"}) {
    Post(address, "plan", body, 400);
  }
  Post(address, "store?store=mails", "", 404);
}

}  // namespace
}  // namespace eventlog::kafka
