#include <memory>
#include <optional>

#include "cli/commands.h"
#include "cli/connectors.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "eventlog/metrics.h"
#include "eventlog/status_macros.h"
#include "net/metrics_server.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<int> RunConnect(const ConnectCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto pipeline, ReadPipeline(command.pipeline_file));
  if (!pipeline.http_topics.empty()) {
    return absl::InvalidArgumentError(
        "from = \"http\" needs a server: use eventlog serve --shared --connect");
  }
  if (command.check) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_fine, CheckConnectors(pipeline, output));
    return is_fine ? kExitGood : kExitFailed;
  }
  StopOnSignals();
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenToRun({.directory = command.directory,
                                                .max_record_bytes = command.max_record_bytes,
                                                .shared = true}));
  std::unique_ptr<net::MetricsServer> metrics;
  if (!command.metrics.empty()) {
    const auto text = [&log] { return PrometheusText(log); };
    const auto owner = command.allow_local_users ? std::nullopt : std::optional(command.directory);
    EVENTLOG_ASSIGN_OR_RETURN(metrics, net::MetricsServer::Start(command.metrics, owner, text));
  }
  EVENTLOG_ASSIGN_OR_RETURN(Connectors connectors, Connectors::Start(pipeline, log));
  EVENTLOG_RETURN_IF_ERROR(WaitForStop(output, [&] {
    connectors.ReportChanges();
    return ReopenIfPoisoned(&log);
  }));
  connectors = Connectors();
  metrics.reset();
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return kExitGood;
}

absl::StatusOr<int> RunOutboxSchema(const OutboxSchemaCommand& command, Output* output) {
  if (!command.is_postgres && command.table != OutboxSchemaCommand().table) {
    return absl::InvalidArgumentError("--table applies only to PostgreSQL");
  }
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string sql,
      pipeline::OutboxSchema(command.is_postgres ? std::optional(command.table) : std::nullopt));
  return PrintReport(sql, output);
}

}  // namespace eventlog::inline v1::cli
