// Reads the pipeline files of `eventlog connect` and `serve`. Each TOML table defines a connector:
//
//   [search]
//   topics = ["clicks"]
//   to = "elasticsearch://127.0.0.1:9200"
//
// The table's name is the name of the connector, and of the group that stores its position.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/connector.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::pipeline {

// A running connector. It stops when this object is destroyed.
class Running {
 public:
  virtual ~Running() = default;
  virtual ConnectorDescription Describe() const = 0;
};

// For `standby`, see ConnectorOptions.
using StartFunction = std::function<absl::StatusOr<std::unique_ptr<Running>>(Log&, bool standby)>;

// How to start and check one connector, as parsed from one TOML table of the pipeline file.
struct Plan {
  std::string name = {};
  StartFunction start = {};  // unset for a table with from = "http"
  // Connects to the external system without transferring records.
  std::function<absl::Status()> check = {};
};

struct Pipeline {
  std::vector<Plan> connectors = {};
  // Maps each topic of a table with from = "http" to its token file, like `serve --http-topic`.
  std::map<std::string, std::string> http_topics = {};
};

// Parses the contents of a pipeline file. `file` is its name, for messages. Errors:
// - InvalidArgument: the message lists all errors in the file, with their line numbers.
// - Unimplemented: this executable was built without connectors.
absl::StatusOr<Pipeline> ParsePipeline(const std::string& file, std::string_view contents);

// Returns the SQL that creates the outbox table in SQLite, or this table in PostgreSQL. Fails with
// Unimplemented, like ParsePipeline.
absl::StatusOr<std::string> OutboxSchema(const std::optional<std::string>& postgres_table);

}  // namespace eventlog::inline v1::pipeline
