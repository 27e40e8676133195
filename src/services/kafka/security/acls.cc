#include "kafka/security/acls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "format/preamble.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr uint16_t kAclVersion = 1;
constexpr char kAcl[] = "ACL";
constexpr std::string_view kWildcard = "*";
constexpr std::string_view kAnyUser = "User:*";
constexpr std::string_view kNoAcls = "No Authorizer is configured.";

// Whether `value` is in the inclusive range from `first` to `last`.
template <typename Enum>
bool IsBetween(Enum first, Enum value, Enum last) {
  return first <= value && value <= last;
}

// Returns why the ACL is invalid, or an empty string if it is valid.
std::string ValidateAcl(const Acl& acl) {
  if (!IsBetween(AclResource::kTopic, acl.resource_type, AclResource::kUser)) {
    return "Invalid resource type";
  }
  if (!IsBetween(AclPattern::kLiteral, acl.pattern_type, AclPattern::kPrefixed)) {
    return "Invalid pattern type";
  }
  if (!IsBetween(AclOperation::kAll, acl.operation, AclOperation::kTwoPhaseCommit)) {
    return "Invalid operation";
  }
  if (!IsBetween(AclPermission::kDeny, acl.permission_type, AclPermission::kAllow)) {
    return "Invalid permission type";
  }
  if (acl.resource_name.empty()) return "Invalid empty resource name";
  if (acl.resource_type == AclResource::kCluster && acl.resource_name != kClusterName) {
    return "The only valid name for the CLUSTER resource is kafka-cluster";
  }
  const std::size_t colon = acl.principal.find(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == acl.principal.size()) {
    return "expected a string in format principalType:principalName but got " + acl.principal;
  }
  return "";
}

bool AppliesTo(const Acl& acl, const Principal& who) {
  return (acl.principal == kAnyUser || acl.principal == "User:" + who.user) &&
         (acl.host == kWildcard || acl.host == who.host);
}

// Permission to read or modify a resource implies permission to describe it.
bool Implies(AclOperation allowed, AclOperation wanted) {
  if (allowed == wanted || allowed == AclOperation::kAll) return true;
  if (wanted == AclOperation::kDescribeConfigs) return allowed == AclOperation::kAlterConfigs;
  return wanted == AclOperation::kDescribe &&
         (allowed == AclOperation::kRead || allowed == AclOperation::kWrite ||
          allowed == AclOperation::kDelete || allowed == AclOperation::kAlter);
}

bool Denies(const Acl& acl, AclOperation wanted) {
  return acl.permission_type == AclPermission::kDeny &&
         (acl.operation == wanted || acl.operation == AclOperation::kAll);
}

// Whether the ACL's pattern matches the resource name.
bool HasName(const Acl& acl, std::string_view name) {
  if (acl.pattern_type == AclPattern::kPrefixed) return name.starts_with(acl.resource_name);
  return acl.resource_name == name || acl.resource_name == kWildcard;
}

bool Fits(const AclFilter& filter, const Acl& acl) {
  const auto fits = [](const auto& wanted, const auto& value) {
    return !wanted.has_value() || *wanted == value;
  };
  const bool by_name = filter.pattern_type == AclPattern::kMatch && filter.resource_name.has_value()
                           ? HasName(acl, *filter.resource_name)
                           : fits(filter.resource_name, acl.resource_name);
  return by_name &&
         (filter.resource_type == AclResource::kAny || filter.resource_type == acl.resource_type) &&
         (filter.pattern_type <= AclPattern::kMatch || filter.pattern_type == acl.pattern_type) &&
         fits(filter.principal, acl.principal) && fits(filter.host, acl.host) &&
         (filter.operation == AclOperation::kAny || filter.operation == acl.operation) &&
         (filter.permission_type == AclPermission::kAny ||
          filter.permission_type == acl.permission_type);
}

bool IsGood(const AclFilter& filter) {
  return IsBetween(AclResource::kAny, filter.resource_type, AclResource::kUser) &&
         IsBetween(AclPattern::kAny, filter.pattern_type, AclPattern::kPrefixed) &&
         IsBetween(AclOperation::kAny, filter.operation, AclOperation::kTwoPhaseCommit) &&
         IsBetween(AclPermission::kAny, filter.permission_type, AclPermission::kAllow);
}

template <typename AclsByResource>
void VisitPattern(const AclsByResource& acls, AclResource type, AclPattern pattern,
                  std::string_view name, const std::function<void(const Acl&)>& visit) {
  const auto found = acls.find({type, pattern, std::string(name)});
  if (found != acls.end()) std::for_each(found->second.begin(), found->second.end(), visit);
}

}  // namespace

std::string EncodeAcl(const Acl& acl) {
  std::string bytes;
  internal::AppendLe(&bytes, kAclVersion);
  internal::AppendLe(&bytes, static_cast<int8_t>(acl.resource_type));
  internal::AppendLe(&bytes, static_cast<int8_t>(acl.pattern_type));
  internal::AppendLe(&bytes, static_cast<int8_t>(acl.operation));
  internal::AppendLe(&bytes, static_cast<int8_t>(acl.permission_type));
  internal::AppendString(&bytes, acl.resource_name);
  internal::AppendString(&bytes, acl.principal);
  internal::AppendString(&bytes, acl.host);
  return bytes;
}

absl::StatusOr<Acl> DecodeAcl(std::string_view bytes) {
  internal::ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(internal::ReadVersion(&reader, kAcl, kAclVersion));
  Acl acl;
  acl.resource_type = static_cast<AclResource>(reader.Read<int8_t>());
  acl.pattern_type = static_cast<AclPattern>(reader.Read<int8_t>());
  acl.operation = static_cast<AclOperation>(reader.Read<int8_t>());
  acl.permission_type = static_cast<AclPermission>(reader.Read<int8_t>());
  acl.resource_name = reader.ReadString();
  acl.principal = reader.ReadString();
  acl.host = reader.ReadString();
  if (!reader.ok() || reader.remaining() != 0) {
    return internal::Corrupt(kAcl, "the stored record is truncated or has trailing bytes");
  }
  if (const std::string why = ValidateAcl(acl); !why.empty()) return internal::Corrupt(kAcl, why);
  return acl;
}

absl::Status Acls::Load() {
  std::map<Resource, std::set<Acl>> acls;
  const auto note = [&](std::string_view key, std::string_view /*value*/) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(const Acl acl, DecodeAcl(key));
    acls[{acl.resource_type, acl.pattern_type, acl.resource_name}].insert(acl);
    return absl::OkStatus();
  };
  internal::MutexLock changing(&change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(state_topic_.Load(note));
  internal::MutexLock lock(&mutex_);
  acls_ = std::move(acls);
  return absl::OkStatus();
}

void Acls::Declare(std::vector<Acl> acls) {
  declared_.creations = std::move(acls);
  Create(declared_);
}

void Acls::Reset() EVENTLOG_LOCKS(change_mutex_) EVENTLOG_LOCKS(mutex_) {
  DeleteAll();
  Create(declared_);
}

void Acls::DeleteAll() {
  internal::MutexLock changing(&change_mutex_);
  std::map<Resource, std::set<Acl>> forgotten;
  {
    internal::MutexLock lock(&mutex_);
    forgotten.swap(acls_);
  }
  for (const auto& [resource, acls] : forgotten) {
    for (const Acl& acl : acls) state_topic_.Remove(EncodeAcl(acl)).IgnoreError();
  }
}

void Acls::Enforce(std::set<std::string> super_users) {
  is_enforced_ = true;
  super_users_ = std::move(super_users);
}

void Acls::ForEach(AclResource type, std::string_view name,
                   const std::function<void(const Acl&)>& visit) const {
  VisitPattern(acls_, type, AclPattern::kLiteral, kWildcard, visit);
  if (name != kWildcard) VisitPattern(acls_, type, AclPattern::kLiteral, name, visit);
  // Find all PREFIXED patterns that match the name, longest first. Each step looks up the last
  // pattern that sorts at or before `left`. If that pattern is not a prefix of `left`, no remaining
  // match can be longer than their common prefix, so `left` is shortened to that.
  for (std::string_view left = name; !left.empty();) {
    const auto above = acls_.upper_bound({type, AclPattern::kPrefixed, std::string(left)});
    if (above == acls_.begin()) return;
    const auto& [resource, acls] = *std::prev(above);
    const auto& [of_type, pattern, prefix] = resource;
    if (of_type != type || pattern != AclPattern::kPrefixed) return;
    const auto common = static_cast<std::size_t>(
        std::mismatch(prefix.begin(), prefix.end(), left.begin(), left.end()).first -
        prefix.begin());
    const bool fits = common == prefix.size();
    if (fits) std::for_each(acls.begin(), acls.end(), visit);
    left = left.substr(0, fits ? common - 1 : common);
  }
}

bool Acls::Allow(const Principal& who, AclOperation operation, AclResource type,
                 std::string_view name) const {
  if (!is_enforced_ || super_users_.contains(who.user)) return true;
  bool is_allowed = false;
  bool is_denied = false;
  internal::MutexLock lock(&mutex_);
  ForEach(type, name, [&](const Acl& acl) {
    if (!AppliesTo(acl, who)) return;
    is_denied = is_denied || Denies(acl, operation);
    is_allowed = is_allowed || (acl.permission_type == AclPermission::kAllow &&
                                Implies(acl.operation, operation));
  });
  return is_allowed && !is_denied;
}

bool Acls::AllowSome(const Principal& who, AclOperation operation, AclResource type) const {
  if (!is_enforced_ || super_users_.contains(who.user)) return true;
  AclFilter filter;
  filter.resource_type = type;
  filter.permission_type = AclPermission::kAllow;
  const std::set<Acl> allowed = Find(filter);
  return std::any_of(allowed.begin(), allowed.end(), [&](const Acl& acl) {
    return AppliesTo(acl, who) && Implies(acl.operation, operation) &&
           Allow(who, operation, type, acl.resource_name);
  });
}

std::set<Acl> Acls::Find(const AclFilter& filter) const {
  std::set<Acl> found;
  internal::MutexLock lock(&mutex_);
  for (const auto& [resource, acls] : acls_) {
    std::copy_if(acls.begin(), acls.end(), std::inserter(found, found.end()),
                 [&](const Acl& acl) { return Fits(filter, acl); });
  }
  return found;
}

ErrorCode Acls::Check(const AclFilter& filter, std::optional<std::string>* why) const {
  if (is_enforced_ && IsGood(filter)) return ErrorCode::kNone;
  *why = is_enforced_ ? "The filter has unknown elements" : std::string(kNoAcls);
  return is_enforced_ ? ErrorCode::kInvalidRequest : ErrorCode::kSecurityDisabled;
}

DescribeAclsResponse Acls::Describe(const DescribeAclsRequest& request) const {
  DescribeAclsResponse response;
  response.error_code = Check(request, &response.error_message);
  if (response.error_code != ErrorCode::kNone) return response;
  for (const Acl& acl : Find(request)) {
    const bool is_next = response.resources.empty() ||
                         response.resources.back().resource_type != acl.resource_type ||
                         response.resources.back().resource_name != acl.resource_name ||
                         response.resources.back().pattern_type != acl.pattern_type;
    if (is_next) {
      response.resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type, {}});
    }
    response.resources.back().acls.push_back(
        {acl.principal, acl.host, acl.operation, acl.permission_type});
  }
  return response;
}

CreateAclsResponse Acls::Create(const CreateAclsRequest& request) {
  CreateAclsResponse response;
  internal::MutexLock changing(&change_mutex_);
  for (const Acl& acl : request.creations) {
    auto& result = response.results.emplace_back();
    const std::string why = is_enforced_ ? ValidateAcl(acl) : std::string(kNoAcls);
    if (!why.empty()) {
      result.error_code = is_enforced_ ? ErrorCode::kInvalidRequest : ErrorCode::kSecurityDisabled;
      result.error_message = why;
      continue;
    }
    const absl::Status status = state_topic_.Put(EncodeAcl(acl), "");
    result.error_code = CodeOf(status);
    if (!status.ok()) continue;
    internal::MutexLock lock(&mutex_);
    acls_[{acl.resource_type, acl.pattern_type, acl.resource_name}].insert(acl);
  }
  return response;
}

DeleteAclsResponse Acls::Delete(const DeleteAclsRequest& request) {
  DeleteAclsResponse response;
  internal::MutexLock changing(&change_mutex_);
  for (const AclFilter& filter : request.filters) {
    auto& result = response.filter_results.emplace_back();
    result.error_code = Check(filter, &result.error_message);
    if (result.error_code != ErrorCode::kNone) continue;
    for (const Acl& acl : Find(filter)) {
      const absl::Status status = state_topic_.Remove(EncodeAcl(acl));
      auto& deleted = result.matching_acls.emplace_back();
      static_cast<Acl&>(deleted) = acl;
      deleted.error_code = CodeOf(status);
      if (!status.ok()) continue;
      internal::MutexLock lock(&mutex_);
      const auto resource = acls_.find({acl.resource_type, acl.pattern_type, acl.resource_name});
      resource->second.erase(acl);
      if (resource->second.empty()) acls_.erase(resource);
    }
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
