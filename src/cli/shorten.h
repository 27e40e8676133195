// Shortens names to fit terminal columns.
#pragma once

#include <cstddef>
#include <string>

namespace eventlog::inline v1::cli {

// Returns `name`, or an abbreviation such as "orders.eu...created.v2" if it is wider than
// `columns`. Both ends are kept, because long names often share a prefix or a suffix. `name` must
// be UTF-8 without control characters.
std::string Shorten(const std::string& name, std::size_t columns);

}  // namespace eventlog::inline v1::cli
