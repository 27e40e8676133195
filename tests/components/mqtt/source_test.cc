// Tests of the MQTT source against a real mosquitto broker.
#include <cstdlib>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "components/mqtt/broker.h"
#include "eventlog/eventlog.h"
#include "eventlog/mqtt_source.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

constexpr absl::Duration kTimeout = absl::Seconds(15);

MqttSourceOptions Options(const Mosquitto& broker) {
  return {.server = broker.server(),
          .client_id = "plant-1",
          .subscriptions = {"sensors/#"},
          .topic = "readings"};
}

Connector Start(Log& log, MqttSourceOptions options) {
  return Must(Connector::Start(log, MqttSource(std::move(options)),
                               {.name = "sensors", .retry_backoff = absl::Milliseconds(50)}));
}

void CatchUp(Connector& connector) {
  const absl::Status caught_up = connector.CatchUp(kTimeout);
  INFO(caught_up);
  REQUIRE(caught_up.ok());
}

// Waits until the connector's error contains `words`.
void AwaitError(const Connector& connector, const std::string& words) {
  std::set<std::string> errors;
  for (int i = 0; i < 2'000; ++i) {
    const std::string error = connector.Describe().error.ToString();
    if (error.find(words) != std::string::npos) return;
    errors.insert(error);
    absl::SleepFor(absl::Milliseconds(5));
  }
  FAIL("expected '" << words << "' in an error, got: " << absl::StrJoin(errors, ", "));
}

std::vector<std::string> Numbers(int begin, int end) {
  std::vector<std::string> numbers;
  for (int i = begin; i < end; ++i) numbers.push_back(std::to_string(i));
  return numbers;
}

void PublishNumbers(const Mosquitto& broker, int begin, int end) {
  Publisher publisher(broker);
  for (const std::string& number : Numbers(begin, end)) publisher.Publish({"sensors/a", number});
}

TEST_CASE("a record carries the topic, payload and flags of its MQTT message") {
  const Mosquitto broker;
  Publisher publisher(broker);
  const std::string bytes("\0\xff\n", 3);
  const std::string property("\x26\0\1k\0\1v", 7);  // a user property
  publisher.Publish({.topic = "sensors/old", .payload = "1", .is_retained = true});
  publisher.Publish({.topic = "other", .payload = "2", .is_retained = true});
  Log log = OpenLog({.memory = true});
  MqttSourceOptions options = Options(broker);
  options.subscriptions = {"sensors/+", "sensors/+/deep/#"};
  Connector source = Start(log, options);
  CatchUp(source);
  publisher.Publish({.topic = "sensors/a", .payload = bytes, .properties = property});
  publisher.Publish({.topic = "sensors/a/b", .payload = "3"});
  publisher.Publish({.topic = "sensors/a/deep/b", .id = 0});
  publisher.Publish({.topic = "sensors/large", .payload = std::string(20'000, 'x')});
  CatchUp(source);

  auto consumer = log.NewConsumer({.topics = {"readings"}});
  ConsumerRecords records = MustPoll(*consumer, kTimeout);
  REQUIRE(records.size() == 4);
  CHECK(records[0].key() == "sensors/old");
  CHECK(records[0].value() == "1");
  CHECK(records[0].headers().size() == 1);
  CHECK(records[0].headers().Last("mqtt.retained") == "true");
  CHECK(records[1].key() == "sensors/a");
  CHECK(records[1].value() == bytes);
  CHECK(records[1].headers().empty());
  CHECK(records[2].key() == "sensors/a/deep/b");
  CHECK(records[2].is_tombstone());  // clearing a retained message deletes the key
  CHECK(records[3].value().size() == 20'000);

  // The subscription is not new, so the broker does not resend retained messages.
  REQUIRE(source.Close().ok());
  source = Start(log, options);
  CatchUp(source);
  CHECK(source.Describe().records == 0);
}

TEST_CASE("the broker queues messages while the MQTT source is disconnected") {
  Mosquitto broker;
  Log log = OpenLog({.memory = true});
  Connector source = Start(log, Options(broker));
  CatchUp(source);
  REQUIRE(source.Close().ok());
  PublishNumbers(broker, 0, 3'000);
  source = Start(log, Options(broker));
  CatchUp(source);
  CHECK(ReadTopic(&log, "readings") == Numbers(0, 3'000));

  broker.Stop(SIGTERM);
  AwaitError(source, "Connection refused");
  broker.Start();
  PublishNumbers(broker, 3'000, 3'100);
  CatchUp(source);
  CHECK(ReadTopic(&log, "readings") == Numbers(0, 3'100));
}

TEST_CASE("the MQTT source warns if the broker has discarded its session") {
  const Mosquitto broker;
  Log log = OpenLog({.memory = true});
  Connector source = Start(log, Options(broker));
  CatchUp(source);
  REQUIRE(source.Close().ok());
  source = Start(log, Options(broker));
  CatchUp(source);
  CHECK(source.Describe().warning.empty());
  REQUIRE(source.Close().ok());
  {
    Socket other(broker.address());  // starts a session that ends with the connection
    other.Write(EncodePacket(0x10, std::string("\0\4MQTT\5\2\0\x3c\0\0\7plant-1", 20)));
    REQUIRE(other.Read(2).size() == 2);
  }
  PublishNumbers(broker, 0, 3);
  source = Start(log, Options(broker));
  CatchUp(source);
  CHECK_THAT(source.Describe().warning,
             Contains("the broker has discarded the session of client plant-1"));
  PublishNumbers(broker, 3, 6);
  CatchUp(source);
  CHECK(ReadTopic(&log, "readings") == Numbers(3, 6));
}

TEST_CASE("an MQTT source that stops before its first commit leaves no session in the broker") {
  const Mosquitto broker;
  const auto tried = MqttSource(Options(broker));
  REQUIRE(tried->Start("") == absl::OkStatus());
  tried->Stop();
  PublishNumbers(broker, 0, 3);
  Log log = OpenLog({.memory = true});
  Connector source = Start(log, Options(broker));
  CatchUp(source);
  CHECK(log.ListTopics()->empty());
}

TEST_CASE("CatchUp returns even though MQTT messages keep arriving") {
  const Mosquitto broker;
  const pid_t sensor = fork();
  REQUIRE(sensor >= 0);
  if (sensor == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (Publisher publisher(broker);; absl::SleepFor(absl::Milliseconds(1))) {
      publisher.Publish({"sensors/a", "1"});
    }
  }
  Log log = OpenLog({.memory = true});
  Connector source = Start(log, Options(broker));
  for (int i = 0; i < 5; ++i) CatchUp(source);
  kill(sensor, SIGKILL);
  waitpid(sensor, nullptr, 0);
}

TEST_CASE("the MQTT source unsubscribes from a topic filter that was removed from its options") {
  const Mosquitto broker;
  Log log = OpenLog({.memory = true});
  MqttSourceOptions options = Options(broker);
  options.subscriptions = {"a", "b"};
  for (int i = 0; i < 2; ++i) {
    Connector source = Start(log, options);
    CatchUp(source);
    Publisher publisher(broker);
    for (const char* topic : {"a", "b", "c"}) publisher.Publish({topic, topic + std::to_string(i)});
    CatchUp(source);
    options.subscriptions = {"b", "c"};
  }
  CHECK(ReadTopic(&log, "readings") == std::vector<std::string>{"a0", "b0", "b1", "c1"});
}

TEST_CASE("MQTT messages are not acknowledged while the disk is full") {
  const Mosquitto broker;
  MemoryFileSystem memory;
  FaultFileSystem disk(&memory);
  Log log = OpenLog({.directory = "log", .file_system = &disk});
  REQUIRE(log.CreateTopic("readings").ok());
  Connector source = Start(log, Options(broker));
  CatchUp(source);
  PublishNumbers(broker, 0, 10);
  CatchUp(source);
  for (const char* call : {"Allocate", "WriteAt"})
    disk.FailAll(call, FaultFileSystem::Fault::kDiskFull);
  PublishNumbers(broker, 10, 2'000);
  AwaitError(source, "DISK_FULL");
  disk.Heal();
  CatchUp(source);
  CHECK(ReadTopic(&log, "readings") == Numbers(0, 2'000));
  auto consumer = log.NewConsumer({.topics = {"readings"}});
  ConsumerRecords records;
  int repeated = 0;
  do {
    REQUIRE(consumer->Poll(kTimeout, &records).ok());
    for (const RecordView& record : records) {
      if (record.headers().Last("mqtt.duplicate") == "true") ++repeated;
    }
  } while (!records.caught_up());
  CHECK(repeated > 0);
}

TEST_CASE("the MQTT source authenticates with the password from a file") {
  const TempDir directory;
  const std::string users = directory / "users";
  const std::string program(EVENTLOG_MOSQUITTO);
  const std::string tool = program.substr(0, program.rfind("/sbin/")) + "/bin/mosquitto_passwd";
  REQUIRE(std::system((tool + " -c -b '" + users + "' plant s3cret").c_str()) == 0);
  const Mosquitto broker("allow_anonymous false\npassword_file " + users);
  Log log = OpenLog({.memory = true});
  MqttSourceOptions options = Options(broker);
  options.user = "plant";
  options.password_file = directory / "password";
  Connector source = Start(log, options);
  AwaitError(source, "password");
  WriteFileText(options.password_file, "wr0ng\n");
  AwaitError(source, "not authorized");
  CHECK_THAT(source.Describe().error.ToString(), !Contains("wr0ng"));
  WriteFileText(options.password_file, "s3cret\n");
  CatchUp(source);
}

TEST_CASE("the MQTT source verifies the broker's certificate") {
  const TempDir directory;
  const TlsOptions own = Certify(directory / "broker", "serverAuth");
  const TlsOptions other = Certify(directory / "other", "serverAuth");
  const Mosquitto broker("allow_anonymous true\ncertfile " + own.certificate_file + "\nkeyfile " +
                         own.private_key_file);
  Log log = OpenLog({.memory = true});
  MqttSourceOptions options = Options(broker);
  options.server = "mqtts://" + broker.address();
  AwaitError(Start(log, options), "certificate verify failed");
  options.tls.ca_file = other.ca_file;
  AwaitError(Start(log, options), "certificate verify failed");
  options.tls.ca_file = own.ca_file;
  {
    Connector source = Start(log, options);
    CatchUp(source);
  }
  options.server.replace(options.server.find("127.0.0.1"), 9, "localhost");
  AwaitError(Start(log, options), "certificate verify failed");
}

}  // namespace
}  // namespace eventlog::test
