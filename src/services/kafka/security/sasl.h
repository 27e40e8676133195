// SASL authentication: PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/engine.h"
#include "eventlog/kafka_server.h"
#include "kafka/protocol/security_messages.h"
#include "kafka/request/exchange.h"
#include "kafka/security/acls.h"
#include "kafka/security/scram.h"
#include "kafka/security/users.h"
#include "net/frame_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Whether clients must authenticate.
inline bool MustLogIn(const KafkaSecurityOptions& options) {
  return !options.passwords.empty() || !options.super_users.empty();
}

// The authentication state of one connection.
class Login final : public net::Session {
 public:
  Login() = default;
  // For a user who has logged in to another replica.
  explicit Login(std::string user) : trust_(Trust::kTrusted), user_(std::move(user)) {}

  Trust trust() const override { return trust_; }
  // The authenticated user.
  const std::string& user() const { return user_; }

 private:
  friend class Sasl;

  Trust trust_ = Trust::kUnauthenticated;
  std::string user_;
  std::string mechanism_;  // empty until the handshake
  // false for an old client that sends SASL tokens without request headers
  bool has_headers_ = true;
  std::optional<ScramExchange> scram_;  // set by the first SCRAM message
};

// Use only on the event loop thread.
class Sasl {
 public:
  Sasl(const internal::Engine* engine, const Users* users, net::Loop* loop)
      : engine_(engine), users_(users), loop_(loop) {}

  // Returns the login state of the request's connection, or null if authentication is disabled.
  static Login* LoginOf(const Exchange& exchange);
  // Returns the principal for ACL checks. The user name is empty if authentication is disabled.
  static Principal SenderOf(const Exchange& exchange);
  // Whether an unauthenticated client may send this request.
  static bool IsAllowedBeforeLogin(const Api& api);
  // Whether the frame is a raw SASL token without a header. If so, pass it to TakeToken.
  static bool IsToken(const Exchange& exchange);

  void Handshake(Exchange exchange, const SaslHandshakeRequest& request);
  void Authenticate(Exchange exchange, const SaslAuthenticateRequest& request);
  void TakeToken(Exchange exchange);

 private:
  // The server's next token, or the reason why the client is rejected.
  struct Step {
    bool is_refused = false;
    std::string text = {};
  };

  void TakeToken(Exchange exchange, const std::string& token);
  void CheckPlain(Exchange exchange, const std::string& token);
  Step StepOfScram(Login* login, const std::string& token) const;
  static void Answer(Exchange exchange, Step step);

  const internal::Engine* const engine_;
  const Users* const users_;
  net::Loop* const loop_;
};

}  // namespace eventlog::inline v1::kafka
