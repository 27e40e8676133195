#include "kafka/security/scram.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "fmt/format.h"
#include "kafka/security/digest.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::string_view kClientKey = "Client Key";
constexpr std::string_view kServerKey = "Server Key";

Sha ShaOf(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha512 ? Sha::k512 : Sha::k256;
}

// Consumes a leading attribute "n=value", and the comma after it, if any. Returns nullopt if the
// attribute is missing or empty.
std::optional<std::string_view> TakeAttribute(char name, std::string_view* message) {
  if (message->size() < 3 || (*message)[0] != name || (*message)[1] != '=') return std::nullopt;
  const std::size_t end = std::min(message->find(','), message->size());
  const std::string_view value = message->substr(2, end - 2);
  message->remove_prefix(std::min(end + 1, message->size()));
  if (value.empty()) return std::nullopt;
  return value;
}

std::optional<std::string> NameFrom(std::string_view text) {
  const std::string name = absl::StrReplaceAll(std::string(text), {{"=2C", ","}, {"=3D", "="}});
  const std::string again = absl::StrReplaceAll(name, {{",", "=2C"}, {"=", "=3D"}});
  if (again != text) return std::nullopt;  // the name has a '=' that is not part of an escape
  return name;
}

}  // namespace

std::size_t ScramKeyBytes(ScramMechanism mechanism) {
  return static_cast<std::size_t>(ShaOf(mechanism));
}

ScramCredential ScramCredentialFrom(ScramMechanism mechanism, std::string_view salted_password,
                                    std::string salt, int32_t iterations) {
  return {iterations, std::move(salt),
          Digest(ShaOf(mechanism), Hmac(ShaOf(mechanism), salted_password, kClientKey)),
          Hmac(ShaOf(mechanism), salted_password, kServerKey)};
}

ScramCredential MakeScramCredential(ScramMechanism mechanism, std::string_view password,
                                    std::string salt, int32_t iterations) {
  const std::string salted = Pbkdf2(ShaOf(mechanism), password, salt, iterations);
  return ScramCredentialFrom(mechanism, salted, std::move(salt), iterations);
}

bool IsPassword(ScramMechanism mechanism, const ScramCredential& credential,
                std::string_view password) {
  const ScramCredential given =
      MakeScramCredential(mechanism, password, credential.salt, credential.iterations);
  return IsSameSecret(given.stored_key, credential.stored_key);
}

std::string SaltFor(std::string_view secret, std::string_view user) {
  return Hmac(Sha::k256, secret, user).substr(0, 16);
}

std::optional<std::string> ScramExchange::Begin(std::string_view message) {
  // The GS2 header: no channel binding, and an optional authorization id.
  if (!message.starts_with("n,")) return std::nullopt;
  message.remove_prefix(2);
  const std::optional<std::string_view> acts_as = TakeAttribute('a', &message);
  if (!acts_as.has_value()) {
    if (!message.starts_with(',')) return std::nullopt;
    message.remove_prefix(1);
  }
  client_first_ = message;
  const std::optional<std::string_view> name = TakeAttribute('n', &message);
  const std::optional<std::string_view> nonce = TakeAttribute('r', &message);
  if (!name.has_value() || !nonce.has_value() || acts_as.value_or(*name) != *name) {
    return std::nullopt;
  }
  nonce_ = *nonce;
  return NameFrom(*name);
}

std::string ScramExchange::Challenge(ScramCredential credential, std::string_view nonce) {
  credential_ = std::move(credential);
  nonce_ += nonce;
  server_first_ = fmt::format("r={},s={},i={}", nonce_, absl::Base64Escape(credential_.salt),
                              credential_.iterations);
  return server_first_;
}

std::optional<std::string> ScramExchange::Finish(std::string_view message) const {
  const std::size_t proof_at = message.rfind(",p=");
  if (proof_at == std::string_view::npos) return std::nullopt;
  const std::string_view without_proof = message.substr(0, proof_at);
  std::string proof;
  if (!absl::Base64Unescape(std::string(message.substr(proof_at + 3)), &proof)) return std::nullopt;
  std::string_view left = without_proof;
  if (!TakeAttribute('c', &left).has_value()) return std::nullopt;
  // Compare only the suffix: librdkafka 2.0 repeats the client nonce before the full nonce, and
  // Kafka accepts that.
  if (!TakeAttribute('r', &left).value_or("").ends_with(nonce_)) return std::nullopt;
  const std::string both = fmt::format("{},{},{}", client_first_, server_first_, without_proof);
  const std::string signature = Hmac(ShaOf(mechanism_), credential_.stored_key, both);
  if (proof.size() != signature.size()) return std::nullopt;
  for (std::size_t i = 0; i < proof.size(); ++i) {
    proof[i] = static_cast<char>(proof[i] ^ signature[i]);  // recovers the ClientKey
  }
  if (!IsSameSecret(Digest(ShaOf(mechanism_), proof), credential_.stored_key)) return std::nullopt;
  return "v=" + absl::Base64Escape(Hmac(ShaOf(mechanism_), credential_.server_key, both));
}

}  // namespace eventlog::inline v1::kafka
