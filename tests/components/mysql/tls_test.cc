// Tests of TCP and TLS connections. The other tests use a Unix socket.
#include <memory>
#include <string>
#include <vector>

#include "components/mysql/server.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/free_port.h"
#include "support/temp_dir.h"

namespace eventlog::test {

TEST_CASE("the MariaDB source requires a valid server certificate if ca_file is set") {
  const TempDir directory;
  const TlsOptions own = Certify(directory / "own", "serverAuth,clientAuth");
  const TlsOptions other = Certify(directory / "other", "serverAuth,clientAuth");
  const int port = FreePort();
  const auto start = [port](std::vector<std::string> settings) {
    settings.insert(settings.end(), {"--skip-networking=0", "--bind-address=127.0.0.1",
                                     "--port=" + std::to_string(port)});
    auto server = std::make_unique<MariaDbServer>(settings);
    server->RunSql("CREATE USER reader; GRANT ALL ON *.* TO reader");
    return server;
  };
  const auto connects = [port](const std::string& ca_file) {
    MysqlSourceOptions options = {
        .port = static_cast<uint16_t>(port), .user = "reader", .tables = {"shop.*"}};
    options.tls.ca_file = ca_file;
    const auto source = MysqlSource(options);
    const absl::Status started = source->Start("");
    source->Stop();
    return started.ToString();
  };
  {
    const auto server =
        start({"--ssl-cert=" + own.certificate_file, "--ssl-key=" + own.private_key_file});
    CHECK(connects("") == "OK");
    CHECK(connects(own.ca_file) == "OK");
    CHECK_THAT(connects(other.ca_file), Catch::Contains("UNAVAILABLE"));
  }
  const auto server = start({"--skip-ssl"});
  CHECK(connects("") == "OK");
  CHECK_THAT(connects(own.ca_file), Catch::Contains("UNAVAILABLE"));
}

}  // namespace eventlog::test
