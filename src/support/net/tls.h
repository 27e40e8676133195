// Creates OpenSSL contexts. Clients must present a certificate (mutual TLS), unless they
// authenticate by other means.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "eventlog/tls_options.h"
#include "net/asio.h"

namespace eventlog::inline v1::net {

// Returns the context for a server, or null if the options have no certificate. Fails with
// InvalidArgument (kInvalidOption) if a certificate, key or CA file is missing, unreadable or
// password-protected, or if the files do not match each other. If `clients_log_in` is true, clients
// need a certificate only if `options` has a ca_file.
absl::StatusOr<std::shared_ptr<asio::ssl::context>> ServerTls(const TlsOptions& options,
                                                              bool clients_log_in);
// Returns the context for a replica's outgoing connections. A replica also accepts connections, so
// its certificate must be valid for both client and server use.
absl::StatusOr<std::shared_ptr<asio::ssl::context>> ReplicaTls(const TlsOptions& options);
// Returns the context for connecting to a third-party server, whose certificate is verified. Never
// null. Without a ca_file, the system's trusted CAs are used. A client certificate is needed only
// if the server requires one. Fails with InvalidArgument (kInvalidOption) like ServerTls.
absl::StatusOr<std::shared_ptr<asio::ssl::context>> ClientTls(const TlsOptions& options);

}  // namespace eventlog::inline v1::net
