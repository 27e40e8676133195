// Adapts the static executable to the machine that it runs on. This file is linked only into it.
#include <nss.h>
#include <stdlib.h>
#include <unistd.h>

#include <initializer_list>

namespace eventlog::inline v1::cli {
namespace {

// OpenSSL would look for the trusted certificates only where Debian has them.
bool FindCertificates() {
  for (const char* const file : {"/etc/ssl/certs/ca-certificates.crt",
                                 "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): it runs before main
    if (access(file, R_OK) == 0) return setenv("SSL_CERT_FILE", file, /*replace=*/0) == 0;
  }
  return false;
}

[[maybe_unused]] const bool kHasCertificates = FindCertificates();

// Restricts host name resolution to glibc's built-in lookups. By default, glibc would load the NSS
// modules listed in /etc/nsswitch.conf, which belong to the machine's own C library and may be
// incompatible.
[[maybe_unused]] const int kHostsAreFound = __nss_configure_lookup("hosts", "files dns");

}  // namespace
}  // namespace eventlog::inline v1::cli
