// Replaces src/components/pipeline in builds without connectors.
#include "pipeline/pipeline.h"

namespace eventlog::inline v1::pipeline {

absl::StatusOr<Pipeline> ReadPipeline(const std::string& /*file*/) {
  return absl::UnimplementedError(
      "this executable was built without connectors; install the package eventlog-full, or build "
      "from source (docs/howto/build.md)");
}

}  // namespace eventlog::inline v1::pipeline
