// Large blocks of zeroed memory, without a page fault for each page.
#pragma once

#include <cstddef>

namespace eventlog::inline v1::internal {

// Returns null if the system has no memory, or no way that is faster than `new`.
char* MapPages(std::size_t bytes);
void UnmapPages(char* pages, std::size_t bytes);

}  // namespace eventlog::inline v1::internal
