// Parses the text of a .proto file: proto2, proto3 or editions.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "test_broker/registry/protobuf_schema.h"

namespace eventlog::inline v1::kafka {

// Skips whitespace and comments, and consumes a word, a string literal or one other character.
// Returns an empty token at the end of the text, and at a comment or string that does not end.
std::string_view TakeProtoToken(std::string_view* text);

// Appends the file and its messages to `schema`, without qualifying or resolving names. Fails with
// Unimplemented if it cannot parse `text`.
absl::Status AppendProtoText(std::string_view text, ProtobufSchema* schema);

}  // namespace eventlog::inline v1::kafka
