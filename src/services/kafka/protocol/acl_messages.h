// ACL messages. Names and versions follow Kafka's protocol guide; wire.h explains the field lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka/protocol/api.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

// The resource type of an ACL. kAny is only for filters.
enum class AclResource : int8_t {
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};

// How an ACL's resource name is matched. kAny and kMatch are valid only in filters: kAny selects
// ACLs of any pattern type, and kMatch selects all ACLs that apply to the name.
enum class AclPattern : int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };

enum class AclOperation : int8_t {
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};

enum class AclPermission : int8_t { kAny = 1, kDeny = 2, kAllow = 3 };

struct Acl {
  AclResource resource_type = {};
  std::string resource_name = {};
  AclPattern pattern_type = {};
  std::string principal = {};  // "User:alice"
  std::string host = {};
  AclOperation operation = {};
  AclPermission permission_type = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(resource_type, resource_name, pattern_type, principal, host, operation,
                 permission_type);
  }
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// An unset field matches every ACL.
struct AclFilter {
  AclResource resource_type = AclResource::kAny;
  std::optional<std::string> resource_name = {};
  AclPattern pattern_type = AclPattern::kAny;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  AclOperation operation = AclOperation::kAny;
  AclPermission permission_type = AclPermission::kAny;
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(resource_type, resource_name, pattern_type, principal, host, operation,
                 permission_type);
  }
};

struct DescribeAclsRequest : AclFilter {
  static constexpr Api kApi = api::kDescribeAcls;
};

struct DescribeAclsResponse {
  struct Entry {
    std::string principal = {};
    std::string host = {};
    AclOperation operation = {};
    AclPermission permission_type = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(principal, host, operation, permission_type); }
  };
  struct Resource {
    AclResource resource_type = {};
    std::string resource_name = {};
    AclPattern pattern_type = {};
    std::vector<Entry> acls = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(resource_type, resource_name, pattern_type, acls);
    }
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message = {};
  std::vector<Resource> resources = {};
  void Fields(FieldVisitor& fields) {
    KAFKA_FIELDS(throttle_time_ms, error_code, error_message, resources);
  }
};

struct CreateAclsRequest {
  static constexpr Api kApi = api::kCreateAcls;
  std::vector<Acl> creations = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(creations); }
};

struct CreateAclsResponse {
  struct Result {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, error_message); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, results); }
};

struct DeleteAclsRequest {
  static constexpr Api kApi = api::kDeleteAcls;
  std::vector<AclFilter> filters = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(filters); }
};

struct DeleteAclsResponse {
  struct Deleted : Acl {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    void Fields(FieldVisitor& fields) {
      KAFKA_FIELDS(error_code, error_message);
      Acl::Fields(fields);
    }
  };
  struct Result {
    ErrorCode error_code = ErrorCode::kNone;
    std::optional<std::string> error_message = {};
    std::vector<Deleted> matching_acls = {};
    void Fields(FieldVisitor& fields) { KAFKA_FIELDS(error_code, error_message, matching_acls); }
  };
  int32_t throttle_time_ms = 0;
  std::vector<Result> filter_results = {};
  void Fields(FieldVisitor& fields) { KAFKA_FIELDS(throttle_time_ms, filter_results); }
};

}  // namespace eventlog::inline v1::kafka
