// Tests POST /wait, which waits until a topic has a given number of records.
#include <memory>
#include <string>

#include "components/kafka/ask.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/socket.h"

namespace eventlog::kafka {
namespace {

void BeginWait(test::Socket* client) {
  const std::string wait = R"({"topic": "orders", "count": 2, "timeout_ms": 3600000})";
  client->Write("POST /wait HTTP/1.0\r\nContent-Length: " + std::to_string(wait.size()) +
                "\r\n\r\n" + wait);
}

TEST_CASE("POST /wait returns when the topic has enough records", "[kafka]") {
  TestBroker broker;
  test::Socket client(broker.address());
  BeginWait(&client);
  broker.Append("orders", {.value = "order-1"});
  broker.Advance(absl::Hours(2));  // the timeout uses real time
  Ask(broker, "POST /wait", R"({"topic": "orders", "timeout_ms": 0})");
  broker.Append("orders", {.value = "order-2"});
  CHECK(client.Read(12) == "HTTP/1.1 200");
}

TEST_CASE("a test broker shuts down while a wait is pending", "[kafka]") {
  auto broker = std::make_unique<TestBroker>();
  test::Socket client(broker->address());
  BeginWait(&client);
  Ask(*broker, "GET /faults");
  broker.reset();
  CHECK(client.IsClosed());
}

TEST_CASE("a timed-out wait lists the records that did arrive", "[kafka]") {
  TestBroker broker;
  const std::string wait = R"({"topic": "orders", "count": 3, "timeout_ms": 20})";
  CHECK(Ask(broker, "POST /wait", wait, 408)["error"] ==
        "orders has 0 records after 20 ms, expected 3\nno other topic has records");
  broker.Append("orders", {.key = "J\xc3\xb6rg", .value = "{\"a\"}\xff\n"});
  broker.Append("dead", {.value = std::string(101, 'x')});
  broker.Append("dead", {.value = "second"});
  CHECK(Ask(broker, "POST /wait", wait, 408)["error"] ==
        "orders has 1 record after 20 ms, expected 3\n"
        "  partition 0, offset 0: key \"J\xc3\xb6rg\", value \"{\"a\"}\\xff\\n\"\n"
        "dead has 2 records\n"
        "  partition 0, offset 0: key null, value \"" +
            std::string(100, 'x') + "\"...");
}

TEST_CASE("POST /wait rejects a zero count, an excessive timeout and invalid fields", "[kafka]") {
  const TestBroker broker;
  for (const char* const wait :
       {R"({"topic": "a", "count": 0})", R"({"topic": "a", "timeout_ms": 3600001})",
        R"({"topic": "a", "timeout": 1})", R"({"topic": "a b"})", "{}", "[]"}) {
    Ask(broker, "POST /wait", wait, 400);
  }
}

}  // namespace
}  // namespace eventlog::kafka
