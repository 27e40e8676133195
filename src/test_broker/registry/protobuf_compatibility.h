// Checks whether one Protobuf schema is backward compatible with another.
#pragma once

#include "absl/status/status.h"
#include "test_broker/registry/protobuf_schema.h"

namespace eventlog::inline v1::kafka {

// Applies the rules of Confluent Schema Registry to the change from `writer` to `reader`. Fails
// with FailedPrecondition if they classify it as incompatible; the message has the location, the
// change and Confluent's name for the first such difference. Fails with Unimplemented if no
// difference is incompatible, but a part of the schemas could not be checked. These are unchecked:
// - a change of a field whose type is neither declared, referenced, nor a common google.protobuf
//   message;
// - a field that changes its type while it moves into or out of a oneof, which Confluent's versions
//   classify differently;
// - schemas that exceed the limit on work.
// Changes to enums, options, services, extensions and reserved numbers count as compatible.
absl::Status CheckReads(const ProtobufSchema& reader, const ProtobufSchema& writer);

}  // namespace eventlog::inline v1::kafka
