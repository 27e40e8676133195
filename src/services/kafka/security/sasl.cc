#include "kafka/security/sasl.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/escaping.h"
#include "eventlog/random.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::string_view kPlain = "PLAIN";
constexpr std::string_view kScramSha256 = "SCRAM-SHA-256";
constexpr std::string_view kScramSha512 = "SCRAM-SHA-512";
constexpr std::string_view kSaslMechanisms[] = {kPlain, kScramSha256, kScramSha512};

}  // namespace

Login* Sasl::LoginOf(const Exchange& exchange) {
  // The cast is safe because Service creates every session as a Login.
  return static_cast<Login*>(exchange.peer().session.get());
}

Principal Sasl::SenderOf(const Exchange& exchange) {
  const Login* const login = LoginOf(exchange);
  return {login == nullptr ? "" : login->user(), exchange.peer().host};
}

bool Sasl::IsAllowedBeforeLogin(const Api& api) {
  return api.key == api::kApiVersions.key || api.key == api::kSaslHandshake.key ||
         api.key == api::kSaslAuthenticate.key;
}

bool Sasl::IsToken(const Exchange& exchange) {
  const Login* const login = LoginOf(exchange);
  return login != nullptr && !login->has_headers_ &&
         login->trust_ == Login::Trust::kUnauthenticated;
}

void Sasl::Handshake(Exchange exchange, const SaslHandshakeRequest& request) {
  SaslHandshakeResponse response;
  Login* const login = LoginOf(exchange);
  if (login == nullptr || login->trust_ != Login::Trust::kUnauthenticated ||
      !login->mechanism_.empty()) {
    response.error_code = ErrorCode::kIllegalSaslState;
    return exchange.Answer(std::move(response));
  }
  response.mechanisms.assign(std::begin(kSaslMechanisms), std::end(kSaslMechanisms));
  if (std::find(std::begin(kSaslMechanisms), std::end(kSaslMechanisms), request.mechanism) ==
      std::end(kSaslMechanisms)) {
    response.error_code = ErrorCode::kUnsupportedSaslMechanism;
    login->trust_ = Login::Trust::kRefused;
  } else {
    login->mechanism_ = request.mechanism;
    login->has_headers_ = exchange.version() > 0;
  }
  exchange.Answer(std::move(response));
}

void Sasl::Authenticate(Exchange exchange, const SaslAuthenticateRequest& request) {
  const Login* const login = LoginOf(exchange);
  if (login == nullptr || login->trust_ != Login::Trust::kUnauthenticated ||
      login->mechanism_.empty()) {
    SaslAuthenticateResponse response;
    response.error_code = ErrorCode::kIllegalSaslState;
    response.error_message =
        "SaslAuthenticate must follow a SaslHandshake, and is invalid once authentication has "
        "ended";
    return exchange.Answer(std::move(response));
  }
  TakeToken(std::move(exchange), request.auth_bytes.bytes);
}

void Sasl::TakeToken(Exchange exchange) {
  const std::string token(exchange.frame());
  TakeToken(std::move(exchange), token);
}

void Sasl::TakeToken(Exchange exchange, const std::string& token) {
  Login* const login = LoginOf(exchange);
  if (login->mechanism_ == kPlain) return CheckPlain(std::move(exchange), token);
  Answer(std::move(exchange), StepOfScram(login, token));
}

void Sasl::CheckPlain(Exchange exchange, const std::string& token) {
  // The token is the authorization id, user name and password, separated by NUL bytes.
  const std::size_t name_at = token.find('\0') + 1;
  const std::size_t password_at = token.find('\0', name_at) + 1;
  if (name_at == 0 || password_at == 0 || token.find('\0', password_at) != std::string::npos) {
    return Answer(std::move(exchange),
                  {true, "Authentication failed: Invalid username or password"});
  }
  const std::string acts_as = token.substr(0, name_at - 1);
  std::string name = token.substr(name_at, password_at - 1 - name_at);
  const auto end = [acts_as, name](bool is_good, Exchange checked) {
    Step step;
    if (!is_good) {
      step = {true, "Authentication failed: Invalid username or password"};
    } else if (!acts_as.empty() && acts_as != name) {
      step = {true,
              "Authentication failed: Client requested an authorization id that is different from "
              "username"};
    } else {
      LoginOf(checked)->user_ = name;
      LoginOf(checked)->trust_ = Login::Trust::kTrusted;
    }
    Answer(std::move(checked), std::move(step));
  };
  auto check = [users = users_, name, password = token.substr(password_at)] {
    return users->IsPassword(name, password);
  };
  if (engine_->options().memory) return end(check(), std::move(exchange));
  // Password hashing takes milliseconds, so keep it off the loop thread.
  loop_->RunBlocking([loop = loop_, exchange = std::move(exchange), check, end]() mutable {
    loop->Post([exchange = std::move(exchange), end, is_good = check()]() mutable {
      end(is_good, std::move(exchange));
    });
  });
}

Sasl::Step Sasl::StepOfScram(Login* login, const std::string& token) const {
  const ScramMechanism mechanism =
      login->mechanism_ == kScramSha512 ? ScramMechanism::kSha512 : ScramMechanism::kSha256;
  const Step refusal = {true,
                        "Authentication failed during authentication due to invalid "
                        "credentials with SASL mechanism " +
                            login->mechanism_};
  if (!login->scram_.has_value()) {
    login->scram_.emplace(mechanism);
    const std::optional<std::string> user = login->scram_->Begin(token);
    if (!user.has_value()) return refusal;
    login->user_ = *user;
    std::string bytes(24, '\0');
    Random::System()->Fill(absl::MakeSpan(bytes));
    return {false,
            login->scram_->Challenge(users_->Find(*user, mechanism), absl::Base64Escape(bytes))};
  }
  std::optional<std::string> proof = login->scram_->Finish(token);
  if (!proof.has_value()) return refusal;
  login->trust_ = Login::Trust::kTrusted;
  return {false, *std::move(proof)};
}

void Sasl::Answer(Exchange exchange, Step step) {
  Login* const login = LoginOf(exchange);
  if (step.is_refused) login->trust_ = Login::Trust::kRefused;
  if (!login->has_headers_) {
    return step.is_refused ? exchange.Close() : exchange.Send(std::move(step.text));
  }
  SaslAuthenticateResponse response;
  if (step.is_refused) {
    response.error_code = ErrorCode::kSaslAuthenticationFailed;
    response.error_message = std::move(step.text);
  } else {
    response.auth_bytes.bytes = std::move(step.text);
  }
  exchange.Answer(std::move(response));
}

}  // namespace eventlog::inline v1::kafka
