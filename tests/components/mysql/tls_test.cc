// Tests of TCP and TLS connections. The other tests use a Unix socket.
#include <memory>
#include <string>
#include <vector>

#include "components/mysql/server.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/certificates.h"
#include "support/free_port.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::test {

TEST_CASE("the MySQL source uses TLS if it is offered, and requires it if ca_file is set") {
  FOR_EACH_FLAVOR();
  const TempDir directory;
  const TlsOptions own = Certify(directory / "own", "serverAuth,clientAuth");
  const TlsOptions other = Certify(directory / "other", "serverAuth,clientAuth");
  WriteFileText(directory / "password", "word");
  const int port = FreePort();
  const auto start = [&](std::vector<std::string> settings, const std::string& condition) {
    settings.insert(settings.end(), {"--skip-networking=0", "--bind-address=127.0.0.1",
                                     "--port=" + std::to_string(port)});
    auto server = std::make_unique<SqlServer>(flavor, settings);
    server->Execute("CREATE USER reader IDENTIFIED BY 'word' " + condition +
                    "; GRANT ALL ON *.* TO reader");
    return server;
  };
  const auto connects = [&](const std::string& ca_file, bool insecure_plaintext = false) {
    const auto source = MysqlSource({.port = static_cast<uint16_t>(port),
                                     .user = "reader",
                                     .password_file = directory / "password",
                                     .tls = {.ca_file = ca_file},
                                     .tables = {"shop.*"},
                                     .insecure_plaintext = insecure_plaintext});
    const absl::Status started = source->Start("");
    source->Stop();
    return started.ToString();
  };
  {
    const auto server = start(
        {"--ssl-cert=" + own.certificate_file, "--ssl-key=" + own.private_key_file}, "REQUIRE SSL");
    // libmariadb 3.4 rejects an unknown certificate that a local server has not made itself.
    CHECK_THAT(connects(""), Catch::Equals("OK") || Catch::Contains("set tls_ca"));
    CHECK(connects(own.ca_file) == "OK");
    CHECK_THAT(connects(other.ca_file), Catch::Contains("UNAVAILABLE"));
    CHECK_THAT(connects("", /*insecure_plaintext=*/true), Catch::Contains("Access denied"));
  }
  const auto server = start({flavor.is_mariadb() ? "--skip-ssl" : "--tls-version="}, "");
  CHECK(connects("") == "OK");
  CHECK_THAT(connects(own.ca_file), Catch::Contains("UNAVAILABLE"));
}

}  // namespace eventlog::test
