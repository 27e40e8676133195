#include "cli/peer_transport.h"

#include "cli/small_file.h"
#include "eventlog/status_macros.h"
#include "eventlog/tcp_transport.h"
#include "fmt/format.h"
#include "net/address.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<std::unique_ptr<Transport>> OpenPeerTransport(const ServeCommand& command,
                                                             const Peers& peers) {
  TcpTransportOptions options = {.insecure_plaintext = command.insecure_plaintext,
                                 .allow_local_users = command.allow_local_users};
  EVENTLOG_ASSIGN_OR_RETURN(const net::Address address, net::ParseAddress(peers.address));
  if (peers.ca_file.empty()) {
    if (address.is_local() || command.insecure_plaintext) return NewTcpTransport(options);
    return absl::InvalidArgumentError(
        fmt::format("other machines can reach {}, and could read the log: pass {}, "
                    "--tls-certificate and --tls-key, or --insecure-plaintext",
                    peers.listen_flag, peers.ca_flag));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::string authority, ReadSmallFile(peers.ca_file));
  const bool has_logins = !command.users_file.empty() || !command.super_users.empty();
  if (has_logins && !command.tls.ca_file.empty() &&
      ReadSmallFile(command.tls.ca_file).value_or("").contains(authority)) {
    return absl::InvalidArgumentError(
        fmt::format("{} must differ from --tls-ca, or any client could connect to {} and bypass "
                    "the ACLs",
                    peers.ca_flag, peers.listen_flag));
  }
  options.tls = command.tls;
  options.tls.ca_file = peers.ca_file;
  return NewTcpTransport(options);
}

}  // namespace eventlog::inline v1::cli
