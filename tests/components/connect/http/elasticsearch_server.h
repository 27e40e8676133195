// A private Elasticsearch server for one test. `./dev setup servers` installs Elasticsearch.
#pragma once

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "absl/time/clock.h"
#include "connect/http/http_client.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::test {

class ElasticsearchServer {
 public:
  // Blocks until the server has started.
  ElasticsearchServer() {
    const std::string config = directory_ / "config";
    std::filesystem::create_directories(config);
    std::filesystem::create_directories(directory_ / "tmp");
    std::filesystem::copy(EVENTLOG_ELASTICSEARCH "/config/log4j2.properties", config);
    // Tune the JVM for a fast start and a light load.
    WriteFileText(config + "/jvm.options",
                  "-Xms256m\n-Xmx256m\n-XX:+UseSerialGC\n-XX:TieredStopAtLevel=1\n"
                  "-Djava.io.tmpdir=${ES_TMPDIR}\n");
    // Disable the disk threshold, which allocates no shards unless a tenth of the disk is free.
    WriteFileText(config + "/elasticsearch.yml",
                  "cluster.routing.allocation.disk.threshold_enabled: false\n"
                  "xpack.security.enabled: false\ndiscovery.type: single-node\n"
                  "network.host: 127.0.0.1\nhttp.port: 0\ntransport.port: 0\npath.data: " +
                      directory_ / "data" + "\npath.logs: " + directory_ / "logs" + "\n");
    const std::string output = directory_ / "output";
    // Elasticsearch does not run as root. It attaches an agent to its JVM, which needs mapped IDs.
    const std::string user = geteuid() == 0 ? "unshare --map-user=1 --map-group=1 " : "";
    const std::string command =
        "exec " + user + EVENTLOG_ELASTICSEARCH "/bin/elasticsearch > " + output + " 2>&1";
    child_ = fork();
    if (child_ == 0) {
      setpgid(0, 0);  // the launcher starts a child process
      setenv("ES_JAVA_HOME", EVENTLOG_JAVA_HOME, 1);
      setenv("ES_PATH_CONF", config.c_str(), 1);
      setenv("ES_TMPDIR", (directory_ / "tmp").c_str(), 1);
      execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
      _exit(127);
    }
    REQUIRE(child_ > 0);
    std::string server_log;
    while (server_log.find("] started {") == server_log.npos &&
           waitpid(child_, nullptr, WNOHANG) == 0) {
      absl::SleepFor(absl::Milliseconds(100));
      server_log = ReadFileText(output);
    }
    INFO(server_log);
    constexpr std::string_view kAddress = "publish_address {";  // the last one is the HTTP address
    const std::size_t begin = server_log.rfind(kAddress);
    REQUIRE(begin != server_log.npos);
    const std::size_t address = begin + kAddress.size();
    url_ = "http://" + server_log.substr(address, server_log.find('}', address) - address);
  }
  ~ElasticsearchServer() {
    kill(-child_, SIGKILL);
    waitpid(child_, nullptr, 0);
  }
  ElasticsearchServer(const ElasticsearchServer&) = delete;
  ElasticsearchServer& operator=(const ElasticsearchServer&) = delete;

  const std::string& url() const { return url_; }

  nlohmann::json Call(const std::string& method, const std::string& path,
                      const std::string& body = "") const {
    const auto result = internal::HttpClient({}).Send(
        {method, url_ + path, {"Content-Type: application/json"}, body});
    REQUIRE(result.ok());
    INFO(result->body);
    CHECK(result->status < 300);
    return nlohmann::json::parse(result->body);
  }

 private:
  const TempDir directory_;
  pid_t child_ = -1;
  std::string url_;
};

}  // namespace eventlog::test
