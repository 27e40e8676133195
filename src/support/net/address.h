// Parsing and validation of user-supplied host:port addresses.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::net {

// The only host name that is treated as local. It resolves to 127.0.0.1 and often to ::1.
inline constexpr std::string_view kLocalhost = "localhost";

struct Address {
  std::string host = {};
  uint16_t port = 0;

  std::string ToString() const;  // "127.0.0.1:9092" or "[::1]:9092"
  // Whether only this machine can connect. Any host name other than localhost may resolve to a
  // public address.
  bool is_local() const;
};

// Parses the format of ToString; the host may also be a name. Fails with InvalidArgument
// (kInvalidOption).
absl::StatusOr<Address> ParseAddress(std::string_view text);
// Validates an address that is advertised to peers. Fails with InvalidArgument (kInvalidOption) if
// it has a wildcard host (0.0.0.0 or [::]) or port 0. A server can listen on such an address, but a
// peer cannot connect to it.
absl::Status CheckReachable(const Address& address);
// Fails with InvalidArgument (kInvalidOption) if other machines may reach the address and neither
// TLS nor `insecure_plaintext` is set. `what` completes the error message, and states what anyone
// on the network would be able to do.
absl::Status CheckProtected(const Address& address, const TlsOptions& tls, bool insecure_plaintext,
                            std::string_view what);

}  // namespace eventlog::inline v1::net
