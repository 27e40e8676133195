// Includes the system's Catch2, version 2 (Debian 12) or 3. Tests use the names of version 2.
#pragma once

#if __has_include(<catch2/catch_all.hpp>)
#include <catch2/catch_all.hpp>

namespace Catch {

using Matchers::EndsWith;
using Matchers::StartsWith;

inline auto Contains(const std::string& text, CaseSensitive letters = CaseSensitive::Yes) {
  return Matchers::ContainsSubstring(text, letters);
}

}  // namespace Catch
#else
#include <catch2/catch.hpp>
#endif
