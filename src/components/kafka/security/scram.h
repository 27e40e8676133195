// SCRAM (RFC 5802) on the server's side: a client proves that it knows a password, and the server
// that it knows something made from it, without either of them sending it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/protocol/security_messages.h"

namespace eventlog::inline v1::kafka {

// What the server knows of a password. Whoever reads it cannot log in with it.
struct ScramCredential {
  int32_t iterations = 0;
  std::string salt = {};
  std::string stored_key = {};
  std::string server_key = {};
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

constexpr int32_t kMinScramIterations = 4096;  // both as in Kafka
constexpr int32_t kMaxScramIterations = 16'384;

// The length of a key in bytes.
std::size_t ScramKeyBytes(ScramMechanism mechanism);
// Takes milliseconds, so that nobody can guess many passwords. So does IsPassword.
ScramCredential MakeScramCredential(ScramMechanism mechanism, std::string_view password,
                                    std::string salt, int32_t iterations);
// The same from what a client has made of a password.
ScramCredential ScramCredentialFrom(ScramMechanism mechanism, std::string_view salted_password,
                                    std::string salt, int32_t iterations);
bool IsPassword(ScramMechanism mechanism, const ScramCredential& credential,
                std::string_view password);
// Always the same salt for a name, which nobody can foresee who does not know the secret.
std::string SaltFor(std::string_view secret, std::string_view user);

// One attempt to log in.
class ScramExchange {
 public:
  explicit ScramExchange(ScramMechanism mechanism) : mechanism_(mechanism) {}

  // Reads the client's first message and returns the user's name. nullopt: it is none.
  std::optional<std::string> Begin(std::string_view message);
  // What to answer to that. `nonce`: printable, and of no other attempt.
  std::string Challenge(ScramCredential credential, std::string_view nonce);
  // Reads the client's proof and returns the server's. nullopt: the password is wrong.
  std::optional<std::string> Finish(std::string_view message) const;

 private:
  const ScramMechanism mechanism_;
  ScramCredential credential_;
  std::string client_first_;  // without its header
  std::string nonce_;         // of the client, then with that of the server
  std::string server_first_;
};

}  // namespace eventlog::inline v1::kafka
