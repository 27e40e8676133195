// Replaces src/features/pipeline in builds without connectors.
#include "pipeline/pipeline.h"

namespace eventlog::inline v1::pipeline {
namespace {

absl::Status NoConnectors() {
  return absl::UnimplementedError(
      "this executable was built without connectors; install the package eventlog-full, or build "
      "from source (docs/install.md)");
}

}  // namespace

absl::StatusOr<Pipeline> ParsePipeline(const std::string& /*file*/, std::string_view /*contents*/) {
  return NoConnectors();
}

absl::StatusOr<std::string> OutboxSchema(const std::optional<std::string>& /*postgres_table*/) {
  return NoConnectors();
}

}  // namespace eventlog::inline v1::pipeline
