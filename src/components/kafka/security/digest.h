// SHA-2, and what logins make of it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::inline v1::kafka {

// The number is the bytes of a result.
enum class Sha : uint8_t { k256 = 32, k512 = 64 };

std::string Digest(Sha sha, std::string_view text);
std::string Hmac(Sha sha, std::string_view key, std::string_view text);
std::string Pbkdf2(Sha sha, std::string_view password, std::string_view salt, int32_t iterations);
// Takes equally long wherever they differ.
bool IsSameSecret(std::string_view a, std::string_view b);

}  // namespace eventlog::inline v1::kafka
