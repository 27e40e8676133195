// A Transport over TCP. Link eventlog::replication_tcp, which depends on Asio and OpenSSL.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "eventlog/replica.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// How connections are made. Checked by NewTcpTransport.
struct TcpTransportOptions {
  // Required for addresses that other machines can reach. Any peer with a certificate from the CA
  // in `ca_file` can be a replica or a remote client. Default: none.
  TlsOptions tls = {};
  // Allows such addresses without TLS: any client that can reach the port can read the log. Default
  // false.
  bool insecure_plaintext = false;
  // Lets every user of this machine read the log through a loopback address without TLS. Required
  // for such an address on systems other than Linux. Default false: only this process's user and
  // root can connect.
  bool allow_local_users = false;
};

// Creates a transport whose addresses are "host:port". It uses up to two threads. InvalidArgument
// (kInvalidOption: a file of `tls` is missing, password-protected or does not match the others, or
// the certificate is not valid for both serverAuth and clientAuth), ResourceExhausted (out of file
// descriptors). Transport::Serve returns InvalidArgument for an address that needs TLS or
// `allow_local_users`, or cannot be resolved, and FailedPrecondition for one that is in use.
// Transport::CheckReachable rejects 0.0.0.0, [::] and port 0 (kInvalidOption).
//
// A certificate that lists no extended key usage is valid for both.
[[nodiscard]] absl::StatusOr<std::unique_ptr<Transport>> NewTcpTransport(
    const TcpTransportOptions& options = {});

}  // namespace eventlog::inline v1
