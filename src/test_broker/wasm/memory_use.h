// Measures the module's heap. WebAssembly memory never shrinks, so its size does not show how much
// of it is in use.
#pragma once

#include <cstddef>

namespace eventlog::inline v1::wasm {

// Returns the total size of the allocations that have not been freed.
std::size_t AllocatedBytes();

}  // namespace eventlog::inline v1::wasm
