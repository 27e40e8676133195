// Tests of invalid options, and of servers that are not working MQTT 5 brokers.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <thread>
#include <utility>

#include "absl/time/clock.h"
#include "components/mqtt/publish.h"
#include "eventlog/eventlog.h"
#include "eventlog/mqtt_source.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Catch::Contains;

// Sends `words` to one client. Then waits until the client disconnects, unless `hangs_up` is set.
class FakeServer {
 public:
  explicit FakeServer(std::string words, bool hangs_up = false) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    socklen_t length = sizeof address;
    REQUIRE(bind(listener_, any, length) == 0);
    REQUIRE(listen(listener_, 1) == 0);
    REQUIRE(getsockname(listener_, any, &length) == 0);
    server_ = "mqtt://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this, hangs_up, words = std::move(words)] {
      const int client = accept(listener_, nullptr, nullptr);
      char buffer[4096];
      if (read(client, buffer, sizeof buffer) > 0) {
        send(client, words.data(), words.size(), MSG_NOSIGNAL);
      }
      while (!hangs_up && read(client, buffer, sizeof buffer) > 0) continue;
      close(client);
    });
  }
  ~FakeServer() {
    shutdown(listener_, SHUT_RDWR);  // unblocks accept if no client has connected
    thread_.join();
    close(listener_);
  }
  FakeServer(const FakeServer&) = delete;
  FakeServer& operator=(const FakeServer&) = delete;

  const std::string& server() const { return server_; }

 private:
  const int listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string server_;
  std::thread thread_;
};

MqttSourceOptions Options(const std::string& server = "mqtt://127.0.0.1:1") {
  return {.server = server, .client_id = "a", .subscriptions = {"#"}, .topic = "t"};
}

// Returns the error of a source whose server responds with `words`.
std::string SourceError(const std::string& words, bool hangs_up = false) {
  const FakeServer fake(words, hangs_up);
  Log log = OpenLog({.memory = true});
  auto source = Must(Connector::Start(log, MqttSource(Options(fake.server())),
                                      {.name = "a", .retry_backoff = absl::Minutes(1)}));
  ConnectorDescription now;
  for (int i = 0; i < 1'000 && (now = source.Describe()).error.ok(); ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  REQUIRE(now.state == ConnectorDescription::State::kRetrying);
  CHECK_THAT(std::string(now.error.message()), Catch::StartsWith(fake.server() + ": "));
  CHECK(log.ListTopics()->empty());
  return std::string(now.error.message());
}

TEST_CASE("the MQTT source reports why a server is not a usable broker") {
  const std::string accepted("\x20\x03\0\0\0", 5);
  CHECK_THAT(SourceError("", /*hangs_up=*/true),
             Contains("no response from an MQTT 5 broker: connection closed by peer"));
  CHECK_THAT(SourceError("HTTP/1.1 400 Bad Request\r\n\r\n"), Contains("invalid MQTT 5 data"));
  CHECK_THAT(SourceError(std::string("\x20\x02\0\1", 4)), Contains("does not support MQTT 5"));
  CHECK_THAT(SourceError(std::string("\x20\x03\0\x87\0", 5)), Contains("not authorized (0x87)"));
  CHECK_THAT(SourceError(EncodeMessage({.topic = "t"})), Contains("is not a CONNACK"));
  CHECK_THAT(SourceError(accepted + "\x30\xff\xff\xff\x7f"),
             Contains("a packet of 268435455 bytes"));
  CHECK_THAT(SourceError(accepted + std::string("\x90\x04\0\2\0\0", 6)),
             Contains("#: the broker granted only QoS 0"));
  CHECK_THAT(SourceError(accepted + std::string("\x90\x05\0\2\0\1\1", 7)),
             Contains("does not match the requested subscriptions"));
  CHECK_THAT(SourceError(accepted + std::string("\xe0\x01\x8e", 3)),
             Contains("taken over this client_id"));
}

TEST_CASE("the MQTT source warns if the broker limits the session expiry") {
  // The session expiry follows a string property and precedes an unknown property.
  const FakeServer fake(std::string("\x20\x0e\0\0\x0b\x1f\0\1x\x11\0\0\x0e\x10\x7f\1", 16),
                        /*hangs_up=*/true);
  Log log = OpenLog({.memory = true});
  auto source = Must(Connector::Start(log, MqttSource(Options(fake.server())), {.name = "a"}));
  for (int i = 0; i < 1'000 && source.Describe().warning.empty(); ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(
      source.Describe().warning ==
      "the broker discards the session of client a and its messages after 1h without a connection");
}

TEST_CASE("the MQTT source can be closed while it waits for an unresponsive server") {
  const FakeServer fake("");
  Log log = OpenLog({.memory = true});
  auto source = Must(Connector::Start(log, MqttSource(Options(fake.server())), {.name = "a"}));
  absl::SleepFor(absl::Milliseconds(50));
  CHECK(source.Close().ok());
}

std::string Refused(MqttSourceOptions options) {
  Log log = OpenLog({.memory = true});
  const absl::Status refused =
      Connector::Start(log, MqttSource(std::move(options)), {.name = "a"}).status();
  CHECK(ReasonOf(refused) == ErrorReason::kInvalidOption);
  return std::string(refused.message());
}

TEST_CASE("invalid MQTT source options are rejected") {
  CHECK_THAT(Refused({.server = ""}),
             Contains("MqttSourceOptions: the option 'server' must be an address") &&
                 Contains("client_id must be set") && Contains("'subscriptions' must be set") &&
                 Contains("'topic' must be set"));
  for (const char* server : {"127.0.0.1:1883", "http://127.0.0.1:1883", "mqtt://127.0.0.1",
                             "mqtt://u:s3cret@h:1883", "mqtt://h:1883/", "mqtt://h:99999"}) {
    const std::string why = Refused(Options(server));
    CHECK_THAT(why, Contains("'server' must be an address") && !Contains("s3cret"));
  }
  for (const char* filter : {"", "a/#/b", "a#", "a+/b", "a\nb"}) {
    MqttSourceOptions options = Options();
    options.subscriptions = {"+/b/$c/#", filter};
    CHECK_THAT(Refused(options),
               Contains(std::string("'") + filter + "' is not a valid topic filter"));
  }
  MqttSourceOptions options = Options();
  options.user = "u";
  options.tls.ca_file = "ca.pem";
  CHECK_THAT(Refused(options), Contains("password_file") && Contains("mqtts://"));
}

}  // namespace
}  // namespace eventlog::test
