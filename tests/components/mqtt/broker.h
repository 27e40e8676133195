// A private mosquitto broker for one test, and a client that publishes to it. `./dev setup servers`
// installs mosquitto.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "components/mqtt/publish.h"
#include "connect/mqtt/packet.h"
#include "support/catch.h"
#include "support/free_port.h"
#include "support/log_files.h"
#include "support/socket.h"
#include "support/temp_dir.h"

namespace eventlog::test {

class Mosquitto {
 public:
  // `settings` are additional configuration lines, placed after the listener on 127.0.0.1.
  explicit Mosquitto(const std::string& settings = "allow_anonymous true") {
    WriteFileText(directory_ / "conf",
                  "user root\nlog_dest none\npersistence true\n"
                  "persistence_location " +
                      directory_.path() +
                      "/\n"
                      "autosave_interval 0\nmax_queued_messages 0\n"
                      "listener " +
                      port_ + " 127.0.0.1\n" + settings + "\n");
    Start();
  }
  ~Mosquitto() { Stop(SIGKILL); }
  Mosquitto(const Mosquitto&) = delete;
  Mosquitto& operator=(const Mosquitto&) = delete;

  // Blocks until the broker accepts connections.
  void Start() {
    process_ = fork();
    REQUIRE(process_ >= 0);
    if (process_ == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);  // kill the broker if the test aborts
      const int nowhere = open("/dev/null", O_WRONLY);
      if (dup2(nowhere, 1) < 0 || dup2(nowhere, 2) < 0) _exit(126);
      const std::string conf = directory_ / "conf";
      execl(EVENTLOG_MOSQUITTO, EVENTLOG_MOSQUITTO, "-c", conf.c_str(), nullptr);
      _exit(127);
    }
    for (int i = 0; i < 1'000 && !IsListening(); ++i) absl::SleepFor(absl::Milliseconds(10));
    REQUIRE(IsListening());
  }
  void Stop(int signal) {
    kill(process_, signal);
    waitpid(std::exchange(process_, 0), nullptr, 0);
  }
  // Makes the broker persist its state. Until then, a crash loses acknowledged messages.
  void Save() const {
    const std::string file = directory_ / "mosquitto.db";
    const auto number = [&] {
      struct stat stored = {};
      return stat(file.c_str(), &stored) == 0 ? stored.st_ino : 0;
    };
    const ino_t before = number();
    kill(process_, SIGUSR1);
    for (int i = 0; i < 10'000 && number() == before; ++i) absl::SleepFor(absl::Milliseconds(1));
    REQUIRE(number() != before);
  }

  std::string address() const { return "127.0.0.1:" + port_; }
  std::string server() const { return "mqtt://" + address(); }

 private:
  bool IsListening() const {
    const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(std::stoi(port_)));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const bool answers =
        connect(client, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
    close(client);
    return answers;
  }

  const TempDir directory_;
  const std::string port_ = std::to_string(FreePort());
  pid_t process_ = 0;
};

// Publishes messages one at a time, waiting for each acknowledgement.
class Publisher {
 public:
  explicit Publisher(const Mosquitto& broker) : socket_(broker.address()) {
    socket_.Write(mqtt::EncodeConnect("publisher", "", ""));
    AwaitResponse();
  }
  void Publish(const Message& message) {
    socket_.Write(EncodeMessage(message));
    if (message.id != 0) AwaitResponse();
  }

 private:
  void AwaitResponse() {
    const std::string header = socket_.Read(2);
    REQUIRE(header.size() == 2);
    const auto length = static_cast<std::size_t>(header[1]);
    REQUIRE(socket_.Read(length).size() == length);
  }

  Socket socket_;
};

}  // namespace eventlog::test
