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

// What the host does with a connection after the bytes that Send passes.
enum class Ending : uint32_t { kNone = 0, kShutDown = 1, kReset = 2 };

// Sends bytes to a client. The host must copy any bytes that it cannot send immediately, but may
// drop them at a TCP reset. It must not call back into the module.
EVENTLOG_IMPORT(send)
void Send(uint32_t connection, const char* bytes, uint32_t size, Ending ending);

// Closes the listening socket of a registered port, or opens it again. The host must not call back
// into the module.
EVENTLOG_IMPORT(listen) void SetListening(uint32_t port, bool listens);

}  // namespace eventlog::inline v1::wasm
