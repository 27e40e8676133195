// The hash functions for the WebAssembly build. They use Mbed TLS instead of OpenSSL, because only
// a few source files of Mbed TLS are needed, whereas OpenSSL must be built as a whole.
#include "kafka/security/digest.h"

extern "C" {  // this header lacks its own extern "C"
#include <mbedtls/constant_time.h>
}
#include <mbedtls/md.h>
#include <mbedtls/pkcs5.h>

#include <cstddef>

#include "base/assert.h"

namespace eventlog::inline v1::kafka {
namespace {

const mbedtls_md_info_t* HashOf(Sha sha) {
  return mbedtls_md_info_from_type(sha == Sha::k512 ? MBEDTLS_MD_SHA512 : MBEDTLS_MD_SHA256);
}

const unsigned char* BytesAt(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* BytesAt(std::string* text) { return reinterpret_cast<unsigned char*>(text->data()); }

}  // namespace

std::string Digest(Sha sha, std::string_view text) {
  std::string hash(static_cast<std::size_t>(sha), '\0');
  EVENTLOG_ASSERT(mbedtls_md(HashOf(sha), BytesAt(text), text.size(), BytesAt(&hash)) == 0);
  return hash;
}

std::string Hmac(Sha sha, std::string_view key, std::string_view text) {
  std::string code(static_cast<std::size_t>(sha), '\0');
  EVENTLOG_ASSERT(mbedtls_md_hmac(HashOf(sha), BytesAt(key), key.size(), BytesAt(text), text.size(),
                                  BytesAt(&code)) == 0);
  return code;
}

std::string Pbkdf2(Sha sha, std::string_view password, std::string_view salt, int32_t iterations) {
  std::string key(static_cast<std::size_t>(sha), '\0');
  mbedtls_md_context_t context;
  mbedtls_md_init(&context);
  EVENTLOG_ASSERT(mbedtls_md_setup(&context, HashOf(sha), /*hmac=*/1) == 0);
  EVENTLOG_ASSERT(mbedtls_pkcs5_pbkdf2_hmac(&context, BytesAt(password), password.size(),
                                            BytesAt(salt), salt.size(),
                                            static_cast<unsigned>(iterations),
                                            static_cast<uint32_t>(sha), BytesAt(&key)) == 0);
  mbedtls_md_free(&context);
  return key;
}

bool IsSameSecret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && mbedtls_ct_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace eventlog::inline v1::kafka
