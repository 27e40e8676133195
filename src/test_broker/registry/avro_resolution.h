// Checks whether data written with one Avro schema can be read with another.
#pragma once

#include "absl/status/status.h"
#include "test_broker/registry/avro_schema.h"

namespace eventlog::inline v1::kafka {

// Implements "Schema Resolution" of the Avro specification. Fails with FailedPrecondition if the
// reader could not read some of the writer's data. The message identifies the first incompatible
// part of the schema. Fails with Unimplemented if the types are nested too deeply to be checked.
absl::Status CheckReads(const AvroSchema& reader, const AvroSchema& writer);

}  // namespace eventlog::inline v1::kafka
