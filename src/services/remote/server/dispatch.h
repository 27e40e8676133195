// Decodes a call and executes it (see protocol/calls.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "remote/server/served_session.h"

namespace eventlog::inline v1::remote {

// Returns the encoded result, or nullopt if the client must repeat the call with the next server,
// because the log is closed or this replica no longer leads. `call` is untrusted.
std::optional<std::string> Execute(ServedSession& session, std::string_view call);

}  // namespace eventlog::inline v1::remote
