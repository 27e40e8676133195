// Whether data that was written with one schema of Avro can be read with another.
#pragma once

#include "absl/status/status.h"
#include "kafka/registry/avro_schema.h"

namespace eventlog::inline v1::kafka {

// By the specification's "Schema Resolution". FailedPrecondition names the first place where some
// of the writer's data could not be read.
absl::Status CheckReads(const AvroSchema& reader, const AvroSchema& writer);

}  // namespace eventlog::inline v1::kafka
