#include "test_broker/cluster/acl_rule.h"

#include <algorithm>
#include <initializer_list>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "kafka/security/acls.h"

namespace eventlog::inline v1::kafka {
namespace {

// `keywords` are the names of the consecutive values from `first` on.
template <typename Enum>
std::optional<Enum> FindKeyword(absl::string_view word, Enum first,
                                std::initializer_list<absl::string_view> keywords) {
  const std::string plain =
      absl::StrReplaceAll(absl::AsciiStrToLower(word), {{"-", ""}, {"_", ""}});
  const auto found = std::find(keywords.begin(), keywords.end(), plain);
  if (found == keywords.end()) return std::nullopt;
  return static_cast<Enum>(static_cast<int>(first) + (found - keywords.begin()));
}

}  // namespace

absl::Status ParseAclRule(const std::string& rule, std::vector<Acl>* acls) {
  const auto invalid = [&rule](absl::string_view problem) {
    return absl::InvalidArgumentError(absl::StrCat(
        "invalid ACL '", rule, "': ", problem, ", as in 'allow ann Read,Describe topic orders'"));
  };
  std::vector<std::string> words = absl::StrSplit(rule, ' ', absl::SkipEmpty());
  if (words.size() < 4) return invalid("expected a permission, user, operations and resource");
  const auto permission = FindKeyword(words[0], AclPermission::kDeny, {"deny", "allow"});
  if (!permission.has_value()) return invalid("it must begin with allow or deny");
  const auto type =
      FindKeyword(words[3], AclResource::kTopic, {"topic", "group", "cluster", "transactionalid"});
  if (type == AclResource::kCluster) words.emplace_back(kClusterName);
  if (!type.has_value() || words.size() != 5) {
    return invalid("it must end with cluster, or with topic, group or transactional-id and a name");
  }
  absl::string_view name = words[4];
  const bool is_prefix = name != "*" && absl::ConsumeSuffix(&name, "*");
  const std::string principal = absl::StrCat("User:", absl::StripPrefix(words[1], "User:"));
  for (const absl::string_view word : absl::StrSplit(words[2], ',')) {
    const auto operation =
        FindKeyword(word, AclOperation::kAll,
                    {"all", "read", "write", "create", "delete", "alter", "describe",
                     "clusteraction", "describeconfigs", "alterconfigs", "idempotentwrite"});
    if (!operation.has_value()) return invalid("expected Kafka's operations, separated by commas");
    acls->push_back({*type, std::string(name),
                     is_prefix ? AclPattern::kPrefixed : AclPattern::kLiteral, principal, "*",
                     *operation, *permission});
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka
