#include "cli/connectors.h"

#include <utility>

#include "cli/result.h"
#include "cli/small_file.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/escape.h"

namespace eventlog::inline v1::cli {
namespace {

std::string TextOf(const ConnectorDescription& description) {
  switch (description.state) {
    case ConnectorDescription::State::kRunning:
      return description.warning.empty() ? "running"
                                         : "running, with a warning: " + description.warning;
    case ConnectorDescription::State::kRetrying:
      if (ReasonOf(description.error) == ErrorReason::kUnknownTopic) {
        return fmt::format("waiting for the topic to be created: {}",
                           std::string(description.error.message()));
      }
      return fmt::format("retrying: {}", std::string(description.error.message()));
    case ConnectorDescription::State::kFollowing:
      return ReasonOf(description.error) == ErrorReason::kGroupActive
                 ? "standby, because another process runs it"
                 : "waiting for this replica to become the leader";
    case ConnectorDescription::State::kClosed:
      break;
  }
  return "closed";
}

}  // namespace

absl::StatusOr<pipeline::Pipeline> ReadPipeline(const std::string& file) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string contents, ReadSmallFile(file));
  return pipeline::ParsePipeline(file, contents);
}

absl::StatusOr<Connectors> Connectors::Start(const pipeline::Pipeline& pipeline, Log& log) {
  Connectors connectors;
  for (const pipeline::Plan& plan : pipeline.connectors) {
    if (!plan.start) continue;
    auto started = plan.start(log, log.options().shared);
    if (!started.ok()) {
      return absl::Status(
          started.status().code(),
          fmt::format("[{}]: {}", plan.name, std::string(started.status().message())));
    }
    connectors.entries_.push_back({plan.name, *std::move(started), ""});
  }
  return connectors;
}

void Connectors::ReportChanges() {
  for (Entry& entry : entries_) {
    std::string text = TextOf(entry.connector->Describe());
    if (text == entry.reported) continue;
    Note(fmt::format("[{}] {}", entry.name, text));
    entry.reported = std::move(text);
  }
}

absl::StatusOr<bool> CheckConnectors(const pipeline::Pipeline& pipeline, Output* output) {
  bool all = true;
  for (const pipeline::Plan& plan : pipeline.connectors) {
    const absl::Status checked = plan.check();
    all = all && checked.ok();
    EVENTLOG_RETURN_IF_ERROR(
        output->Append(fmt::format("[{}] {}\n", text::OnOneLine(plan.name),
                                   checked.ok() ? "is fine" : std::string(checked.message()))));
  }
  return all;
}

}  // namespace eventlog::inline v1::cli
