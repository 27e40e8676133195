// The fields of the jobs that a guest or a remote client holds (see format/wire.h).
#pragma once

#include "format/wire.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal {

inline auto FieldsOf(Wire, ShareRetries& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, multiprocess::TopicRef& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, multiprocess::Holding::Job& m) { return AllFields<2>(m); }
inline auto FieldsOf(Wire, multiprocess::Holding& m) { return AllFields<6>(m); }

}  // namespace eventlog::inline v1::internal
