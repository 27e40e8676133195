// Replaces src/components/pipeline in builds without connectors.
#include "pipeline/pipeline.h"

namespace eventlog::inline v1::pipeline {

absl::StatusOr<Pipeline> ReadPipeline(const std::string& /*file*/) {
  return absl::UnimplementedError(
      "this executable was built without connectors; see docs/howto/pipeline.md for build "
      "instructions");
}

}  // namespace eventlog::inline v1::pipeline
