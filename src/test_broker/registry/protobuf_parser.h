// Parses a Protobuf schema and resolves its type names.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "test_broker/registry/protobuf_schema.h"

namespace eventlog::inline v1::kafka {

// Parses .proto text or a base64 FileDescriptorProto. `references` maps the name of each directly
// or indirectly referenced schema to its text, in either form. Fails with InvalidArgument only if
// `text` is blank. Fails with Unimplemented if the schema or a reference cannot be parsed, declares
// a group or a duplicate, or exceeds a limit: such a schema cannot be checked, but may be valid.
absl::StatusOr<ProtobufSchema> ParseProtobuf(
    std::string_view text, const std::map<std::string_view, std::string_view>& references = {});

// Returns a string that is the same for .proto texts that differ only in whitespace and comments.
std::string ProtobufIdentity(std::string_view text);

}  // namespace eventlog::inline v1::kafka
