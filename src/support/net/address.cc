#include "net/address.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <array>
#include <charconv>
#include <system_error>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::net {
namespace {

// Returns the 4 or 16 bytes of a numeric IP address, or an empty string for a host name.
std::string BytesOfHost(const std::string& host) {
  std::array<char, 16> bytes = {};
  if (inet_pton(AF_INET, host.c_str(), bytes.data()) == 1) return {bytes.data(), 4};
  const std::string without_zone = host.substr(0, host.find('%'));
  if (inet_pton(AF_INET6, without_zone.c_str(), bytes.data()) != 1) return "";
  return {bytes.data(), bytes.size()};
}

bool IsLoopback(const std::string& host) {
  const std::string bytes = BytesOfHost(host);
  return bytes.size() == 4 ? bytes[0] == 127 : bytes == BytesOfHost("::1");
}

}  // namespace

std::string Address::ToString() const {
  const bool is_ipv6 = host.find(':') != std::string::npos;
  return fmt::format(fmt::runtime(is_ipv6 ? "[{}]:{}" : "{}:{}"), host, port);
}

bool Address::is_local() const { return host == kLocalhost || IsLoopback(host); }

absl::StatusOr<Address> ParseAddress(std::string_view text) {
  Address address;
  const std::size_t colon = text.rfind(':');
  const std::string_view port = text.substr(colon == std::string_view::npos ? 0 : colon + 1);
  const auto parsed = std::from_chars(port.data(), port.data() + port.size(), address.port);
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const bool is_host_valid = !host.empty() && host.find_first_of("[]") == std::string_view::npos;
  if (colon == std::string_view::npos || !is_host_valid || parsed.ec != std::errc() ||
      parsed.ptr != port.data() + port.size()) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               fmt::format("invalid address '{}': expected host:port", text));
  }
  address.host = host;
  return address;
}

absl::Status CheckReachable(const Address& address) {
  const std::string bytes = BytesOfHost(address.host);
  const bool is_any = !bytes.empty() && bytes.find_first_not_of('\0') == std::string::npos;
  if (!is_any && address.port != 0) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kInvalidOption,
      fmt::format("clients cannot connect to {}: set the option advertised_address to an address "
                  "at which they can reach this machine",
                  address.ToString()));
}

absl::Status CheckProtected(const Address& address, const TlsOptions& tls, bool insecure_plaintext,
                            std::string_view what) {
  if (address.is_local() || !tls.certificate_file.empty() || insecure_plaintext) {
    return absl::OkStatus();
  }
  return internal::MakeError(
      ErrorReason::kInvalidOption,
      fmt::format("other machines may reach {}, and TLS is off: set the option tls, or set the "
                  "option insecure_plaintext to allow anyone with network access to {}",
                  address.ToString(), what));
}

}  // namespace eventlog::inline v1::net
