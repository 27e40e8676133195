// Messages for authentication, credentials and quotas. Names and versions follow Kafka's protocol
// guide; wire.h explains the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

struct SaslHandshakeRequest {
  static constexpr Api kApi = api::kSaslHandshake;
  std::string mechanism = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(mechanism); }
};

struct SaslHandshakeResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<std::string> mechanisms = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, mechanisms); }
};

struct SaslAuthenticateRequest {
  static constexpr Api kApi = api::kSaslAuthenticate;
  Bytes auth_bytes = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(auth_bytes); }
};

struct SaslAuthenticateResponse {
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  Bytes auth_bytes = {};
  int64_t session_lifetime_ms = 0;  // 0: the session lasts as long as the connection
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(error_code, error_message, auth_bytes);
    if (fields.Since(1)) KAFKA_FIELDS(session_lifetime_ms);
  }
};

enum class ScramMechanism : int8_t { kSha256 = 1, kSha512 = 2 };

struct DescribeUserScramCredentialsRequest {
  static constexpr Api kApi = api::kDescribeUserScramCredentials;
  struct User {
    std::string name = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name); }
  };
  std::optional<std::vector<User>> users = {};  // null or empty: all users
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(users); }
};

struct DescribeUserScramCredentialsResponse {
  struct Credential {
    ScramMechanism mechanism = {};
    int32_t iterations = 0;
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(mechanism, iterations); }
  };
  struct Result {
    std::string user = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    std::vector<Credential> credential_infos = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(user, error_code, error_message, credential_infos);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, results);
  }
};

// Supported because Kafka's admin tools request the quotas of users whenever they request their
// credentials.
struct DescribeClientQuotasRequest {
  static constexpr Api kApi = api::kDescribeClientQuotas;
  struct Component {
    std::string entity_type = {};
    int8_t match_type = 0;
    std::optional<std::string> match = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(entity_type, match_type, match); }
  };
  std::vector<Component> components = {};
  bool strict = false;
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(components, strict); }
};

struct DescribeClientQuotasResponse {
  struct Entity {
    std::string entity_type = {};
    std::optional<std::string> entity_name = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(entity_type, entity_name); }
  };
  struct Value {
    std::string key = {};
    int64_t value = 0;  // the bit pattern of a 64-bit floating-point number
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(key, value); }
  };
  struct Entry {
    std::vector<Entity> entity = {};
    std::vector<Value> values = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(entity, values); }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<Entry> entries = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, entries);
  }
};

struct AlterUserScramCredentialsRequest {
  static constexpr Api kApi = api::kAlterUserScramCredentials;
  struct Deletion {
    std::string name = {};
    ScramMechanism mechanism = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(name, mechanism); }
  };
  struct Upsertion {
    std::string name = {};
    ScramMechanism mechanism = {};
    int32_t iterations = 0;
    Bytes salt = {};
    Bytes salted_password = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(name, mechanism, iterations, salt, salted_password);
    }
  };
  std::vector<Deletion> deletions = {};
  std::vector<Upsertion> upsertions = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(deletions, upsertions); }
};

struct AlterUserScramCredentialsResponse {
  struct Result {
    std::string user = {};
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(user, error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

}  // namespace eventlog::inline v1::kafka
