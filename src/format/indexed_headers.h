// The headers that the key index of a managed topic has entries for. A *term* is such a header, or
// the record's key in the form of a Header with an empty name.
#pragma once

#include <cstdint>

#include "base/checksum.h"
#include "eventlog/managed_topic.h"
#include "format/key_index_file.h"
#include "format/records_access.h"

namespace eventlog::inline v1::internal {

// Calls `visit` with each header that is indexed.
template <typename Visit>
void ForEachIndexedHeader(const HeadersView& headers, Visit visit) {
  ForEachHeader(headers, [&visit](const Header& header) {
    if (header.key.starts_with(kIndexedHeaderPrefix)) visit(header);
  });
}

inline KeyHash HashTerm(const Header& term, uint64_t identity_seed) {
  return HashKey(term.value.view(),
                 term.key.empty() ? identity_seed : Hash64(term.key, identity_seed));
}

}  // namespace eventlog::inline v1::internal
