// A Kafka server that requires authentication, and its clients.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "components/kafka/client.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "kafka/protocol/acl_messages.h"
#include "kafka/protocol/security_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {

inline constexpr char kAdmin[] = "admin";

// A server with the super user `admin`, and the user `alice`, who is subject to ACLs.
struct SecureServer {
  explicit SecureServer(LogOptions options = {.memory = true})
      : log(*Log::Open(std::move(options))) {
    const KafkaSecurityOptions security = {
        .passwords = {{kAdmin, "a-secret"}, {"alice", "alice's"}}, .super_users = {kAdmin}};
    server = *KafkaServer::Start(log, {.security = security});
  }
  Log log;
  KafkaServer server;
};

inline SaslAuthenticateResponse SendToken(Client* client, const std::string& token) {
  return client->Call<SaslAuthenticateResponse>(SaslAuthenticateRequest{{token}}, 2);
}

inline SaslAuthenticateResponse LogIn(Client* client, const std::string& user,
                                      const std::string& password) {
  CHECK(client->Call<SaslHandshakeResponse>(SaslHandshakeRequest{"PLAIN"}, 1).error_code ==
        ErrorCode::kNone);
  return SendToken(client, std::string(1, '\0') + user + std::string(1, '\0') + password);
}

inline std::unique_ptr<Client> ClientOf(const SecureServer& secure, const std::string& user,
                                        const std::string& password) {
  auto client = std::make_unique<Client>(secure.server.address());
  REQUIRE(LogIn(client.get(), user, password).error_code == ErrorCode::kNone);
  return client;
}

inline void Allow(Client* admin, AclResource type, const std::string& name, AclOperation operation,
                  AclPermission permission = AclPermission::kAllow) {
  const Acl acl = {type, name, AclPattern::kLiteral, "User:alice", "*", operation, permission};
  const auto response = admin->Call<CreateAclsResponse>(CreateAclsRequest{{acl}}, 3);
  REQUIRE(response.results.size() == 1);
  REQUIRE(response.results[0].error_code == ErrorCode::kNone);
}

}  // namespace eventlog::kafka
