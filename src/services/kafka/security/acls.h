// Stores and evaluates ACLs, with the semantics of Kafka's StandardAuthorizer.
//
// Each ACL is a key with an empty value in an internal topic. The key is little-endian:
//
//   u16 version 1 | resource i8 | pattern i8 | operation i8 | permission i8 |
//   resource's name | principal | host (each: u32 length, bytes)
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/mutex.h"
#include "kafka/protocol/acl_messages.h"
#include "kafka/request/state_topic.h"

namespace eventlog::inline v1::kafka {

// name of the only resource of type CLUSTER
inline constexpr std::string_view kClusterName = "kafka-cluster";

std::string EncodeAcl(const Acl& acl);
// Decodes a stored ACL. Fails with DataLoss (kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<Acl> DecodeAcl(std::string_view bytes);

// The authenticated user and host of a client.
struct Principal {
  std::string user = {};
  std::string host = {};  // numeric IP address
};

// Thread-safe.
class Acls {
 public:
  explicit Acls(internal::Engine* engine) : state_topic_(engine, "__acls") {}

  // Loads the ACLs from the log. Errors as for StateTopic::Load.
  absl::Status Load();
  bool HasChanged() const { return state_topic_.HasChanged(); }
  // Enables authorization; without this call, everything is allowed. Call it before the first
  // request.
  void Enforce(std::set<std::string> super_users);

  // Whether some ACL allows the operation and none denies it.
  bool Allow(const Principal& who, AclOperation operation, AclResource type,
             std::string_view name) const;
  // Whether the operation is allowed on at least one resource of this type.
  bool AllowSome(const Principal& who, AclOperation operation, AclResource type) const
      EVENTLOG_LOCKS(mutex_);

  DescribeAclsResponse Describe(const DescribeAclsRequest& request) const EVENTLOG_LOCKS(mutex_);
  // Create and Delete block on disk I/O.
  CreateAclsResponse Create(const CreateAclsRequest& request);
  DeleteAclsResponse Delete(const DeleteAclsRequest& request) EVENTLOG_LOCKS(mutex_);
  // Creates the ACLs that a test has declared. Call it once, before the first request.
  void Declare(std::vector<Acl> acls);
  // Leaves only the declared ACLs, when a test resets the broker.
  void Reset();

 private:
  using Resource = std::tuple<AclResource, AclPattern, std::string>;

  // Calls `visit` with each ACL whose pattern matches the resource.
  void ForEach(AclResource type, std::string_view name,
               const std::function<void(const Acl&)>& visit) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns kNone if ACLs are enabled and the filter is valid.
  ErrorCode Check(const AclFilter& filter, std::optional<std::string>* why) const;
  std::set<Acl> Find(const AclFilter& filter) const EVENTLOG_LOCKS(mutex_);
  void DeleteAll() EVENTLOG_LOCKS(change_mutex_) EVENTLOG_LOCKS(mutex_);

  StateTopic state_topic_;
  internal::Mutex change_mutex_;  // held while writing a change; acquired before mutex_
  bool is_enforced_ = false;
  std::set<std::string> super_users_;
  CreateAclsRequest declared_;
  mutable internal::Mutex mutex_;
  std::map<Resource, std::set<Acl>> acls_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
