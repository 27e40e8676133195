// The kinds of connectors that a pipeline file can configure.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/connector.h"
#include "eventlog/status_macros.h"
#include "eventlog/tls_options.h"
#include "pipeline/pipeline.h"
#include "pipeline/settings.h"

namespace eventlog::inline v1::pipeline {

// One kind of connector: its URL scheme, and the function that parses its TOML table. Invalid
// combinations of options are detected only when the connector starts.
struct Kind {
  std::string_view scheme;  // URL scheme in `from` or `to`
  Plan (*read)(const std::string& url, Settings* settings);
};
const std::vector<Kind>& SourceKinds();
const std::vector<Kind>& SinkKinds();

class RunningConnector final : public Running {
 public:
  explicit RunningConnector(Connector connector) : connector_(std::move(connector)) {}
  ConnectorDescription Describe() const override { return connector_.Describe(); }

 private:
  Connector connector_;
};

inline absl::Status Connect(SourceTask* task) { return task->Start(""); }
inline absl::Status Connect(SinkTask* task) { return task->Open().status(); }

// Validates all options by starting the connector on a temporary memory log. That log has a manual
// clock, so the connector does no work.
absl::Status CheckOptions(const StartFunction& start);

// Builds the Plan for a connector. `make` must return a new source or sink task on each call.
template <typename Make>
Plan PlanOf(const ConnectorOptions& options, const Make& make) {
  Plan plan = {.name = options.name};
  plan.start = [options, make](Log& log, bool standby) -> absl::StatusOr<std::unique_ptr<Running>> {
    ConnectorOptions chosen = options;
    chosen.standby = standby;
    EVENTLOG_ASSIGN_OR_RETURN(Connector connector, Connector::Start(log, make(), chosen));
    return std::make_unique<RunningConnector>(std::move(connector));
  };
  plan.check = [start = plan.start, make]() -> absl::Status {
    EVENTLOG_RETURN_IF_ERROR(CheckOptions(start));
    const auto task = make();
    absl::Status connected = Connect(task.get());
    task->Stop();
    return connected;
  };
  return plan;
}

// Adds an error for each invalid topic name.
void CheckTopics(std::string_view key, const std::vector<std::string>& names, Settings* settings);

// Reads the options that all connectors share.
ConnectorOptions ReadConnector(Settings* settings);
void ReadTls(Settings* settings, TlsOptions* tls);

}  // namespace eventlog::inline v1::pipeline
