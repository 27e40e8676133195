// A link that is a socket of this process.
#pragma once

#include <asio/ip/tcp.hpp>
#include <asio/ssl/context.hpp>
#include <memory>

#include "net/link.h"

namespace eventlog::inline v1::net {

// `socket` must not block. `tls`: null for none.
std::unique_ptr<Link> MakeTcpLink(asio::ip::tcp::socket socket,
                                  std::shared_ptr<asio::ssl::context> tls);

}  // namespace eventlog::inline v1::net
