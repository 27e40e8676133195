// Checks whether one Protobuf schema is backward compatible with another.
//
// Changing the package is incompatible, as in Confluent's registry since 7.6.1. Changes to a oneof
// follow its rules as of June 2026: moving a field out of a oneof is compatible; merging two
// oneofs, or removing only some of the fields of one, is not.
#pragma once

#include "absl/status/status.h"
#include "test_broker/registry/protobuf_schema.h"

namespace eventlog::inline v1::kafka {

// Applies the rules of Confluent Schema Registry to the change from `writer` to `reader`. Fails
// with FailedPrecondition if they classify it as incompatible; the message has the location, the
// change and Confluent's name for the first such difference. Fails with Unimplemented if no
// difference is incompatible, but a part of the schemas could not be checked. These are unchecked:
// - a change of a field whose type is neither declared, referenced, nor a common type of the
//   packages google.protobuf, google.type and confluent.type;
// - a field that changes its type while it moves into or out of a oneof, which Confluent's versions
//   classify differently;
// - text that cannot be parsed, and groups;
// - schemas that exceed the limit on work.
// Changes to enums, options, services, extensions and reserved numbers count as compatible.
absl::Status CheckReads(const ProtobufSchema& reader, const ProtobufSchema& writer);

}  // namespace eventlog::inline v1::kafka
