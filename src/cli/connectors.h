// Runs the connectors of a pipeline file, and reports their status.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/output.h"
#include "eventlog/log.h"
#include "pipeline/pipeline.h"

namespace eventlog::inline v1::cli {

// Fails like ReadSmallFile and pipeline::ParsePipeline.
absl::StatusOr<pipeline::Pipeline> ReadPipeline(const std::string& file);

class Connectors {
 public:
  // Starts all connectors, as standbys if the log is shared. An error names the connector that
  // failed to start.
  static absl::StatusOr<Connectors> Start(const pipeline::Pipeline& pipeline, Log& log);

  // Prints the state and any error of each connector to standard error, if they have changed since
  // the last call.
  void ReportChanges();

 private:
  struct Entry {
    std::string name;
    std::unique_ptr<pipeline::Running> connector;
    std::string reported;  // the status that was printed last
  };
  std::vector<Entry> entries_;
};

// Tests each connector's external system and prints one line per connector. Returns whether all
// checks passed.
absl::StatusOr<bool> CheckConnectors(const pipeline::Pipeline& pipeline, Output* output);

}  // namespace eventlog::inline v1::cli
