// Runs SeaweedFS, which `./dev setup servers` installs, on the loopback interface.
#pragma once

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "connect/http/aws_signature.h"
#include "connect/http/http_client.h"
#include "support/catch.h"
#include "support/free_port.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::test {

// Provides the bucket "archive". The profile "admin" of credentials_file() may do everything, and
// the profile "writer" may only write.
class SeaweedfsServer {
 public:
  // Blocks until the bucket accepts objects: the master waits 10 s before it assigns a volume.
  SeaweedfsServer() {
    WriteFileText(credentials_file(),
                  "[admin]\naws_access_key_id=admin\naws_secret_access_key=secret\n"
                  "[writer]\naws_access_key_id=writer\naws_secret_access_key=secret\n");
    WriteFileText(directory_ / "s3.json", R"({"identities": [
      {"name": "admin", "actions": ["Admin", "Read", "Write", "List"],
       "credentials": [{"accessKey": "admin", "secretKey": "secret"}]},
      {"name": "writer", "actions": ["Write"],
       "credentials": [{"accessKey": "writer", "secretKey": "secret"}]}]})");
    const std::string command = Command();
    child_ = fork();
    if (child_ == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);  // a failed REQUIRE below skips the destructor
      execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
      _exit(127);
    }
    REQUIRE(child_ > 0);
    bool is_ready = false;
    for (int i = 0; i < 600 && !is_ready; ++i) {
      absl::SleepFor(absl::Milliseconds(100));
      Send("PUT", "/archive");
      is_ready = Send("PUT", "/archive/ready", "", "yes").status == 200;
    }
    INFO(ReadFileText(directory_ / "output"));
    REQUIRE(is_ready);
  }
  ~SeaweedfsServer() {
    kill(child_, SIGKILL);
    waitpid(child_, nullptr, 0);
    for (const std::string& socket : sockets_) unlink(socket.c_str());
  }
  SeaweedfsServer(const SeaweedfsServer&) = delete;
  SeaweedfsServer& operator=(const SeaweedfsServer&) = delete;

  std::string url() const { return "http://" + host_; }
  std::string credentials_file() const { return directory_ / "credentials"; }

  // The objects whose names begin with `prefix`, which must not need URL encoding.
  std::map<std::string, std::string> Objects(const std::string& prefix) const {
    const std::string list = Send("GET", "/archive/", "list-type=2&prefix=" + prefix).body;
    constexpr std::string_view kKey = "<Key>";
    std::map<std::string, std::string> objects;
    for (std::size_t at = list.find(kKey); at != list.npos; at = list.find(kKey, at)) {
      at += kKey.size();
      const std::string name = list.substr(at, list.find('<', at) - at);
      objects[name] = Send("GET", "/archive/" + name).body;
    }
    return objects;
  }

 private:
  std::string Command() {
    std::set<int> ports;
    while (ports.size() < 8) ports.insert(FreePort());
    auto port = ports.begin();
    std::string command =
        "cd " + directory_ / "." +
        " && exec " EVENTLOG_SEAWEEDFS
        " server -s3 -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1"
        " -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=8"
        " -volume.max=32 -volume.minFreeSpace=0 -s3.port.iceberg=0"
        " -s3.config=s3.json -s3.localSocket=s3.sock -filer.localSocket=filer.sock";
    for (const std::string part : {"master", "volume", "filer", "s3"}) {
      const std::string grpc_port = std::to_string(*port++);
      command += " -" + part + ".port.grpc=" + grpc_port;
      sockets_.push_back("/tmp/seaweedfs-" + part + "-grpc-" + grpc_port + ".sock");
      if (part == "s3") host_ = "127.0.0.1:" + std::to_string(*port);
      command += " -" + part + ".port=" + std::to_string(*port++);
    }
    return command + " > output 2>&1";
  }

  // Status 0: there was no response.
  internal::HttpResult Send(const std::string& method, const std::string& path,
                            const std::string& query = "", std::string_view body = {}) const {
    const internal::AwsRequest request = {.method = method,
                                          .host = host_,
                                          .path = internal::EncodeAwsPath(path),
                                          .query = query,
                                          .body = body};
    return internal::HttpClient({})
        .Send({method, url() + request.path + (query.empty() ? "" : "?" + query),
               internal::SignAwsRequest(request, {"admin", "secret"}, "us-east-1", absl::Now()),
               body})
        .value_or(internal::HttpResult());
  }

  const TempDir directory_;
  std::string host_;
  std::vector<std::string> sockets_;  // the server creates them outside its directory
  pid_t child_ = -1;
};

}  // namespace eventlog::test
