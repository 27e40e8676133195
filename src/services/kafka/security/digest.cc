#include "kafka/security/digest.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstddef>

#include "base/assert.h"

namespace eventlog::inline v1::kafka {
namespace {

const EVP_MD* HashOf(Sha sha) { return sha == Sha::k512 ? EVP_sha512() : EVP_sha256(); }

const unsigned char* BytesAt(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* BytesAt(std::string* text) { return reinterpret_cast<unsigned char*>(text->data()); }

}  // namespace

std::string Digest(Sha sha, std::string_view text) {
  std::string hash(static_cast<std::size_t>(sha), '\0');
  EVENTLOG_ASSERT(
      EVP_Digest(text.data(), text.size(), BytesAt(&hash), nullptr, HashOf(sha), nullptr) == 1);
  return hash;
}

std::string Hmac(Sha sha, std::string_view key, std::string_view text) {
  std::string code(static_cast<std::size_t>(sha), '\0');
  EVENTLOG_ASSERT(HMAC(HashOf(sha), key.data(), static_cast<int>(key.size()), BytesAt(text),
                       text.size(), BytesAt(&code), nullptr) != nullptr);
  return code;
}

std::string Pbkdf2(Sha sha, std::string_view password, std::string_view salt, int32_t iterations) {
  std::string key(static_cast<std::size_t>(sha), '\0');
  EVENTLOG_ASSERT(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()),
                                    BytesAt(salt), static_cast<int>(salt.size()), iterations,
                                    HashOf(sha), static_cast<int>(key.size()), BytesAt(&key)) == 1);
  return key;
}

bool IsSameSecret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace eventlog::inline v1::kafka
