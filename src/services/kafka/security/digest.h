// SHA-2, HMAC and PBKDF2 for authentication.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::inline v1::kafka {

// The value is the digest size in bytes.
enum class Sha : uint8_t { k256 = 32, k512 = 64 };

std::string Digest(Sha sha, std::string_view text);
std::string Hmac(Sha sha, std::string_view key, std::string_view text);
std::string Pbkdf2(Sha sha, std::string_view password, std::string_view salt, int32_t iterations);
// Compares in constant time, so that timing does not reveal where the strings differ.
bool IsSameSecret(std::string_view a, std::string_view b);

}  // namespace eventlog::inline v1::kafka
