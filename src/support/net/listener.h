// Accepts connections on one address.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/tls_options.h"
#include "net/link.h"
#include "net/loop.h"

namespace eventlog::inline v1::net {

// Loop thread only.
class Listener {
 public:
  struct Options {
    std::string host = {};  // a host name listens on all its IP addresses
    uint16_t port = 0;      // 0 picks a free port
    TlsOptions tls = {};
    bool clients_log_in = false;  // if true, client certificates are needed only with a ca_file
    // If set, the host is a loopback address, and the clients of other users are strangers.
    std::optional<std::string> private_to = {};  // the argument of OwnUsers
  };
  // The numeric addresses of both ends of a connection.
  struct Ends {
    std::string host = {};
    std::string local_host = {};
    uint16_t local_port = 0;
    bool is_stranger = false;
  };
  using Accept = std::function<void(std::unique_ptr<Link> link, Ends ends)>;

  // Fails with FailedPrecondition if the address is in use or not local, and with InvalidArgument
  // if `tls` is invalid or the system cannot identify strangers. `loop` must outlive the listener.
  static absl::StatusOr<std::unique_ptr<Listener>> Listen(Loop* loop, const Options& options,
                                                          Accept accept);
  // Stops accepting connections.
  virtual ~Listener() = default;

  virtual uint16_t port() const = 0;
};

}  // namespace eventlog::inline v1::net
