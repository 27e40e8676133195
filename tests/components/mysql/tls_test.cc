// Tests of TCP and TLS connections. The other tests use a Unix socket.
#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "components/mysql/server.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/free_port.h"
#include "support/log_files.h"
#include "support/skip.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

// Moves this thread into a new network namespace, which has two addresses that are not loopback.
class PrivateNetwork {
 public:
  static constexpr char kAddress[] = "192.0.2.1";
  static constexpr char kOtherAddress[] = "192.0.2.2";

  PrivateNetwork() = default;
  ~PrivateNetwork() {
    if (is_entered_) CHECK(setns(original_, CLONE_NEWNET) == 0);
    close(original_);
  }
  PrivateNetwork(const PrivateNetwork&) = delete;
  PrivateNetwork& operator=(const PrivateNetwork&) = delete;

  bool Enter() {
    is_entered_ = unshare(CLONE_NEWNET) == 0;
    const std::string command = std::string("ip link set lo up && ip address add ") + kAddress +
                                " dev lo && ip address add " + kOtherAddress + " dev lo";
    return is_entered_ && std::system(command.c_str()) == 0;
  }

 private:
  const int original_ = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
  bool is_entered_ = false;
};

// A server that listens on `address`, and has a user with a password.
class TcpServer {
 public:
  // Offers TLS if `tls` has a certificate, and then requires it.
  TcpServer(const Flavor& flavor, const std::string& address, const TlsOptions& tls) {
    std::vector<std::string> settings = {"--skip-networking=0", "--skip-name-resolve",
                                         "--bind-address=" + address,
                                         "--port=" + std::to_string(port_)};
    const bool has_tls = !tls.certificate_file.empty();
    if (has_tls) {
      settings.push_back("--ssl-cert=" + tls.certificate_file);
      settings.push_back("--ssl-key=" + tls.private_key_file);
    } else {
      settings.emplace_back(flavor.is_mariadb() ? "--skip-ssl" : "--tls-version=");
    }
    server_ = std::make_unique<SqlServer>(flavor, settings);
    server_->Execute(std::string("CREATE USER reader IDENTIFIED BY 'word' ") +
                     (has_tls ? "REQUIRE SSL" : "") + "; GRANT ALL ON *.* TO reader");
    WriteFileText(server_->path("password"), "word");
  }

  std::string Connect(const std::string& host, const std::string& ca_file = "",
                      bool insecure_plaintext = false) const {
    const auto source = MysqlSource({.host = host,
                                     .port = static_cast<uint16_t>(port_),
                                     .user = "reader",
                                     .password_file = server_->path("password"),
                                     .tls = {.ca_file = ca_file},
                                     .tables = {"shop.*"},
                                     .insecure_plaintext = insecure_plaintext});
    const absl::Status started = source->Start("");
    source->Stop();
    return started.ToString();
  }

 private:
  const int port_ = FreePort();
  std::unique_ptr<SqlServer> server_;
};

constexpr char kTlsRemedy[] = "set tls_ca to its authority, or set insecure_plaintext";

}  // namespace

TEST_CASE("on loopback, the MySQL source uses TLS if it is offered, and requires it with ca_file") {
  FOR_EACH_FLAVOR();
  const TempDir directory;
  const TlsOptions own = Certify(directory / "own", "serverAuth,clientAuth");
  const TlsOptions other = Certify(directory / "other", "serverAuth,clientAuth");
  const std::string host = "127.0.0.1";
  {
    const TcpServer server(flavor, host, own);
    CHECK(server.Connect(host) == "OK");
    CHECK(server.Connect(host, own.ca_file) == "OK");
    CHECK_THAT(server.Connect(host, other.ca_file), Catch::Contains(kTlsRemedy));
    CHECK_THAT(server.Connect(host, "", /*insecure_plaintext=*/true),
               Catch::Contains("Access denied"));
  }
  const TcpServer server(flavor, host, {});
  CHECK(server.Connect(host) == "OK");
  CHECK_THAT(server.Connect(host, own.ca_file), Catch::Contains(kTlsRemedy));
}

TEST_CASE("a remote MySQL server needs a trusted certificate, unless insecure_plaintext is set") {
  FOR_EACH_FLAVOR();
  PrivateNetwork network;
  if (!network.Enter()) return Skip("cannot create a network namespace");
  const TempDir directory;
  const std::string host = PrivateNetwork::kAddress;
  const TlsOptions own = Certify(directory / "own", "serverAuth,clientAuth", "-nodes", host);
  {
    const TcpServer server(flavor, "0.0.0.0", own);
    CHECK_THAT(server.Connect(host), Catch::Contains(kTlsRemedy));
    CHECK(server.Connect(host, own.ca_file) == "OK");
    setenv("SSL_CERT_FILE", own.ca_file.c_str(), 1);  // OpenSSL's override for the system's CAs
    CHECK(server.Connect(host) == "OK");
    CHECK_THAT(server.Connect(PrivateNetwork::kOtherAddress), Catch::Contains(kTlsRemedy));
    unsetenv("SSL_CERT_FILE");
  }
  const TcpServer server(flavor, host, {});
  CHECK_THAT(server.Connect(host), Catch::Contains(kTlsRemedy));
  CHECK(server.Connect(host, "", /*insecure_plaintext=*/true) == "OK");
}

}  // namespace eventlog::test
