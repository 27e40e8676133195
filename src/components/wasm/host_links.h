// net::Listener and net::Link where the host has the sockets.
#pragma once

#include <cstdint>
#include <string_view>

namespace eventlog::inline v1::wasm {

// Listeners get these ports, one after another.
void OfferPort(uint16_t port);
// A client has come to one of them. Returns the number of its connection.
uint32_t AcceptLink(uint16_t port);
// It has sent these bytes. None: nothing more comes.
void GiveToLink(uint32_t connection, std::string_view bytes);
// Hands what was written since the last call to the host.
void FlushLinks();

}  // namespace eventlog::inline v1::wasm
