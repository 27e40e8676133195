// Parses the text in which a test declares ACLs: "allow ann Read,Describe topic orders".
//
// A rule has a permission, a user or *, operations, and a resource: topic, group or
// transactional-id with a name, or cluster. A name that ends in * is a prefix. Keywords ignore
// case, hyphens and underscores.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "kafka/protocol/acl_messages.h"

namespace eventlog::inline v1::kafka {

// Appends one ACL for each operation. Fails with InvalidArgument.
absl::Status ParseAclRule(const std::string& rule, std::vector<Acl>* acls);

}  // namespace eventlog::inline v1::kafka
