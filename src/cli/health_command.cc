#include "cli/health_command.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/did_you_mean.h"
#include "base/error.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/table.h"
#include "eventlog/lineage.h"
#include "fmt/format.h"
#include "text/escape.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

// Returns the runner with this name, or all runners.
absl::StatusOr<std::vector<RunnerHealth>> FindRunners(const Log& log, const std::string& name) {
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<RunnerHealth> runners, DescribeHealth(log));
  if (name.empty()) return runners;
  std::vector<std::string> names;
  for (RunnerHealth& runner : runners) {
    if (runner.report.name == name) return std::vector{std::move(runner)};
    names.push_back(runner.report.name);
  }
  return internal::MakeError(ErrorReason::kUnknownGroup,
                             fmt::format("no connector or view named {} has run on this log{}",
                                         name, internal::DidYouMean(name, names)));
}

std::string TextOfFailing(const FailingRecord& record, std::string_view kind) {
  const std::string place =
      kind == "view" ? fmt::format("position {} of {}", record.offset, record.topic)
      : record.partition < 0
          ? fmt::format("row {} for topic {}", record.offset, record.topic)
          : fmt::format("{}-{} offset {}", record.topic, record.partition, record.offset);
  return fmt::format("{}, {} {}", place, record.tries, record.tries == 1 ? "try" : "tries");
}

std::string SinceOf(const RunnerHealth& runner) {
  return text::TimeText(absl::ToUnixMillis(runner.since));
}

}  // namespace

bool IsAnyStuck(const std::vector<RunnerHealth>& runners) {
  return std::any_of(runners.begin(), runners.end(),
                     [](const auto& each) { return each.is_stuck; });
}

std::string TextOfStuck(const std::vector<RunnerHealth>& runners) {
  using enum HealthReport::State;
  std::string lines;
  for (const RunnerHealth& runner : runners) {
    if (!runner.is_stuck) continue;
    const HealthReport& report = runner.report;
    const std::string name = text::OnOneLine(report.name);
    lines += fmt::format("\n{} {} is stuck: ", report.kind, name);
    if (report.state == kClosed || report.state == kLost) {
      lines += "no process runs it; start it, or retire it with `eventlog group delete`\n";
    } else {
      lines += fmt::format("{} since {}\n", HealthStateName(report.state), SinceOf(runner));
    }
    for (const FailingRecord& record : report.records) {
      lines += fmt::format("  record: {}\n", TextOfFailing(record, report.kind));
    }
    if (report.error.empty()) continue;
    lines += fmt::format("  error: {}{}{}\n", report.reason, report.reason.empty() ? "" : ": ",
                         report.error);
  }
  return lines;
}

nlohmann::ordered_json JsonOfRunners(const std::vector<RunnerHealth>& runners) {
  using Json = nlohmann::ordered_json;
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  Json all = Json::array();
  for (const auto& [report, since, lag, is_stuck] : runners) {
    Json records = Json::array();
    for (const FailingRecord& record : report.records) {
      records.push_back({{"topic", record.topic},
                         {"partition", record.partition},
                         {"offset", record.offset},
                         {"tries", record.tries}});
    }
    all.push_back({{"name", report.name},
                   {"kind", report.kind},
                   {"state", HealthStateName(report.state)},
                   {"stuck", is_stuck},
                   {"since", absl::ToUnixMillis(since)},
                   {"lag", OrNull(lag)},
                   {"reason", or_null(report.reason)},
                   {"error", or_null(report.error)},
                   {"records", std::move(records)}});
  }
  return all;
}

absl::StatusOr<int> RunHealth(const RunnerCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const Log log, OpenToRead(command.directory, /*follows=*/false));
  EVENTLOG_ASSIGN_OR_RETURN(const auto runners, FindRunners(log, command.name));
  Table table({"name", "kind", "state", "since", "lag"});
  for (const RunnerHealth& runner : runners) {
    table.Add({runner.report.name, runner.report.kind,
               std::string(HealthStateName(runner.report.state)), SinceOf(runner),
               runner.lag.has_value() ? std::to_string(*runner.lag) : "-"});
  }
  const absl::Status printed =
      output->Append(command.json    ? JsonReport(JsonOfRunners(runners))
                     : table.empty() ? "no connector, view or streams application has run\n"
                                     : table.ToString() + TextOfStuck(runners));
  if (IsAnyStuck(runners)) return kExitFailed;  // even if the output pipe is closed
  EVENTLOG_RETURN_IF_ERROR(printed);
  return kExitGood;
}

absl::StatusOr<int> RunConnectorAdopt(const RunnerCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  // A request for a mistyped name would wait for a runner that gets this name later.
  EVENTLOG_ASSIGN_OR_RETURN(const auto runners, FindRunners(log, command.name));
  const std::string& kind = runners.front().report.kind;
  if (kind == "streams") {
    return absl::FailedPreconditionError(command.name +
                                         " is a streams application, which has no table to adopt");
  }
  EVENTLOG_RETURN_IF_ERROR(AdoptTable(log, command.name));
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return PrintReport(fmt::format("{} {} will adopt its table at its next retry or start\n", kind,
                                 text::OnOneLine(command.name)),
                     output);
}

}  // namespace eventlog::inline v1::cli
