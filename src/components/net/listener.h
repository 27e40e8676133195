// Accepts the connections of one address.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "eventlog/tls_options.h"
#include "net/link.h"
#include "net/loop.h"

namespace eventlog::inline v1::net {

// For the loop's thread.
class Listener {
 public:
  struct Options {
    std::string host = {};  // a name: all its addresses
    uint16_t port = 0;      // 0: any that is free
    TlsOptions tls = {};
    bool clients_log_in = false;  // and need no certificate then, unless `tls` has a ca_file
  };
  // The two ends of a connection: numeric addresses.
  struct Ends {
    std::string host = {};
    std::string local_host = {};
    uint16_t local_port = 0;
  };
  using Accept = std::function<void(std::unique_ptr<Link> link, Ends ends)>;

  // FailedPrecondition: the address is taken or not one of this machine. InvalidArgument: `tls`.
  // `loop` must outlive it.
  static absl::StatusOr<std::unique_ptr<Listener>> Listen(Loop* loop, const Options& options,
                                                          Accept accept);
  // Accepts nothing more.
  virtual ~Listener() = default;

  virtual uint16_t port() const = 0;
};

}  // namespace eventlog::inline v1::net
