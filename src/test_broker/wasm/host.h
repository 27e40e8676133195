// The functions that the broker imports from its host, which owns the sockets.
#pragma once

#include <cstdint>

// Attributes for exported and imported functions. They are empty outside WebAssembly, where this
// code is compiled only for linting.
#if defined(__wasm__)
#define EVENTLOG_EXPORT(name) __attribute__((export_name(#name)))
#define EVENTLOG_IMPORT(name) __attribute__((import_module("host"), import_name(#name)))
#else
#define EVENTLOG_EXPORT(name)
#define EVENTLOG_IMPORT(name)
#endif

namespace eventlog::inline v1::wasm {

// Sends bytes to a client. The host must copy any bytes that it cannot send immediately. If `ends`
// is true, these are the last bytes for the connection. The host must not call back into the
// module.
EVENTLOG_IMPORT(send) void Send(uint32_t connection, const char* bytes, uint32_t size, bool ends);

}  // namespace eventlog::inline v1::wasm
