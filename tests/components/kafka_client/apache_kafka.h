// A private Apache Kafka cluster for one test. It runs in a temporary directory and listens only on
// the loopback interface.
#pragma once

#include <arpa/inet.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "support/catch.h"
#include "support/free_port.h"
#include "support/server_process.h"
#include "support/temp_dir.h"

namespace eventlog::test {

inline bool IsListening(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool connected = connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  close(fd);
  return connected;
}

class ApacheKafka {
 public:
  // Blocks until all brokers accept connections.
  explicit ApacheKafka(int brokers) : brokers_(static_cast<std::size_t>(brokers)) {
    std::string voters;
    for (std::size_t i = 0; i < brokers_.size(); ++i) {
      brokers_[i].port = FreePort();
      brokers_[i].controller_port = FreePort();
      absl::StrAppend(&voters, i == 0 ? "" : ",", i + 1,
                      "@127.0.0.1:", brokers_[i].controller_port);
    }
    std::vector<pid_t> formats;
    for (std::size_t i = 0; i < brokers_.size(); ++i) {
      Configure(i, voters);
      formats.push_back(Run(
          {"kafka.tools.StorageTool", "format", "-t", "AAAAAAAAQACAAAAAAAAAAA", "-c", FileOf(i)}));
    }
    for (const pid_t format : formats) {
      int status = 0;
      waitpid(format, &status, 0);
      REQUIRE(status == 0);
    }
    for (std::size_t i = 0; i < brokers_.size(); ++i) Start(i);
    for (std::size_t i = 0; i < brokers_.size(); ++i) Await(i);
  }
  ~ApacheKafka() {
    for (std::size_t i = 0; i < brokers_.size(); ++i) Kill(i);
  }
  ApacheKafka(const ApacheKafka&) = delete;
  ApacheKafka& operator=(const ApacheKafka&) = delete;

  void Start(std::size_t broker) {
    brokers_[broker].process = Run({"kafka.Kafka", FileOf(broker)});
  }
  void Await(std::size_t broker) const {
    for (int i = 0; i < 6'000 && !IsListening(brokers_[broker].port); ++i) {
      if (waitpid(brokers_[broker].process, nullptr, WNOHANG) != 0) {
        FAIL("the broker has exited:\n" << std::ifstream(directory_ / "log").rdbuf());
      }
      absl::SleepFor(absl::Milliseconds(20));
    }
  }
  void Kill(std::size_t broker) {
    const pid_t process = std::exchange(brokers_[broker].process, 0);
    if (process == 0) return;
    kill(process, SIGKILL);
    waitpid(process, nullptr, 0);
  }

  std::size_t size() const { return brokers_.size(); }
  std::string addresses() const {
    std::string all;
    for (const Broker& broker : brokers_) {
      absl::StrAppend(&all, all.empty() ? "" : ",", "127.0.0.1:", broker.port);
    }
    return all;
  }

 private:
  struct Broker {
    int port = 0;
    int controller_port = 0;
    pid_t process = 0;
  };

  std::string FileOf(std::size_t broker) const {
    return directory_ / absl::StrCat("broker-", broker, ".properties");
  }

  void Configure(std::size_t i, const std::string& voters) const {
    const std::size_t copies = brokers_.size();
    std::ofstream(FileOf(i))
        << "process.roles=broker,controller\nnode.id=" << i + 1
        << "\ncontroller.quorum.voters=" << voters
        << "\nlisteners=PLAINTEXT://127.0.0.1:" << brokers_[i].port
        << ",CONTROLLER://127.0.0.1:" << brokers_[i].controller_port
        << "\ncontroller.listener.names=CONTROLLER\nlog.dirs="
        << directory_ / absl::StrCat("data-", i) << "\ndefault.replication.factor=" << copies
        << "\nmin.insync.replicas=" << (copies + 1) / 2
        << "\noffsets.topic.num.partitions=1\noffsets.topic.replication.factor=" << copies
        << "\ntransaction.state.log.num.partitions=1\ntransaction.state.log.replication.factor="
        << copies << "\ntransaction.state.log.min.isr="
        << (copies + 1) / 2
        // Detect dead brokers sooner.
        << "\nbroker.session.timeout.ms=3000\nbroker.heartbeat.interval.ms=500"
        << "\nauto.create.topics.enable=false\ngroup.initial.rebalance.delay.ms=0\n";
  }

  pid_t Run(std::vector<std::string> command) const {
    command.insert(command.begin(),
                   {EVENTLOG_JAVA, "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                    "-Xverify:none", "-cp", EVENTLOG_APACHE_KAFKA "/libs/*"});
    return StartServer(std::move(command), directory_.path());
  }

  const TempDir directory_;
  std::vector<Broker> brokers_;
};

}  // namespace eventlog::test
