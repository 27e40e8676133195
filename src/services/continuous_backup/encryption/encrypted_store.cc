// An object has a header with a random salt, and two parts that are encrypted separately: the first
// kFirstPartBytes, and the rest. The header of a point can thus be read and authenticated alone.
//
// An encrypted object has a header of 64 bytes with the magic `ELEN`, version 1 and seed 0. The
// header's fields are a random salt (32 bytes) and a key check (16 bytes). HKDF-SHA256 is applied
// to the line of text in the `--key-file`, with that salt and the info string `eventlog backup 1`.
// Its output is the object's AES-256-GCM key, followed by the key check. The plaintext is split
// into two sections after its first 512 bytes. Each section is encrypted separately and followed by
// its 16-byte tag. The first byte of the nonce is the section's number, 0 or 1, and the other 11
// bytes are zero. The object's name is the associated data.
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/error.h"
#include "base/validation_errors.h"
#include "continuous_backup/object_format.h"
#include "eventlog/object_store.h"
#include "fmt/format.h"
#include "io/secret_file.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

constexpr std::size_t kMinKeyCharacters = 32;
constexpr std::size_t kSaltBytes = 32;
constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kKeyCheckBytes = 16;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kFirstPartBytes = kMaxHeaderBytes;
constexpr std::size_t kOverheadBytes = kEncryptedFormat.header_bytes + 2 * kTagBytes;

const unsigned char* Unsigned(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* Unsigned(char* bytes) { return reinterpret_cast<unsigned char*>(bytes); }
int SizeOf(std::string_view bytes) { return static_cast<int>(bytes.size()); }

absl::Status OpenSslError() { return absl::InternalError("a call of OpenSSL has failed"); }

// Returns the object's key, followed by the value that identifies `secret`.
absl::StatusOr<std::string> DeriveKey(std::string_view secret, std::string_view salt) {
  constexpr std::string_view kInfo = "eventlog backup 1";
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
      EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr), &EVP_PKEY_CTX_free);
  std::string derived(kKeyBytes + kKeyCheckBytes, '\0');
  std::size_t size = derived.size();
  if (context == nullptr || EVP_PKEY_derive_init(context.get()) != 1 ||
      EVP_PKEY_CTX_set_hkdf_md(context.get(), EVP_sha256()) != 1 ||
      EVP_PKEY_CTX_set1_hkdf_salt(context.get(), Unsigned(salt), SizeOf(salt)) != 1 ||
      EVP_PKEY_CTX_set1_hkdf_key(context.get(), Unsigned(secret), SizeOf(secret)) != 1 ||
      EVP_PKEY_CTX_add1_hkdf_info(context.get(), Unsigned(kInfo), SizeOf(kInfo)) != 1 ||
      EVP_PKEY_derive(context.get(), Unsigned(derived.data()), &size) != 1) {
    return OpenSslError();
  }
  return derived;
}

// Encrypts or decrypts the parts of one object. Each key is used for one object only, so a part's
// number serves as its nonce. The object's name is authenticated too.
class ObjectCipher {
 public:
  ObjectCipher(std::string_view key, std::string_view name) : key_(key), name_(name) {}

  // Appends the ciphertext and its tag.
  bool Encrypt(unsigned char part, std::string_view plain, std::string* to) {
    std::array<char, kTagBytes> tag = {};
    const bool is_done = Run(/*encrypts=*/true, part, plain, to) && Finish() &&
                         Tag(EVP_CTRL_GCM_GET_TAG, tag.data());
    to->append(tag.data(), tag.size());
    return is_done;
  }
  // Appends the plaintext. Returns false if `sealed` is not authentic.
  bool Decrypt(unsigned char part, std::string_view sealed, std::string* to) {
    const std::size_t size = sealed.size() - kTagBytes;
    std::string tag(sealed.substr(size));
    return Run(/*encrypts=*/false, part, sealed.substr(0, size), to) &&
           Tag(EVP_CTRL_GCM_SET_TAG, tag.data()) && Finish();
  }

 private:
  bool Run(bool encrypts, unsigned char part, std::string_view from, std::string* to) {
    const std::array<unsigned char, 12> nonce = {part};
    const std::size_t at = to->size();
    to->resize(at + from.size());
    int size = 0;
    return context_ != nullptr &&
           EVP_CipherInit_ex(context_.get(), EVP_aes_256_gcm(), nullptr, Unsigned(key_),
                             nonce.data(), encrypts ? 1 : 0) == 1 &&
           EVP_CipherUpdate(context_.get(), nullptr, &size, Unsigned(name_), SizeOf(name_)) == 1 &&
           (from.empty() || EVP_CipherUpdate(context_.get(), Unsigned(to->data() + at), &size,
                                             Unsigned(from), SizeOf(from)) == 1);
  }
  bool Finish() {
    std::array<unsigned char, EVP_MAX_BLOCK_LENGTH> unused = {};
    int size = 0;
    return EVP_CipherFinal_ex(context_.get(), unused.data(), &size) == 1;
  }
  bool Tag(int control, char* tag) {
    return EVP_CIPHER_CTX_ctrl(context_.get(), control, kTagBytes, tag) == 1;
  }

  const std::string_view key_;
  const std::string_view name_;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context_{
      EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free};
};

class EncryptingStore final : public ObjectStore {
 public:
  EncryptingStore(std::shared_ptr<ObjectStore> store, std::string secret)
      : store_(std::move(store)), secret_(std::move(secret)) {}

  std::string location() const override { return store_->location(); }

  absl::Status PutIfAbsent(const std::string& name, std::string_view bytes) override {
    std::string sealed(kEncryptedFormat.header_bytes, '\0');
    sealed.reserve(bytes.size() + kOverheadBytes);
    if (RAND_bytes(Unsigned(sealed.data() + kPreambleBytes), kSaltBytes) != 1)
      return OpenSslError();
    EVENTLOG_ASSIGN_OR_RETURN(const std::string key,
                              DeriveKey(secret_, sealed.substr(kPreambleBytes, kSaltBytes)));
    sealed.replace(kPreambleBytes + kSaltBytes, kKeyCheckBytes, key, kKeyBytes);
    FinishHeader(sealed.data(), kEncryptedFormat, /*seed=*/0);
    ObjectCipher cipher(key, name);
    const std::size_t first = std::min(bytes.size(), kFirstPartBytes);
    if (!cipher.Encrypt(0, bytes.substr(0, first), &sealed) ||
        !cipher.Encrypt(1, bytes.substr(first), &sealed)) {
      return OpenSslError();
    }
    return store_->PutIfAbsent(name, sealed);
  }

  absl::StatusOr<std::string> Get(const std::string& name, int64_t max_bytes) override {
    const bool needs_rest = std::cmp_greater(max_bytes, kFirstPartBytes);
    EVENTLOG_ASSIGN_OR_RETURN(
        const std::string sealed,
        store_->Get(name,
                    needs_rest ? kMaxObjectBytes : int64_t{kFirstPartBytes + kOverheadBytes}));
    auto bytes = Decrypt(name, sealed, needs_rest);
    if (!bytes.ok()) return Annotate(bytes.status(), location() + "/" + name);
    bytes->resize(std::min(bytes->size(), static_cast<std::size_t>(max_bytes)));
    return bytes;
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder, const std::string& after,
                                                int64_t limit) override {
    return store_->List(folder, after, limit);
  }
  absl::StatusOr<std::vector<ListedObject>> ListWithSizes(const std::string& folder,
                                                          const std::string& after,
                                                          int64_t limit) override {
    EVENTLOG_ASSIGN_OR_RETURN(auto objects, store_->ListWithSizes(folder, after, limit));
    for (ListedObject& object : objects) {
      if (object.bytes > 0)
        object.bytes = std::max<int64_t>(object.bytes - int64_t{kOverheadBytes}, 0);
    }
    return objects;
  }
  absl::Status Delete(const std::string& name) override { return store_->Delete(name); }
  void Interrupt() override { store_->Interrupt(); }

 private:
  absl::StatusOr<std::string> Decrypt(const std::string& name, std::string_view sealed,
                                      bool needs_rest) const {
    if (DecodePointHeader(sealed).ok()) {
      return absl::FailedPreconditionError(
          "the store is not encrypted; omit the key, or back up to a new location");
    }
    EVENTLOG_RETURN_IF_ERROR(CheckHeader(sealed, kEncryptedFormat, /*seed=*/0));
    if (sealed.size() < kOverheadBytes) return Corrupt(kEncryptedFormat.name, "it is truncated");
    EVENTLOG_ASSIGN_OR_RETURN(const std::string key,
                              DeriveKey(secret_, sealed.substr(kPreambleBytes, kSaltBytes)));
    if (sealed.substr(kPreambleBytes + kSaltBytes, kKeyCheckBytes) != key.substr(kKeyBytes)) {
      return absl::FailedPreconditionError("wrong key: the store was encrypted with another one");
    }
    const std::size_t first = std::min(sealed.size() - kOverheadBytes, kFirstPartBytes) + kTagBytes;
    sealed.remove_prefix(kEncryptedFormat.header_bytes);
    ObjectCipher cipher(key, name);
    std::string bytes;
    if (cipher.Decrypt(0, sealed.substr(0, first), &bytes) &&
        (!needs_rest || cipher.Decrypt(1, sealed.substr(first), &bytes))) {
      return bytes;
    }
    return Corrupt(kEncryptedFormat.name, "it was modified, truncated or renamed");
  }

  const std::shared_ptr<ObjectStore> store_;
  const std::string secret_;
};

}  // namespace
}  // namespace internal

absl::StatusOr<std::shared_ptr<ObjectStore>> EncryptedStore(std::shared_ptr<ObjectStore> store,
                                                            const std::string& key_file) {
  absl::StatusOr<std::string> secret = internal::ReadSecret(key_file);
  internal::ValidationErrors errors;
  errors.Require(store != nullptr, "store must not be null");
  errors.Require(secret.ok(), std::string(secret.status().message()));
  errors.Require(!secret.ok() || secret->size() >= internal::kMinKeyCharacters,
                 fmt::format("{} must have at least {} random characters; create a key with "
                             "`openssl rand -hex 32`",
                             key_file, internal::kMinKeyCharacters));
  EVENTLOG_RETURN_IF_ERROR(errors.Check("cannot use the key"));
  return std::make_shared<internal::EncryptingStore>(std::move(store), *std::move(secret));
}

}  // namespace eventlog::inline v1
