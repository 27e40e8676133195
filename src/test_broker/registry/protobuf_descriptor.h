// Decodes a serialized FileDescriptorProto, which the Python, Go and .NET serializers register.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "test_broker/registry/protobuf_schema.h"

namespace eventlog::inline v1::kafka {

// Appends the file and its messages to `schema`, without qualifying or resolving names. Fails with
// Unimplemented if it cannot decode `bytes`.
absl::Status AppendProtoDescriptor(std::string_view bytes, ProtobufSchema* schema);

}  // namespace eventlog::inline v1::kafka
