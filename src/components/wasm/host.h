// What the broker asks of the program around it, which has the sockets.
#pragma once

#include <cstdint>

// A function that the host calls, and one that it provides. Other processors only compile them for
// the linter.
#if defined(__wasm__)
#define EVENTLOG_EXPORT(name) __attribute__((export_name(#name)))
#define EVENTLOG_IMPORT(name) __attribute__((import_module("host"), import_name(#name)))
#else
#define EVENTLOG_EXPORT(name)
#define EVENTLOG_IMPORT(name)
#endif

namespace eventlog::inline v1::wasm {

// Sends these bytes to a client; the host keeps a copy of what has to wait. With `ends` nothing
// follows them. It must not call the module.
EVENTLOG_IMPORT(send) void Send(uint32_t connection, const char* bytes, uint32_t size, bool ends);

}  // namespace eventlog::inline v1::wasm
