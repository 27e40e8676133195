// Makes eventlog/serde.h available to the headers and sources of streams.
#pragma once

#include "eventlog/serde.h"

namespace eventlog::inline v1::streams_internal {

using serde_internal::AppendMember;
using serde_internal::TakeMember;

}  // namespace eventlog::inline v1::streams_internal
