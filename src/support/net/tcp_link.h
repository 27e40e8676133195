// Link implementation for a TCP socket of this process.
#pragma once

#include <memory>

#include "net/asio.h"
#include "net/link.h"

namespace eventlog::inline v1::net {

// `socket` must be non-blocking. `tls` is null for a plaintext connection.
std::unique_ptr<Link> MakeTcpLink(asio::ip::tcp::socket socket,
                                  std::shared_ptr<asio::ssl::context> tls);

}  // namespace eventlog::inline v1::net
