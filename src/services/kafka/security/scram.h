// The server side of SCRAM (RFC 5802). The client proves that it knows the password, and the server
// that it knows a key derived from it. Neither secret is transmitted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/protocol/security_messages.h"

namespace eventlog::inline v1::kafka {

// The stored form of a password. Knowing it is not sufficient to log in.
struct ScramCredential {
  int32_t iterations = 0;
  std::string salt = {};
  std::string stored_key = {};
  std::string server_key = {};
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

// The range of allowed iteration counts, as in Kafka.
constexpr int32_t kMinScramIterations = 4096;
constexpr int32_t kMaxScramIterations = 16'384;

// Returns the key length in bytes.
std::size_t ScramKeyBytes(ScramMechanism mechanism);
// Derives the stored credential from a password. Like IsPassword, this deliberately takes
// milliseconds, to slow down password guessing.
ScramCredential MakeScramCredential(ScramMechanism mechanism, std::string_view password,
                                    std::string salt, int32_t iterations);
// Derives the credential from a salted password that the client has computed.
ScramCredential ScramCredentialFrom(ScramMechanism mechanism, std::string_view salted_password,
                                    std::string salt, int32_t iterations);
bool IsPassword(ScramMechanism mechanism, const ScramCredential& credential,
                std::string_view password);
// Derives a salt that is stable for a user name and unpredictable without `secret`.
std::string SaltFor(std::string_view secret, std::string_view user);

// One authentication attempt.
class ScramExchange {
 public:
  explicit ScramExchange(ScramMechanism mechanism) : mechanism_(mechanism) {}

  // Parses the client-first message and returns the user name, or nullopt if it is malformed.
  std::optional<std::string> Begin(std::string_view message);
  // Returns the server-first message. `nonce` must be printable and unique to this attempt.
  std::string Challenge(ScramCredential credential, std::string_view nonce);
  // Verifies the proof in the client-final message. Returns the server-final message, or nullopt if
  // the password is wrong.
  std::optional<std::string> Finish(std::string_view message) const;

 private:
  const ScramMechanism mechanism_;
  ScramCredential credential_;
  std::string client_first_;  // the client-first message without its GS2 header
  std::string nonce_;         // the client's nonce; Challenge appends the server's nonce
  std::string server_first_;
};

}  // namespace eventlog::inline v1::kafka
