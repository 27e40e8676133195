// Implements net::Listener and net::Link on top of the host's sockets.
#pragma once

#include <cstdint>
#include <string_view>

namespace eventlog::inline v1::wasm {

// Registers a port on which the host is listening. Each Listener::Listen call takes the next
// registered port.
void OfferPort(uint16_t port);
// Accepts a client connection on one of the ports. Returns the connection's id.
uint32_t AcceptLink(uint16_t port);
// Passes bytes that the host has received from the client to the connection's Link. Empty `bytes`
// mean that the client has finished sending.
void DeliverToLink(uint32_t connection, std::string_view bytes);
// Passes the output written since the last call to the host.
void FlushLinks();

}  // namespace eventlog::inline v1::wasm
