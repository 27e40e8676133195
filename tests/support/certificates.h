// Certificates for TLS tests, generated with the openssl command.
#pragma once

#include <cstdlib>
#include <string>

#include "eventlog/tls_options.h"
#include "support/catch.h"

namespace eventlog::test {

// Generates a self-signed certificate for `address`. `purposes` is its extended key usage, such as
// "serverAuth,clientAuth". `lock` has the openssl options for encrypting its key. `path` is the
// prefix of the file names.
inline TlsOptions Certify(const std::string& path, const std::string& purposes,
                          const std::string& lock = "-nodes",
                          const std::string& address = "127.0.0.1") {
  const std::string command =
      "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -days 2 -subj /CN=a "
      "-addext subjectAltName=IP:" +
      address + " -addext extendedKeyUsage=" + purposes + " " + lock + " -keyout '" + path +
      ".key' -out '" + path + ".pem' 2>/dev/null";
  REQUIRE(std::system(command.c_str()) == 0);
  return {.certificate_file = path + ".pem",
          .private_key_file = path + ".key",
          .ca_file = path + ".pem"};
}

}  // namespace eventlog::test
